import { crc32 } from 'node:zlib';

/**
 * The smallest unit that a disk writes. No two frames share one. A disk with larger sectors also rewrites earlier frames,
 * with the same bytes, so any mixture of the old and the new sector still has them.
 */
export const sectorBytes = 512;

/** Each sector of a frame begins with the same stamp: the length of the content, and a checksum of that length. */
const stampBytes = 8;
/** The last byte of each sector. It shows that the sector was written to its end, even if its data is zeros. */
const endMark = 0xff;
const dataBytes = sectorBytes - stampBytes - 1;
const checksumBytes = 4;
const blank = Buffer.alloc(sectorBytes - stampBytes);

/** The content of a frame, which is written straight into the buffer of that frame. */
export interface Content {
  readonly length: number;
  /** Must set every byte of `into`, which has the given length. */
  write(into: Buffer): void;
}

/** The size of a frame whose content has this length. */
export const frameBytes = (length: number): number => Math.ceil((length + checksumBytes) / dataBytes) * sectorBytes;

/**
 * Encodes one write to a segment. `previous` is the checksum of the frame before it, so a frame is valid only at its own
 * place in its own file.
 */
export function encodeFrame(content: Content, previous: number): { readonly bytes: Buffer; readonly checksum: number } {
  const { length } = content;
  const bytes = Buffer.allocUnsafe(frameBytes(length));
  bytes.writeUInt32BE(length, 0);
  const stamp = stampAt(bytes, 0, previous);
  const body = bytes.subarray(stampBytes, stampBytes + length);
  content.write(body);
  const checksum = crc32(body, stamp);
  bytes.fill(0, bytes.writeUInt32BE(checksum, stampBytes + length));
  // Spreads the data over the sectors. It begins at the end, so that nothing is overwritten before it has moved.
  for (let sector = bytes.length / sectorBytes - 1; sector >= 0; sector -= 1) {
    const at = sector * sectorBytes;
    const from = stampBytes + sector * dataBytes;
    if (sector > 0) bytes.copyWithin(at + stampBytes, from, from + dataBytes);
    bytes.writeUInt32BE(length, at);
    bytes.writeUInt32BE(stamp, at + 4);
    bytes[at + sectorBytes - 1] = endMark;
  }
  return { bytes, checksum };
}

/** A copy of the content of the frame that `rest` begins with; undefined if there is no valid frame. */
export function decodeFrame(
  rest: Buffer,
  previous: number,
): { readonly content: Buffer; readonly checksum: number } | undefined {
  const length = rest.length < sectorBytes ? undefined : lengthAt(rest, 0, previous);
  if (length === undefined || frameBytes(length) > rest.length) return undefined;
  const data = Buffer.allocUnsafe(length + checksumBytes);
  for (let to = 0, from = stampBytes; to < data.length; to += dataBytes, from += sectorBytes) {
    rest.copy(data, to, from, from + dataBytes);
  }
  const content = data.subarray(0, length);
  const checksum = crc32(content, rest.readUInt32BE(4));
  return checksum === data.readUInt32BE(length) ? { content, checksum } : undefined;
}

/**
 * Examines the sectors after the last valid frame, and returns the size of the torn frame there, or 0 if they are unused.
 * A crash leaves only sectors of the next frame, and not all of them. Anything else is damage.
 */
export function tornBytes(rest: Buffer, previous: number): number | 'damaged' {
  let torn = 0;
  let written = 0;
  for (let at = 0; at < rest.length; at += sectorBytes) {
    if (blank.compare(rest, at + stampBytes, at + sectorBytes) === 0) continue;
    const length = lengthAt(rest, at, previous);
    if (length === undefined) return 'damaged';
    torn = frameBytes(length);
    if (at >= torn || torn > rest.length) return 'damaged';
    if (rest[at + sectorBytes - 1] !== 0) written += sectorBytes;
  }
  return torn > 0 && written === torn ? 'damaged' : torn;
}

/**
 * The bytes that erase a torn frame. Each sector keeps its stamp, which `tornBytes` ignores in a sector without data. So
 * what a crash leaves of the frame is still recognized, even if the write ends within a sector.
 */
export function erasureOf(torn: Buffer): Buffer {
  const bytes = Buffer.alloc(torn.length);
  for (let at = 0; at < torn.length; at += sectorBytes) torn.copy(bytes, at, at, at + stampBytes);
  return bytes;
}

const stampAt = (bytes: Buffer, at: number, previous: number): number => crc32(bytes.subarray(at, at + 4), previous);

/** The length in the stamp of a sector; undefined unless the sector belongs to the frame after `previous`. */
function lengthAt(bytes: Buffer, at: number, previous: number): number | undefined {
  const length = bytes.readUInt32BE(at);
  return length > 0 && bytes.readUInt32BE(at + 4) === stampAt(bytes, at, previous) ? length : undefined;
}
