import { readdir, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { crc32 } from 'node:zlib';
import { retryWhileBusy } from '../busy-files.ts';
import { corrupt } from '../errors.ts';
import type { Files, OpenFile } from '../files/files.ts';
import type { DirectoryTag } from '../format/record.ts';
import { type Content, decodeFrame, encodeFrame, erasureOf, frameBytes, sectorBytes, tornBytes } from './frame.ts';
import { SyncedFile } from './synced-file.ts';

/** The directory and tag of a log in segments, and the way to write there. */
export interface SegmentPlace {
  readonly path: string;
  readonly tag: DirectoryTag;
  readonly files: Files;
}

/** Where the next frame of a segment goes. */
interface Cursor {
  readonly number: number;
  readonly sizeBytes: number;
  readonly offset: number;
  /** Of the frame that ends at `offset`. */
  readonly checksum: number;
}

/** The state in which a segment was found. */
export interface FoundSegment extends Cursor {
  /** The log continues in the next segment. */
  readonly isFinished: boolean;
  readonly lastFrame: Buffer;
  /** The bytes that erase the torn frame at `offset`. Empty if there is none. */
  readonly erasure: Buffer;
}

/** The first frame has the size of the file, the last one has a zero. All other frames are longer than these markers. */
const markerBytes = 4;
const marker = (value: number): Content => ({ length: markerBytes, write: (into) => void into.writeUInt32BE(value) });

const nameOf = (number: number): string => `${String(number).padStart(8, '0')}.seg`;
const seedOf = ({ tag }: SegmentPlace, number: number): number => crc32(nameOf(number), tag);

export const segmentPath = ({ path }: SegmentPlace, number: number): string => join(path, nameOf(number));

/** The size of the smallest segment that has room for `content`. */
export const segmentBytes = (content: Content): number => frameBytes(content.length) + 2 * sectorBytes;

/** The numbers of all segments, in ascending order. */
export async function segmentNumbers({ path }: SegmentPlace): Promise<readonly number[]> {
  const names = (await readdir(path)).filter(
    (name) => /^\d+\./.test(name) && name === nameOf(Number.parseInt(name, 10)),
  );
  return names.map((name) => Number.parseInt(name, 10)).sort((a, b) => a - b);
}

/** Passes the content of each write to `take`. Changes nothing. Throws `CORRUPT_STORAGE` if the file is damaged. */
export async function readSegment(
  place: SegmentPlace,
  number: number,
  take: (content: Buffer) => void,
): Promise<FoundSegment> {
  const path = segmentPath(place, number);
  const bytes = await readFile(path);
  const header = decodeFrame(bytes, seedOf(place, number));
  if (header?.content.length !== markerBytes) throw corrupt(`${path} is damaged, renamed or another node's`);
  const sizeBytes = header.content.readUInt32BE();
  if (bytes.length !== sizeBytes) throw corrupt(`${path} has ${bytes.length} bytes instead of ${sizeBytes}`);
  let { checksum } = header;
  let lastAt = 0;
  let offset = sectorBytes;
  let isFinished = false;
  while (!isFinished) {
    const frame = decodeFrame(bytes.subarray(offset), checksum);
    if (frame === undefined) break;
    isFinished = frame.content.length === markerBytes;
    if (!isFinished) take(frame.content);
    checksum = frame.checksum;
    lastAt = offset;
    offset += frameBytes(frame.content.length);
  }
  const torn = isFinished ? 0 : tornBytes(bytes.subarray(offset), checksum);
  if (torn === 'damaged') throw corrupt(`${path} is damaged at or after byte ${offset}`);
  const lastFrame = Buffer.from(bytes.subarray(lastAt, offset));
  const erasure = erasureOf(bytes.subarray(offset, offset + torn));
  return { number, sizeBytes, offset, checksum, isFinished, lastFrame, erasure };
}

/** A file of the log that is open for writing. Its size never changes, so a write syncs nothing but its own data. */
export class Segment {
  readonly number: number;
  readonly sizeBytes: number;
  readonly #file: SyncedFile;
  #offset: number;
  #checksum: number;

  private constructor(file: SyncedFile, cursor: Cursor) {
    this.#file = file;
    this.number = cursor.number;
    this.sizeBytes = cursor.sizeBytes;
    this.#offset = cursor.offset;
    this.#checksum = cursor.checksum;
  }

  /** Creates a segment, or replaces an unused one. It gets its name only when it is durably filled with zeros. */
  static async create(place: SegmentPlace, number: number, shape: FileShape): Promise<Segment> {
    const { files } = place;
    const { sizeBytes } = shape;
    const { bytes, checksum } = encodeFrame(marker(sizeBytes), seedOf(place, number));
    const unnamed = join(place.path, 'next');
    const path = segmentPath(place, number);
    try {
      await createZeroFilled(files, unnamed, bytes, shape);
    } catch (error) {
      await files.remove(unnamed);
      throw error;
    }
    await retryWhileBusy(() => files.rename(unnamed, path));
    await files.syncDirectory(place.path);
    return new Segment(await SyncedFile.open(files, path), { number, sizeBytes, offset: bytes.length, checksum });
  }

  /**
   * Opens a segment and erases its torn frame. The last valid frame is written again: if its process was killed or its
   * sync failed, it can be read although it is not on the disk. So can an earlier erasure, which the sync covers.
   */
  static async resume(place: SegmentPlace, found: FoundSegment): Promise<Segment> {
    const { lastFrame, erasure, offset } = found;
    const file = await SyncedFile.open(place.files, segmentPath(place, found.number));
    try {
      await file.write(Buffer.concat([lastFrame, erasure]), offset - lastFrame.length);
      await file.sync();
    } catch (error) {
      await file.close();
      throw error;
    }
    return new Segment(file, found);
  }

  get usedBytes(): number {
    return this.#offset;
  }

  /** One sector stays free for `finish`. */
  fits(content: Content): boolean {
    return this.#offset + frameBytes(content.length) + sectorBytes <= this.sizeBytes;
  }

  /** The frame is durable when the promise resolves. Calls must not overlap, and none may follow a failed one. */
  append(content: Content): Promise<void> {
    const { bytes, checksum } = encodeFrame(content, this.#checksum);
    const offset = this.#offset;
    this.#offset += bytes.length;
    this.#checksum = checksum;
    return this.#file.write(bytes, offset);
  }

  /** Records that the log continues in the next segment, which must exist. From then on, its loss is detected. */
  finish(): Promise<void> {
    return this.append(marker(0));
  }

  close(): Promise<void> {
    return this.#file.close();
  }
}

interface FileShape {
  readonly sizeBytes: number;
  /** The zeros are left to the file system instead of being written. */
  readonly isSparse: boolean;
  /** Whether the file is needed soon, as by default. If so, pieces are large: each takes a turn of the event loop. */
  readonly isUrgent?: () => boolean;
}

/** Zeros are synced after this much, so that a write of the log never waits for many of them. */
const syncBytes = 1024 * 1024;

/**
 * Linux can cache a file in units as large as the writes that created it. Each later write then visits all blocks of
 * its unit, so small pieces make small writes faster.
 */
const smallPieceBytes = 32 * 1024;

/** Creates or replaces a file that has zeros after its header. The content is durable when the promise resolves. */
async function createZeroFilled(files: Files, path: string, header: Buffer, shape: FileShape): Promise<void> {
  const file = await files.open(path, 'w+');
  try {
    if (shape.isSparse) {
      await file.write(header, 0);
      await file.truncate(shape.sizeBytes);
    } else {
      await writeZeros(file, header, shape);
    }
    await file.sync();
  } finally {
    await file.close();
  }
}

async function writeZeros(file: OpenFile, header: Buffer, { sizeBytes, isUrgent }: FileShape): Promise<void> {
  const part = Buffer.alloc(Math.min(sizeBytes, syncBytes));
  part.set(header);
  for (let offset = 0; offset < sizeBytes;) {
    const at = offset % syncBytes;
    if (offset > 0 && at === 0) {
      await file.sync();
      part.fill(0, 0, header.length);
    }
    const length = Math.min(isUrgent?.() === false ? smallPieceBytes : syncBytes, syncBytes - at, sizeBytes - offset);
    await file.write(part.subarray(at, at + length), offset);
    offset += length;
  }
}
