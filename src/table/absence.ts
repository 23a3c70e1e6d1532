// Which waiters are not granted because their process is disconnected, and who may pass them.
//
// A, B and C wait for a lock, and the process of A is killed. While its session is `disconnected`, a release grants
// nothing, because A may be back in a moment. Once it is `absent`, B is granted. A stays first in the queue, so if it
// returns, it comes before C.
//
// This applies only to a request for one exclusive lock or one permit whose owner holds and awaits nothing else. Others
// wait for such a request only in its own queue, so passing it closes no cycle of waits.
import type { Mode, Presence } from '../commands/index.ts';
import type { OwnerIndex } from './owner-index.ts';
import type { Lock, LockRecord } from './records.ts';

/** Whether a part of a request is an exclusive lock or one permit. */
export const isSinglePlace = (mode: Mode, permits: number): boolean => mode === 'X' || (mode === 'S' && permits === 1);

/** The presence of the waiter's session, or `present` if the request is granted regardless of that. */
export function presenceOf(waiter: LockRecord, owners: OwnerIndex): Presence {
  const { session, details, mode } = waiter;
  if (session.presence === 'present' || details === undefined) return session.presence;
  if (details.group !== undefined || !isSinglePlace(mode, details.permits)) return 'present';
  return details.owner === undefined || owners.onlyWaiterOf(details.owner) === waiter ? session.presence : 'present';
}

/** The first waiter that is not passed over. Those before it are not looked at again until `Lock.reconsider`. */
export function nextInTurn(lock: Lock, owners: OwnerIndex): LockRecord | undefined {
  let waiter = lock.afterPassed;
  for (; waiter !== undefined && presenceOf(waiter, owners) === 'absent'; waiter = waiter.behind) lock.pass(waiter);
  return waiter;
}

/** The waiter that can be granted now, if any. All parts of its request are in turn and compatible with the holders. */
export function readyWaiter(lock: Lock, owners: OwnerIndex): LockRecord | undefined {
  const waiter = nextInTurn(lock, owners);
  if (waiter === undefined || presenceOf(waiter, owners) === 'disconnected') return undefined;
  const group = waiter.details?.group;
  if (group === undefined) return waiter.isAdmitted ? waiter : undefined;
  return group.every((part) => nextInTurn(part.lock, owners) === part && part.isAdmitted) ? waiter : undefined;
}
