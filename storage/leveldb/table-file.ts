import { corrupt } from '../errors.ts';
import { crc32c, maskedCrc } from './crc32c.ts';
import { unpackSnappy } from './snappy.ts';
import { VarintReader } from './varint-reader.ts';

/** The footer of each table file: the positions of its indexes, and a magic number. */
const footerBytes = 48;
const magic = Buffer.from('57fb808b247547db', 'hex');
/** After each block: its compression type, and a checksum of the block and the type. */
const trailerBytes = 5;
const packed = 1;
/** Maximum size of an index. LevelDB creates no larger one for the file size that this package configures. */
const indexBytesMax = 64 * 1024 * 1024;

interface Block {
  readonly offset: number;
  readonly size: number;
}

/**
 * Verifies a complete LevelDB table file: blocks without gaps from the first byte to the footer, each with a valid
 * checksum. LevelDB does not verify all of this itself. A damaged index or filter would hide rows, and a damaged length
 * could crash the process.
 */
export function checkTableFile(file: Buffer, path: string): void {
  const footerAt = file.length - footerBytes;
  if (footerAt < 0 || !file.subarray(-magic.length).equals(magic)) throw corrupt(`${path} has no footer`);
  const footer = new VarintReader(file.subarray(footerAt, -magic.length), `the footer of ${path}`);
  const metaIndex = readHandle(footer);
  const index = readHandle(footer);
  while (!footer.isAtEnd) {
    if (footer.number() !== 0) throw corrupt(`${path} has a corrupt footer`);
  }
  const body = { file, path };
  checkBlock(body, metaIndex);
  checkBlock(body, index);
  let end = 0;
  for (const block of blocksOf(body, index)) {
    if (block.offset !== end) throw corrupt(`${path} has a gap in its blocks at byte ${end}`);
    checkBlock(body, block);
    end = endOf(block);
  }
  // If there is a filter block, it lies between the data blocks and the meta index.
  if (metaIndex.offset !== end) checkBlock(body, { offset: end, size: metaIndex.offset - end - trailerBytes });
  if (index.offset !== endOf(metaIndex) || footerAt !== endOf(index)) throw corrupt(`${path} has a corrupt footer`);
}

interface Body {
  readonly file: Buffer;
  readonly path: string;
}

const endOf = ({ offset, size }: Block): number => offset + size + trailerBytes;

const readHandle = (fields: VarintReader): Block => ({ offset: fields.number(), size: fields.number() });

function checkBlock({ file, path }: Body, block: Block): void {
  const { offset, size } = block;
  if (size < 0 || endOf(block) > file.length - footerBytes) throw corrupt(`${path} refers to a block outside of it`);
  // The checksum includes the type byte.
  const end = offset + size + 1;
  if (file.readUInt32LE(end) !== maskedCrc(crc32c(file, offset, end))) {
    throw corrupt(`${path} is damaged between bytes ${offset} and ${end}: a block that fails its checksum`);
  }
}

/** The blocks that a verified index lists, in its order. */
function blocksOf({ file, path }: Body, { offset, size }: Block): readonly Block[] {
  const stored = file.subarray(offset, offset + size);
  const bytes = file[offset + size] === packed ? unpackSnappy(stored, indexBytesMax) : stored;
  const what = `the index of ${path}`;
  if (bytes.length < 4) throw corrupt(`${what} is cut short`);
  // The index ends with restart points of 4 bytes each and their number. They only speed up searches.
  const entriesEnd = bytes.length - 4 * (1 + bytes.readUInt32LE(bytes.length - 4));
  if (entriesEnd < 0) throw corrupt(`${what} is cut short`);
  const entries = new VarintReader(bytes.subarray(0, entriesEnd), what);
  const blocks: Block[] = [];
  while (!entries.isAtEnd) {
    entries.number();
    const keyBytes = entries.number();
    const handleBytes = entries.number();
    entries.bytes(keyBytes);
    blocks.push(readHandle(new VarintReader(entries.bytes(handleBytes), what)));
  }
  return blocks;
}
