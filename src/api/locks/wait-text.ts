import type { LockHolder } from '../../errors.ts';
import type { WaitReport } from '../../session/index.ts';
import { decodeLocks } from '../queries/index.ts';

/** What a `TimeoutError` says about the wait. */
export interface WaitAccount {
  readonly holders: readonly LockHolder[];
  readonly position: number | undefined;
  /** Empty, or text that follows the message. It names no holder. */
  readonly text: string;
}

export const accountOf = (report: WaitReport | undefined): WaitAccount => {
  const locks = report === undefined ? [] : decoded(report.locks);
  const holders = locks.flatMap(({ name, holders: all }) =>
    all.map(({ label, node, owner, token, since }) => ({ lock: name, label, node, owner, token, since })),
  );
  const waiting = Math.max(0, ...locks.map((lock) => lock.waiting));
  const position = report?.position;
  const isLeased = locks.every((lock) => lock.holders.every(({ lease }) => lease === true));
  const parts = [
    ...(holders.length === 0 ? [] : [`the lock is ${isLeased ? 'leased' : 'held'}`]),
    ...(position === undefined ? [] : [`position ${position} of ${Math.max(position, waiting)} in the queue`]),
  ];
  return { holders, position, text: parts.length === 0 ? '' : `; ${parts.join(', ')}` };
};

/** These details are optional, so an answer that cannot be read must not replace the error. */
function decoded(locks: readonly unknown[]): ReturnType<typeof decodeLocks> {
  try {
    return decodeLocks(locks);
  } catch {
    return [];
  }
}
