import type { CycleStep } from '../commands/index.ts';
import type { OwnerIndex } from './owner-index.ts';
import type { Lock, LockEntry } from './records.ts';
import { mayWaitForItself } from './waiting-for.ts';

/**
 * Limits the time of one command to some milliseconds. It must be equal on every node, because it affects the answer.
 */
const searchStepsMax = 20_000;

/** The steps of the backward search before the forward one begins. It affects only the time, not the answer. */
const headStartSteps = 128;

/** A waiter that the search has reached, and the previous step towards it. */
interface Visit {
  readonly entry: LockEntry;
  readonly from: Visit | undefined;
}

/**
 * Finds the deadlock that a request would cause by waiting; undefined if there is none. The entries of the request are
 * already in their queues.
 *
 * The search follows parties: a party is an owner, or a lock entry without an owner. A waiter waits for the holders
 * that exclude it and for the waiter ahead of it. Each waiter is visited once, in an order that depends only on the
 * log, and the result is a shortest cycle. After `searchStepsMax` steps the search ends without a result, and the
 * request waits.
 *
 * That search passes the whole queue ahead of the request, but usually few wait for the party of the request. So a
 * backward search runs beside it, and ends it as soon as it has proved that there is no cycle.
 */
export function cycleThrough(request: readonly LockEntry[], owners: OwnerIndex): readonly CycleStep[] | undefined {
  const [first] = request;
  if (first === undefined || !mayCloseCycle(first, request.length, owners)) return undefined;
  const backwards = mayWaitForItself(request, owners);
  for (let step = 0; step < headStartSteps; step += 1) if (backwards.next().value === false) return undefined;
  const search = new Search(owners);
  const visits: Visit[] = request.map((entry) => ({ entry: entry, from: undefined }));
  search.seen(request);
  let steps = 0;
  // The list grows during the loop.
  for (const visit of visits) {
    for (const blocker of search.blockersOf(visit.entry)) {
      steps += 1;
      if (steps > searchStepsMax) return undefined;
      if (isSameParty(blocker, first)) return stepsTo(visit);
      if (backwards.next().value === false) return undefined;
      for (const entry of search.waitsOf(blocker)) visits.push({ entry: entry, from: visit });
    }
  }
  return undefined;
}

/**
 * A cycle is possible only if others can wait for this party: it upgrades a hold, or its owner has other holds or
 * waiters.
 */
function mayCloseCycle({ terms }: LockEntry, parts: number, owners: OwnerIndex): boolean {
  if (terms?.upgrades !== undefined) return true;
  const row = terms?.owner === undefined ? undefined : owners.get(terms.owner);
  return row !== undefined && (row.holds.size > 0 || row.waits.size > parts);
}

/** An upgrade and the hold that it upgrades are one party, even without an owner. */
function isSameParty(one: LockEntry, other: LockEntry): boolean {
  const owner = one.terms?.owner;
  if (owner !== undefined || other.terms?.owner !== undefined) return owner === other.terms?.owner;
  return (one.terms?.upgrades ?? one) === (other.terms?.upgrades ?? other);
}

function stepsTo(last: Visit): readonly CycleStep[] {
  const steps: CycleStep[] = [];
  for (let visit: Visit | undefined = last; visit !== undefined; visit = visit.from) {
    const { terms, lock } = visit.entry;
    steps.push({ owner: terms?.owner ?? null, lock: lock.name });
  }
  return steps.reverse();
}

class Search {
  readonly #owners: OwnerIndex;
  readonly #seen = new Set<LockEntry>();
  /** Locks whose holders were already visited: all holders, or only those that exclude an upgradeable read. */
  readonly #walked = new Set<Lock>();
  readonly #walkedForUpgradeable = new Set<Lock>();

  constructor(owners: OwnerIndex) {
    this.#owners = owners;
  }

  seen(entries: readonly LockEntry[]): void {
    for (const entry of entries) this.#seen.add(entry);
  }

  /** The entries that this waiter waits for, without holders that were already visited. */
  blockersOf(entry: LockEntry): readonly LockEntry[] {
    const holders = this.#excluding(entry);
    return entry.ahead === undefined ? holders : [...holders, entry.ahead];
  }

  /** The waiters of the blocker's party that were not yet visited. */
  waitsOf(blocker: LockEntry): readonly LockEntry[] {
    const fresh = [...this.#allWaitsOf(blocker)].filter((entry) => !this.#seen.has(entry));
    this.seen(fresh);
    return fresh;
  }

  #allWaitsOf(blocker: LockEntry): Iterable<LockEntry> {
    const owner = blocker.terms?.owner;
    if (owner !== undefined) return this.#owners.get(owner)?.waits ?? [];
    if (blocker.token === 0) return blocker.terms?.group ?? [blocker];
    const upgrade = blocker.pendingUpgrade;
    return upgrade === undefined ? [] : [upgrade];
  }

  #excluding(entry: LockEntry): readonly LockEntry[] {
    const { lock, mode, terms } = entry;
    switch (mode) {
      case 'R':
        return lock.holders.head?.mode === 'W' ? [lock.holders.head] : [];
      case 'U':
        return this.#walk(lock, this.#walkedForUpgradeable).filter((holder) => holder.mode !== 'R');
      case 'X':
      case 'W':
      case 'S': {
        if (mode === 'S' && lock.hasPermits(entry.permits)) return [];
        // Not marked as visited, because the hold that is being upgraded is missing here and other waiters must still
        // find it.
        if (terms?.upgrades !== undefined) return [...lock.holders].filter((holder) => holder !== terms.upgrades);
        return this.#walk(lock, this.#walked);
      }
      default:
        return mode satisfies never;
    }
  }

  #walk(lock: Lock, walked: Set<Lock>): readonly LockEntry[] {
    if (walked.has(lock)) return [];
    walked.add(lock);
    return [...lock.holders];
  }
}
