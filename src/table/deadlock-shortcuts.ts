// Quick proofs that a waiting request closes no cycle.
//
// Thousands of jobs wait for a permit, and those that have one wait for the lock of a ledger. No cycle passes the first
// queue, because its waiters have nothing that others could wait for. None passes the second either, because its waiters
// wait for nothing else. Each lock knows the exceptions among its waiters, so neither fact takes a walk along the queue.
import type { OwnerIndex } from './owner-index.ts';
import type { LockRecord } from './records.ts';

/** An upgrade and the hold that it upgrades are one party, even without an owner. */
export function isSameParty(one: LockRecord, other: LockRecord): boolean {
  const owner = one.details?.owner;
  if (owner !== undefined || other.details?.owner !== undefined) return owner === other.details?.owner;
  return (one.details?.upgrades ?? one) === (other.details?.upgrades ?? other);
}

/** All waiters of the record's party. */
export function waitsOfParty(record: LockRecord, owners: OwnerIndex): Iterable<LockRecord> {
  const owner = record.details?.owner;
  if (owner !== undefined) return owners.get(owner)?.waits ?? [];
  if (record.token === 0) return record.details?.group ?? [record];
  const upgrade = record.pendingUpgrade;
  return upgrade === undefined ? [] : [upgrade];
}

/**
 * Follows the edges of the deadlock search from lock to lock. A queue leads to other locks only through the holders, and
 * through those waiters that wait twice.
 *
 * Returns false if none of them belongs to the party of the request, which proves that it closes no cycle. True proves
 * nothing, because modes and the order of waiters are ignored.
 */
export function* mayReachOwnParty(request: readonly LockRecord[], owners: OwnerIndex): Generator<void, boolean> {
  const [first] = request;
  const locks = new Set(request.map(({ lock }) => lock));
  // The set grows during the loop.
  for (const lock of locks) {
    for (const blockers of [lock.holders, lock.waitingTwice]) {
      for (const blocker of blockers) {
        yield;
        // Nobody waits for the last of a queue, which is usually the request itself.
        if (blocker.token === 0 && blocker.behind === undefined) continue;
        if (first === undefined || isSameParty(blocker, first)) return true;
        for (const waiter of waitsOfParty(blocker, owners)) {
          locks.add(waiter.lock);
          yield;
        }
      }
    }
  }
  return false;
}

/**
 * Follows the edges of the deadlock search backwards: it visits those who wait for the party of a request, those who wait
 * for them, and so on. It yields after each record, so that the caller decides how much work it gets.
 *
 * Returns false if the request is not among them, which proves that it closes no cycle. True proves nothing, because every
 * waiter of a lock is taken to wait for every holder, whatever their modes.
 */
export function* mayWaitForItself(request: readonly LockRecord[], owners: OwnerIndex): Generator<void, boolean> {
  const waiters = new Set(request);
  const visitedOwners = new Set<string>();
  // The set grows during the loop.
  for (const waiter of waiters) {
    for (const record of partyOf(waiter, owners, visitedOwners)) {
      const blocked = firstBlockedBy(record);
      if (blocked !== undefined && request.includes(blocked)) return true;
      if (blocked !== undefined) waiters.add(blocked);
      yield;
    }
  }
  return false;
}

/** The holds and waiters of the waiter's party, with the waiter itself. Those of an owner come only once. */
function* partyOf(waiter: LockRecord, owners: OwnerIndex, visitedOwners: Set<string>): Iterable<LockRecord> {
  const { owner, group = [waiter] } = waiter.details ?? {};
  // The hold of an upgrade can be left out: all who wait for it are behind the upgrade.
  if (owner === undefined) yield* group;
  else if (!visitedOwners.has(owner)) {
    visitedOwners.add(owner);
    yield* owners.get(owner)?.holds ?? [];
    yield* owners.get(owner)?.waits ?? [];
  }
}

/** The first waiter that may wait for this record. The others are reached from there, because each waits for the one ahead. */
function firstBlockedBy(record: LockRecord): LockRecord | undefined {
  // A cycle needs a waiter with ties in each of its queues.
  if (!record.lock.hasTiedWaiters) return undefined;
  if (record.token === 0) return record.behind;
  // An upgrade does not wait for its own hold.
  return record.pendingUpgrade === undefined ? record.lock.queue.head : record.pendingUpgrade.behind;
}
