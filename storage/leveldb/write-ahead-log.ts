import { crc32c, maskedCrc } from './crc32c.ts';
import { RangeSums } from './range-sums.ts';

/**
 * The file format of LevelDB's write-ahead logs and MANIFEST. A file consists of blocks of 32 KiB. They contain
 * fragments of records, each with a header of checksum (4 bytes), length (2) and type (1).
 */
const blockBytes = 32 * 1024;
const headerBytes = 7;

const full = 1;
const first = 2;
const last = 4;

/** A complete record and the offset of its first fragment. */
export interface LogRecord {
  readonly offset: number;
  readonly bytes: Buffer;
}

/** The content of a file. */
export interface LogContents {
  /** All complete records before the damage. */
  readonly records: readonly LogRecord[];
  /** The first damage; undefined if the file ends after a complete record. */
  readonly damage: LogDamage | undefined;
}

export interface LogDamage {
  readonly offset: number;
  readonly what: string;
  /**
   * True if no record begins after the damage. It may then be the remainder of the last write, which a crash cut short
   * before it was acknowledged. False if later records exist: then this record had been written completely.
   */
  readonly isTail: boolean;
}

interface Fragment {
  readonly type: number;
  readonly start: number;
  readonly end: number;
}

/** Reads a file in LevelDB's log format. It stops at the first damage, while LevelDB itself would skip it. */
export function readLog(file: Buffer): LogContents {
  const records: LogRecord[] = [];
  let begun: { readonly offset: number; readonly parts: Buffer[] } | undefined;
  let at = 0;
  const stop = (offset: number, what: string): LogContents => ({
    records,
    damage: { offset, what, isTail: !beginsAfter(file, at) },
  });
  while (at < file.length) {
    const room = blockBytes - (at % blockBytes);
    if (room < headerBytes) {
      if (file.subarray(at, at + room).some((byte) => byte !== 0)) return stop(at, 'bytes in the padding of a block');
      at += room;
      continue;
    }
    const fragment = fragmentAt(file, at);
    if (typeof fragment === 'string') return stop(begun?.offset ?? at, fragment);
    const begins = fragment.type === full || fragment.type === first;
    if (begins !== (begun === undefined)) {
      // Both fragments have valid checksums, so a torn write cannot be the cause.
      const what = begins ? 'a record without its end' : 'a record without its beginning';
      return { records, damage: { offset: begun?.offset ?? at, what, isTail: false } };
    }
    begun ??= { offset: at, parts: [] };
    begun.parts.push(file.subarray(fragment.start, fragment.end));
    at = fragment.end;
    if (fragment.type !== full && fragment.type !== last) continue;
    records.push({
      offset: begun.offset,
      bytes: begun.parts.length === 1 ? (begun.parts[0] ?? file) : Buffer.concat(begun.parts),
    });
    begun = undefined;
  }
  return { records, damage: begun && { offset: begun.offset, what: 'a record without its end', isTail: true } };
}

/** CRC-32C of a part of the file. */
type SumOf = (start: number, end: number) => number;

/** The fragment at `at`, or a description of the damage. */
function fragmentAt(file: Buffer, at: number, sumOf: SumOf = (from, to) => crc32c(file, from, to)): Fragment | string {
  const start = at + headerBytes;
  if (start > file.length) return 'a header cut short';
  const end = start + file.readUInt16LE(at + 4);
  const type = file[at + 6] ?? 0;
  if (type < full || type > last) return `a fragment of unknown type ${type}`;
  if (end > at - (at % blockBytes) + blockBytes) return 'a fragment longer than its block';
  if (end > file.length) return 'a fragment cut short';
  if (file.readUInt32LE(at) !== maskedCrc(sumOf(at + 6, end))) return 'a fragment that fails its checksum';
  return { type, start, end };
}

/**
 * Whether a record begins anywhere after the fragment at `damaged`. Valid middle or last fragments do not count: they
 * may belong to the torn write itself, because pages reach the disk in any order. Every offset is tried, because a
 * damaged length hides where the next fragment begins.
 */
function beginsAfter(file: Buffer, damaged: number): boolean {
  for (let block = damaged - (damaged % blockBytes); block < file.length; block += blockBytes) {
    if (beginsWithin(file, { from: Math.max(block, damaged + 1), block })) return true;
  }
  return false;
}

function beginsWithin(file: Buffer, { from, block }: { readonly from: number; readonly block: number }): boolean {
  const end = Math.min(block + blockBytes, file.length);
  // Computed only when needed: most blocks of a torn write contain nothing that looks like a fragment.
  let sums: RangeSums | undefined;
  const sumOf: SumOf = (start, until) => {
    sums ??= new RangeSums(file, block, end);
    return sums.crc32c(start, until);
  };
  for (let at = from; at + headerBytes <= end; at += 1) {
    const type = file[at + 6];
    if (type !== full && type !== first) continue;
    const fragment = fragmentAt(file, at, sumOf);
    if (typeof fragment !== 'string' && fragment.end > fragment.start) return true;
  }
  return false;
}
