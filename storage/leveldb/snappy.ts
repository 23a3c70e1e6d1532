import { corrupt } from '../errors.ts';
import { VarintReader } from './varint-reader.ts';

/** Decompresses a block in Snappy format, which LevelDB uses. Throws if the bytes are not valid. */
export function unpackSnappy(bytes: Buffer, lengthMax: number): Buffer {
  const input = new VarintReader(bytes, 'a packed block');
  const length = input.number();
  if (length > lengthMax) throw corrupt(`a packed block of ${length} bytes`);
  const output = Buffer.alloc(length);
  let filled = 0;
  while (!input.isAtEnd) {
    const tag = input.bytes(1).readUInt8();
    const piece = (tag & 3) === 0 ? literalAt(input, tag) : copyAt(input, tag);
    if (piece.length > length - filled) throw corrupt('a packed block longer than it says');
    if ('bytes' in piece) piece.bytes.copy(output, filled);
    else repeat(output, filled, piece);
    filled += piece.length;
  }
  if (filled !== length) throw corrupt('a packed block shorter than it says');
  return output;
}

interface Literal {
  readonly length: number;
  readonly bytes: Buffer;
}

interface Copy {
  readonly length: number;
  /** How many bytes before the current position the copy begins. */
  readonly distance: number;
}

function literalAt(input: VarintReader, tag: number): Literal {
  const code = tag >> 2;
  const length = 1 + (code < 60 ? code : littleEndian(input.bytes(code - 59)));
  return { length, bytes: input.bytes(length) };
}

function copyAt(input: VarintReader, tag: number): Copy {
  if ((tag & 3) === 1) {
    return { length: 4 + ((tag >> 2) & 7), distance: (tag >> 5) * 256 + littleEndian(input.bytes(1)) };
  }
  return { length: 1 + (tag >> 2), distance: littleEndian(input.bytes((tag & 3) === 2 ? 2 : 4)) };
}

const littleEndian = (bytes: Buffer): number => bytes.readUIntLE(0, bytes.length);

/** Copies byte by byte, because source and target may overlap. Snappy encodes repetitions in this way. */
function repeat(output: Buffer, filled: number, { length, distance }: Copy): void {
  if (distance === 0 || distance > filled) throw corrupt('a packed block that refers to missing data');
  for (let at = filled; at < filled + length; at += 1) output[at] = output[at - distance] ?? 0;
}
