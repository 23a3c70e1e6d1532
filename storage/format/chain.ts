import { crc32 } from 'node:zlib';
import type { Chain, EntryBody, EntryKind } from '../../raft/index.ts';

/** The numbers of entry kinds in chain values and records. They are stored on disks and must not change. */
export const kindNumber: Readonly<Record<EntryKind, number>> = { noop: 0, configuration: 1, commands: 2 };

const above32 = 2 ** 32;

/**
 * Computes the chain value of an entry: a CRC-32 of the previous value, the term, index, kind and payload. It covers
 * only replicated data, so it is equal on all nodes.
 */
export function chainOf(previous: Chain, body: EntryBody): Chain {
  // A shared buffer would save little time and would make this function unsafe to re-enter.
  const head = Buffer.allocUnsafe(21);
  head.writeUInt32BE(previous, 0);
  writeIndex(head, body.term, 4);
  writeIndex(head, body.index, 12);
  head[20] = kindNumber[body.kind];
  return crc32(body.payload, crc32(head));
}

/** Writes eight big-endian bytes, so that keys sort by number. Exact up to 2^53. */
export function writeIndex(into: Buffer, value: number, at: number): void {
  into.writeUInt32BE(Math.floor(value / above32), at);
  into.writeUInt32BE(value % above32, at + 4);
}

export const readIndex = (from: Buffer, at: number): number =>
  from.readUInt32BE(at) * above32 + from.readUInt32BE(at + 4);
