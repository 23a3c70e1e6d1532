import type { LogIndex, LogWrite, Position } from '../../raft/index.ts';
import { assertContract, misuse } from '../errors.ts';

/** The two ends of a stored log, which contains the entries `base.index + 1` to `last.index`. */
export interface LogBounds {
  /** The position before the first entry. */
  readonly base: Position;
  /** The position of the last entry, or `base` if the log is empty. */
  readonly last: Position;
}

/** The effect of a write on the bounds. */
export interface LogPlan {
  readonly base: Position;
  readonly lastIndex: LogIndex;
  /** Undefined if it must be looked up: a truncation without new entries ends the log at an older entry. */
  readonly last: Position | undefined;
  /** Stored entries from this index on are obsolete. If it is above the old last index, there are none. */
  readonly staleFrom: LogIndex;
}

/** The bounds of an empty log. */
export const emptyLog: LogBounds = {
  base: { index: 0, term: 0, chain: 0 },
  last: { index: 0, term: 0, chain: 0 },
};

interface Ends {
  base: Position;
  last: Position | undefined;
  lastIndex: LogIndex;
  staleFrom: LogIndex;
}

/**
 * Computes the effect of `write` on a log with `bounds`. Throws `MISUSE` if the write would leave a gap, or would drop
 * entries that no checkpoint up to `covered` contains.
 */
export function planWrite(bounds: LogBounds, write: LogWrite, covered: LogIndex): LogPlan {
  // No spread: V8 gives each copy with further fields a shape of its own, which slows down all code that reads it.
  const { base, last } = bounds;
  const ends: Ends = { base, last, lastIndex: last.index, staleFrom: last.index + 1 };
  planInstall(ends, write);
  planBase(ends, write, covered);
  planTruncation(ends, write);
  planEntries(ends, write);
  return ends;
}

function planInstall(ends: Ends, write: LogWrite): void {
  if (write.install === undefined) return;
  const { position } = write.install.snapshot;
  assertContract(
    position.index >= ends.base.index,
    `a snapshot at ${position.index} behind the base ${ends.base.index}`,
  );
  if (write.install.keepsSuffix) {
    assertContract(
      position.index <= ends.lastIndex,
      `no suffix to keep above ${position.index}: last is ${ends.lastIndex}`,
    );
  } else {
    // The entry at the position of the snapshot may be another one, so it is replaced, too.
    ends.staleFrom = Math.min(ends.staleFrom, Math.max(position.index, ends.base.index + 1));
    ends.lastIndex = position.index;
  }
  ends.base = position;
  if (ends.lastIndex === position.index) ends.last = position;
}

function planBase(ends: Ends, write: LogWrite, covered: LogIndex): void {
  if (write.base === undefined || write.base.index <= ends.base.index) return;
  const reach = Math.max(covered, write.install?.snapshot.position.index ?? 0);
  assertContract(
    write.base.index <= ends.lastIndex,
    `base ${write.base.index} beyond the last entry ${ends.lastIndex}`,
  );
  assertContract(write.base.index <= reach, `base ${write.base.index} beyond the checkpoint at ${reach}`);
  ends.base = write.base;
}

function planTruncation(ends: Ends, write: LogWrite): void {
  const from = write.truncateFrom;
  if (from === undefined || from > ends.lastIndex) return;
  assertContract(from > ends.base.index, `truncation from ${from} at or below the base ${ends.base.index}`);
  ends.staleFrom = Math.min(ends.staleFrom, from);
  ends.lastIndex = from - 1;
  ends.last = ends.lastIndex === ends.base.index ? ends.base : undefined;
}

function planEntries(ends: Ends, write: LogWrite): void {
  for (const entry of write.entries) {
    if (entry.index !== ends.lastIndex + 1) throw misuse(`entry ${entry.index} after ${ends.lastIndex} leaves a hole`);
    ends.lastIndex = entry.index;
    ends.last = entry;
  }
}
