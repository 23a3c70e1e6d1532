import type { CycleStep } from '../commands/index.ts';
import type { OwnerIndex } from './owner-index.ts';
import type { Lock, LockRecord } from './records.ts';

/**
 * Limits the time of one command to some milliseconds. It must be equal on every node, because it affects the answer.
 */
const searchStepsMax = 20_000;

/** The steps of the backward search before the forward one begins. It affects only the time, not the answer. */
const headStartSteps = 128;

/** A waiter that the search has reached, and the previous step towards it. */
interface Visit {
  readonly record: LockRecord;
  readonly from: Visit | undefined;
}

/**
 * Finds the deadlock that a request would cause by waiting; undefined if there is none. The records of the request are
 * already in their queues.
 *
 * The search follows parties: a party is an owner, or a lock record without an owner. A waiter waits for the holders
 * that exclude it and for the waiter ahead of it. Each waiter is visited once, in an order that depends only on the
 * log, and the result is a shortest cycle. After `searchStepsMax` steps the search ends without a result, and the
 * request waits.
 *
 * That search passes the whole queue ahead of the request, but usually few wait for the party of the request. So a
 * backward search runs beside it, and ends it as soon as it has proved that there is no cycle.
 */
export function cycleThrough(request: readonly LockRecord[], owners: OwnerIndex): readonly CycleStep[] | undefined {
  const [first] = request;
  if (first === undefined || !mayCloseCycle(first, request.length, owners)) return undefined;
  const backwards = mayWaitForItself(request, owners);
  for (let step = 0; step < headStartSteps; step += 1) if (backwards.next().value === false) return undefined;
  const search = new Search(owners);
  const visits: Visit[] = request.map((record) => ({ record: record, from: undefined }));
  search.seen(request);
  let steps = 0;
  // The list grows during the loop.
  for (const visit of visits) {
    for (const blocker of search.blockersOf(visit.record)) {
      steps += 1;
      if (steps > searchStepsMax) return undefined;
      if (isSameParty(blocker, first)) return stepsTo(visit);
      if (backwards.next().value === false) return undefined;
      for (const record of search.waitsOf(blocker)) visits.push({ record: record, from: visit });
    }
  }
  return undefined;
}

/**
 * A cycle is possible only if others can wait for this party: it upgrades a hold, or its owner has other holds or
 * waiters.
 */
function mayCloseCycle({ details }: LockRecord, parts: number, owners: OwnerIndex): boolean {
  if (details?.upgrades !== undefined) return true;
  const row = details?.owner === undefined ? undefined : owners.get(details.owner);
  return row !== undefined && (row.holds.size > 0 || row.waits.size > parts);
}

/** An upgrade and the hold that it upgrades are one party, even without an owner. */
function isSameParty(one: LockRecord, other: LockRecord): boolean {
  const owner = one.details?.owner;
  if (owner !== undefined || other.details?.owner !== undefined) return owner === other.details?.owner;
  return (one.details?.upgrades ?? one) === (other.details?.upgrades ?? other);
}

function stepsTo(last: Visit): readonly CycleStep[] {
  const steps: CycleStep[] = [];
  for (let visit: Visit | undefined = last; visit !== undefined; visit = visit.from) {
    const { details, lock } = visit.record;
    steps.push({ owner: details?.owner ?? null, lock: lock.name });
  }
  return steps.reverse();
}

class Search {
  readonly #owners: OwnerIndex;
  readonly #seen = new Set<LockRecord>();
  /** Locks whose holders were already visited: all holders, or only those that exclude an upgradeable read. */
  readonly #walked = new Set<Lock>();
  readonly #walkedForUpgradeable = new Set<Lock>();

  constructor(owners: OwnerIndex) {
    this.#owners = owners;
  }

  seen(records: readonly LockRecord[]): void {
    for (const record of records) this.#seen.add(record);
  }

  /** The records that this waiter waits for, without holders that were already visited. */
  blockersOf(record: LockRecord): readonly LockRecord[] {
    const holders = this.#excluding(record);
    return record.ahead === undefined ? holders : [...holders, record.ahead];
  }

  /** The waiters of the blocker's party that were not yet visited. */
  waitsOf(blocker: LockRecord): readonly LockRecord[] {
    const fresh = [...this.#allWaitsOf(blocker)].filter((record) => !this.#seen.has(record));
    this.seen(fresh);
    return fresh;
  }

  #allWaitsOf(blocker: LockRecord): Iterable<LockRecord> {
    const owner = blocker.details?.owner;
    if (owner !== undefined) return this.#owners.get(owner)?.waits ?? [];
    if (blocker.token === 0) return blocker.details?.group ?? [blocker];
    const upgrade = blocker.pendingUpgrade;
    return upgrade === undefined ? [] : [upgrade];
  }

  #excluding(record: LockRecord): readonly LockRecord[] {
    const { lock, mode, details } = record;
    switch (mode) {
      case 'R':
        return lock.holders.head?.mode === 'W' ? [lock.holders.head] : [];
      case 'U':
        return this.#walk(lock, this.#walkedForUpgradeable).filter((holder) => holder.mode !== 'R');
      case 'X':
      case 'W':
      case 'S': {
        if (mode === 'S' && lock.hasPermits(record.permits)) return [];
        // Not marked as visited, because the hold that is being upgraded is missing here and other waiters must still
        // find it.
        if (details?.upgrades !== undefined) return [...lock.holders].filter((holder) => holder !== details.upgrades);
        return this.#walk(lock, this.#walked);
      }
      default:
        return mode satisfies never;
    }
  }

  #walk(lock: Lock, walked: Set<Lock>): readonly LockRecord[] {
    if (walked.has(lock)) return [];
    walked.add(lock);
    return [...lock.holders];
  }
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
  if (record.token === 0) return record.behind;
  // An upgrade does not wait for its own hold.
  return record.pendingUpgrade === undefined ? record.lock.queue.head : record.pendingUpgrade.behind;
}
