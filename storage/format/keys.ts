import type { LogIndex } from '../../raft/index.ts';
import { readIndex, writeIndex } from './chain.ts';

/** The first byte of each key. The values are stored on disks and must not change. */
const tag = { unused: 0x00, bounds: 0x01, hardState: 0x02, entry: 0x10, head: 0x20, row: 0x30 } as const;

/** Never has a value, so deleting it changes nothing. */
export const unusedKey: Buffer = Buffer.of(tag.unused);

/** The bounds of the log, and the number of the current table. */
export const boundsKey: Buffer = Buffer.of(tag.bounds);
export const hardStateKey: Buffer = Buffer.of(tag.hardState);
/** The header of the table: the checkpoint that its rows represent. It precedes the rows in the table's database. */
export const headKey: Buffer = Buffer.of(tag.head);

/** Big-endian and of fixed width, so that LevelDB sorts entries by index. */
export function entryKey(index: LogIndex): Buffer {
  const key = Buffer.allocUnsafe(9);
  key[0] = tag.entry;
  writeIndex(key, index, 1);
  return key;
}

/** The index in an entry's key; undefined for any other key. */
export const entryIndexOf = (key: Buffer): LogIndex | undefined =>
  key.length === 9 && key[0] === tag.entry ? readIndex(key, 1) : undefined;

/** Greater than every entry key and smaller than every other tag in use. */
export const entriesEnd: Buffer = Buffer.of(tag.entry + 1);

/** The key of a row. The tag separates rows from the store's own records. */
export function rowKey(key: Uint8Array): Buffer {
  const tagged = Buffer.allocUnsafe(key.length + 1);
  tagged[0] = tag.row;
  tagged.set(key, 1);
  return tagged;
}

export const rowsBegin: Buffer = Buffer.of(tag.row);
export const rowsEnd: Buffer = Buffer.of(tag.row + 1);

/** The name of a key in error messages. */
export function nameOf(key: Buffer): string {
  if (key.equals(boundsKey)) return '"bounds of the log"';
  if (key.equals(hardStateKey)) return '"hard state"';
  if (key.equals(headKey)) return '"head of the table"';
  return key[0] === tag.row ? `of row ${key.toString('hex', 1)}` : key.toString('hex');
}
