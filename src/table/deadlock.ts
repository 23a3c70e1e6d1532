import type { CycleStep } from '../commands/index.ts';
import { isSameParty, mayReachOwnParty, mayWaitForItself, waitsOfParty } from './deadlock-shortcuts.ts';
import type { OwnerIndex } from './owner-index.ts';
import type { Lock, LockRecord } from './records.ts';

/**
 * Limits the time of one command to some milliseconds. It must be equal on every node, because it affects the answer.
 */
const searchStepsMax = 20_000;

/** The steps that the shortcuts get before the search begins. It affects only the time, not the answer. */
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
 * That search passes the whole queue ahead of the request. So two shortcuts first try to prove that there is no cycle, and
 * the backward one goes on beside the search. They never count towards `searchStepsMax`, so they cannot change an answer.
 */
export function cycleThrough(request: readonly LockRecord[], owners: OwnerIndex): readonly CycleStep[] | undefined {
  const [first] = request;
  if (first === undefined || !mayCloseCycle(first, request.length, owners)) return undefined;
  const [backwards, forwards] = [mayWaitForItself(request, owners), mayReachOwnParty(request, owners)];
  for (let step = 0; step < headStartSteps; step += 1)
    if (backwards.next().value === false || forwards.next().value === false) return undefined;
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
    const fresh = [...waitsOfParty(blocker, this.#owners)].filter((record) => !this.#seen.has(record));
    this.seen(fresh);
    return fresh;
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
