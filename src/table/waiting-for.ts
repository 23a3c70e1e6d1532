import type { OwnerIndex } from './owner-index.ts';
import type { LockEntry } from './records.ts';

/**
 * Follows the edges of the deadlock search backwards: it visits those who wait for the party of a request, those who wait
 * for them, and so on. It yields after each entry, so that the caller decides how much work it gets.
 *
 * Returns false if the request is not among them, which proves that it closes no cycle. True proves nothing, because every
 * waiter of a lock is taken to wait for every holder, whatever their modes.
 */
export function* mayWaitForItself(request: readonly LockEntry[], owners: OwnerIndex): Generator<void, boolean> {
  const waiters = new Set(request);
  const visitedOwners = new Set<string>();
  // The set grows during the loop.
  for (const waiter of waiters) {
    for (const entry of partyOf(waiter, owners, visitedOwners)) {
      const blocked = firstBlockedBy(entry);
      if (blocked !== undefined && request.includes(blocked)) return true;
      if (blocked !== undefined) waiters.add(blocked);
      yield;
    }
  }
  return false;
}

/** The holds and waiters of the waiter's party, with the waiter itself. Those of an owner come only once. */
function* partyOf(waiter: LockEntry, owners: OwnerIndex, visitedOwners: Set<string>): Iterable<LockEntry> {
  const { owner, group = [waiter] } = waiter.terms ?? {};
  // The hold of an upgrade can be left out: all who wait for it are behind the upgrade.
  if (owner === undefined) yield* group;
  else if (!visitedOwners.has(owner)) {
    visitedOwners.add(owner);
    yield* owners.get(owner)?.holds ?? [];
    yield* owners.get(owner)?.waits ?? [];
  }
}

/** The first waiter that may wait for this entry. The others are reached from there, because each waits for the one ahead. */
function firstBlockedBy(entry: LockEntry): LockEntry | undefined {
  if (entry.token === 0) return entry.behind;
  // An upgrade does not wait for its own hold.
  return entry.pendingUpgrade === undefined ? entry.lock.queue.head : entry.pendingUpgrade.behind;
}
