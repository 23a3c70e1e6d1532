import { crc32 } from 'node:zlib';
import type { Entry, EntryKind, HardState, LogIndex, Position } from '../../raft/index.ts';
import { corrupt } from '../errors.ts';
import { kindNumber, readIndex, writeIndex } from './chain.ts';
import { nameOf } from './keys.ts';
import type { LogBounds } from './log-plan.ts';

/**
 * The version of all record formats in this folder. A new version also needs a new format number in `identity.json`,
 * which is read first.
 */
export const recordVersion = 1;

/**
 * Identifies the node and incarnation that a record belongs to. Records of other nodes or earlier incarnations are
 * rejected.
 */
export type DirectoryTag = number;

export const directoryTagOf = (clusterId: string, incarnation: string): DirectoryTag =>
  crc32(`${clusterId}/${incarnation}`);

const envelopeBytes = 9;

/** Adds a header to `body`: version, tag, and a CRC-32 that also covers the key. */
export function wrapRecord(key: Uint8Array, tag: DirectoryTag, body: Uint8Array): Buffer {
  const record = Buffer.allocUnsafe(envelopeBytes + body.length);
  record[0] = recordVersion;
  record.writeUInt32BE(tag, 1);
  record.writeUInt32BE(checksumOf(key, tag, body), 5);
  record.set(body, envelopeBytes);
  return record;
}

/** The checksum of a wrapped record. It also covers the tag, so that a record of another node fails. */
const checksumOf = (key: Uint8Array, tag: DirectoryTag, body: Uint8Array): number => crc32(body, crc32(key, tag));

/**
 * Returns the body of a wrapped record, as a view. Throws `CORRUPT_STORAGE` unless it was wrapped under `key` with the
 * same tag.
 */
export function unwrapRecord(key: Buffer, tag: DirectoryTag, record: Buffer): Buffer {
  if (record.length < envelopeBytes) throw corrupt(`the record ${nameOf(key)} is cut short`);
  if (record[0] !== recordVersion) throw corrupt(`the record ${nameOf(key)} has an impossible format`);
  const body = record.subarray(envelopeBytes);
  if (record.readUInt32BE(1) !== tag || record.readUInt32BE(5) !== checksumOf(key, tag, body)) {
    throw corrupt(`the record ${nameOf(key)} fails its checksum, or is another node's`);
  }
  return body;
}

/** The checksum in the header of a wrapped record. */
export const envelopeCrc = (record: Buffer): number => record.readUInt32BE(5);

/** Header: version, kind, two unused bytes, tag, term, index, payload length, chain, CRC-32. */
const entryHeadBytes = 36;
const crcAt = 32;
/** By their stored numbers. */
export const entryKinds: readonly EntryKind[] = ['noop', 'configuration', 'commands'];

/** Encodes a log entry. The payload is copied only once. */
export function encodeEntry(tag: DirectoryTag, entry: Entry): Buffer {
  const { payload } = entry;
  const record = Buffer.allocUnsafe(entryHeadBytes + payload.length);
  record[0] = recordVersion;
  record[1] = kindNumber[entry.kind];
  record.writeUInt16BE(0, 2);
  record.writeUInt32BE(tag, 4);
  writeIndex(record, entry.term, 8);
  writeIndex(record, entry.index, 16);
  record.writeUInt32BE(payload.length, 24);
  record.writeUInt32BE(entry.chain, 28);
  record.writeUInt32BE(crc32(payload, crc32(record.subarray(0, crcAt))), crcAt);
  record.set(payload, entryHeadBytes);
  return record;
}

/**
 * Decodes the entry stored at `index`. Throws `CORRUPT_STORAGE` if it is damaged or belongs to another index or tag.
 */
export function decodeEntry(tag: DirectoryTag, index: LogIndex, record: Buffer): Entry {
  const what = `log entry ${index}`;
  if (record.length < entryHeadBytes) throw corrupt(`${what} is cut short`);
  const payload = new Uint8Array(record.buffer, record.byteOffset + entryHeadBytes, record.length - entryHeadBytes);
  if (record.readUInt32BE(crcAt) !== crc32(payload, crc32(record.subarray(0, crcAt)))) {
    throw corrupt(`${what} fails its checksum`);
  }
  if (record[0] !== recordVersion) throw corrupt(`${what} has an impossible format`);
  const kind = entryKinds[record[1] ?? entryKinds.length];
  if (kind === undefined) throw corrupt(`${what} has an unknown kind`);
  if (record.readUInt32BE(4) !== tag)
    throw corrupt(`${what} belongs to another node or another incarnation of this one`);
  if (readIndex(record, 16) !== index) throw corrupt(`${what} says that it is entry ${readIndex(record, 16)}`);
  if (record.readUInt32BE(24) !== payload.length) throw corrupt(`${what} does not have its stated length`);
  return { index, term: readIndex(record, 8), kind, payload, chain: record.readUInt32BE(28) };
}

const positionBytes = 20;
export const boundsBytes: number = 2 * positionBytes + 4;

function writePosition(into: Buffer, position: Position, at: number): void {
  writeIndex(into, position.index, at);
  writeIndex(into, position.term, at + 8);
  into.writeUInt32BE(position.chain, at + 16);
}

const readPosition = (from: Buffer, at: number): Position => ({
  index: readIndex(from, at),
  term: readIndex(from, at + 8),
  chain: from.readUInt32BE(at + 16),
});

/** The bounds of the log, and the number of the current table directory. */
export interface StoredBounds extends LogBounds {
  readonly table: number;
}

/** Writes the bounds to the beginning of `body`. */
export function encodeBounds(bounds: StoredBounds, body: Buffer = Buffer.allocUnsafe(boundsBytes)): Buffer {
  writePosition(body, bounds.base, 0);
  writePosition(body, bounds.last, positionBytes);
  body.writeUInt32BE(bounds.table, 2 * positionBytes);
  return body;
}

export function decodeBounds(body: Buffer): StoredBounds {
  if (body.length !== boundsBytes) throw corrupt('the bounds of the log have the wrong length');
  const bounds = { base: readPosition(body, 0), last: readPosition(body, positionBytes) };
  if (bounds.last.index < bounds.base.index) throw corrupt('the log ends before it begins');
  return { ...bounds, table: body.readUInt32BE(2 * positionBytes) };
}

/** The term, followed by the vote if there is one. */
export function encodeHardState({ term, votedFor }: HardState): Buffer {
  const vote = votedFor === undefined ? Buffer.of(0) : Buffer.from(`\u0001${votedFor}`, 'utf8');
  const body = Buffer.allocUnsafe(8 + vote.length);
  writeIndex(body, term, 0);
  body.set(vote, 8);
  return body;
}

export function decodeHardState(body: Buffer): HardState {
  if (body.length < 9 || (body[8] ?? 2) > 1) throw corrupt('the hard state has an impossible form');
  return { term: readIndex(body, 0), votedFor: body[8] === 0 ? undefined : body.toString('utf8', 9) };
}
