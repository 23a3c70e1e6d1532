// Who blocks a waiting request, as a pure function of some locks.
//
// A request waits in one queue for each of its locks. There it is blocked by the holders that exclude it, by a lock delay, or
// by the requests ahead of it. A holder with an owner is taken to release nothing while that owner waits. Every other
// holder is taken to release in the end. So locks that are missing here can hide a deadlock, but never feign one.
import type { LockInspection } from '../api/queries/index.ts';
import type { Chain, ChainStep } from './answers.ts';
import { chainPartyOf, type HolderView, requestKeyOf, type WaiterView } from './parties.ts';

/** A request in the queue of one of its locks. */
export interface Place {
  readonly lock: LockInspection;
  readonly waiter: WaiterView;
}

/** A chain as far as the graph knows it. */
export interface Path extends Pick<Chain, 'steps'> {
  readonly end: 'blocker' | 'deadlock' | 'cycle' | 'cut';
  /** The holder at its end, if it ends at one that waits for nothing. */
  readonly holder?: HolderView | undefined;
}

/** Why a request is not granted, and the request that has to be granted first. */
interface Obstacle {
  readonly step: ChainStep;
  readonly holder?: HolderView;
  readonly next?: Place | undefined;
}

/** A place with the keys of its request, and of the last request ahead of it that is not passed over. */
interface Entry extends Place {
  readonly key: string;
  readonly previous: string | undefined;
}

const stepsMax = 50;

/** The most places and holders that the search for deadlocks looks at, over all its rounds. */
const looksMax = 100_000;

/** A read of a lock lists no more holders. */
const listedMax = 1_000;

export class WaitGraph {
  readonly #locks: readonly LockInspection[];
  /** The places of each request by name of the lock, the oldest request first. */
  readonly #requests: ReadonlyMap<string, readonly Entry[]>;
  /** The places of each owner, in the same order. */
  readonly #owners: ReadonlyMap<string | null, readonly Entry[]>;
  /** The requests that are in a deadlock, or wait for one that is. */
  #stuck = new Set<string>();
  /** The owners of those requests. */
  #stuckOwners: ReadonlySet<string | null> = new Set();
  /** The requests that may be stuck or not, because the search has reached its limit. */
  #undecided: ReadonlySet<string> = new Set();

  constructor(locks: readonly LockInspection[]) {
    const entries = locks.flatMap(entriesOf).sort(byAge);
    this.#locks = locks;
    this.#requests = Map.groupBy(entries, ({ key }) => key);
    this.#owners = Map.groupBy(entries, ({ waiter }) => waiter.owner);
    if (locks.some((lock) => this.#hasWaitingHolder(lock))) this.#findStuck();
  }

  /** The locks for which requests wait in a deadlock, or behind one. */
  get stuckLocks(): readonly LockInspection[] {
    return this.#locks.filter(({ queue }) => queue.some((waiter) => this.isStuck(waiter)));
  }

  /** Whether no release by a holder that can go on would ever let this request be granted. */
  isStuck(waiter: WaiterView): boolean {
    return this.#stuck.has(requestKeyOf(waiter));
  }

  /** Follows the blockers of a request. From a stuck request it follows only stuck ones, and so finds their cycle. */
  pathFrom(start: Place): Path {
    const isStuck = this.isStuck(start.waiter);
    const steps: ChainStep[] = [];
    const seen = new Set<string>();
    for (let place = start; steps.length < stepsMax;) {
      seen.add(requestKeyOf(place.waiter));
      const parts = this.#partsOf(place);
      const obstacle = isStuck ? this.#stuckObstacle(parts) : this.#obstacle(parts);
      if (obstacle === undefined) break;
      const { step, holder, next } = obstacle;
      steps.push(step);
      if (next !== undefined && !seen.has(requestKeyOf(next.waiter))) {
        place = next;
        continue;
      }
      if (!seen.isDisjointFrom(this.#undecided)) break;
      return next === undefined ? { steps, end: 'blocker', holder } : { steps, end: isStuck ? 'deadlock' : 'cycle' };
    }
    return { steps, end: isStuck ? 'deadlock' : 'cut' };
  }

  /** All places of a request, this one first. */
  #partsOf(place: Place): readonly Place[] {
    const all = this.#requests.get(requestKeyOf(place.waiter)) ?? [];
    return [place, ...all.filter(({ lock }) => lock.name !== place.lock.name)];
  }

  /** A lock that is really held comes first, then a delay, and then the queues. */
  #obstacle(parts: readonly Place[]): Obstacle | undefined {
    for (const place of parts) {
      const holders = excludingAmong(place.lock.holders, place.lock)(place.waiter);
      const free = holders.filter((holder) => !this.#isStuckHolder(holder));
      const holder = free.find((each) => this.#waitsOf(each).length > 0) ?? free[0];
      if (holder !== undefined) return { step: heldStep(place, holder), holder, next: this.#waitsOf(holder)[0] };
    }
    const delayed = parts.find(({ lock }) => lock.lockDelay !== null);
    if (delayed !== undefined) return { step: stepAt(delayed, { kind: 'delay' }) };
    const absent = parts.find(({ waiter }) => waiter.disconnected !== undefined);
    const ahead = queueObstacle(parts, () => true);
    return ahead ?? (absent && { step: stepAt(absent, { kind: 'disconnected' }) }) ?? unlistedObstacle(parts);
  }

  #stuckObstacle(parts: readonly Place[]): Obstacle | undefined {
    for (const place of parts) {
      const [holder] = this.#stuckExcluding(place.lock)(place.waiter);
      const next = holder && this.#waitsOf(holder).find(({ waiter }) => this.isStuck(waiter));
      if (holder !== undefined) return { step: heldStep(place, holder), next };
    }
    return queueObstacle(parts, (ahead) => this.isStuck(ahead));
  }

  /** Takes all requests for stuck, and drops in rounds those that no stuck one keeps from being granted. */
  #findStuck(): void {
    // In this order, one round usually gets through a whole queue.
    let left = [...this.#requests]
      .map(([key, parts]) => ({ key, parts, position: Math.max(...parts.map(({ waiter }) => waiter.position)) }))
      .map((request) => ({ ...request, owner: request.parts[0]?.waiter.owner ?? null }))
      .sort((a, b) => a.position - b.position);
    this.#stuck = new Set(this.#requests.keys());
    const holders = this.#locks.reduce((sum, lock) => sum + lock.holders.length, 0);
    for (let looks = 0; looks < looksMax;) {
      looks += left.reduce((sum, { parts }) => sum + parts.length, holders);
      this.#stuckOwners = new Set(left.map(({ owner }) => owner));
      const excluding = new Map(this.#locks.map((lock) => [lock, this.#stuckExcluding(lock)]));
      const isBlocked = ({ lock, waiter, previous }: Entry): boolean =>
        (previous !== undefined && this.#stuck.has(previous)) || (excluding.get(lock)?.(waiter).length ?? 0) > 0;
      for (const { key, parts } of left) if (!parts.some(isBlocked)) this.#stuck.delete(key);
      if (this.#stuck.size === left.length) return;
      left = left.filter(({ key }) => this.#stuck.has(key));
    }
    this.#undecided = this.#stuck;
    this.#stuck = new Set();
    this.#stuckOwners = new Set();
  }

  #stuckExcluding(lock: LockInspection): Excluding {
    return excludingAmong(
      lock.holders.filter((holder) => this.#isStuckHolder(holder)),
      lock,
    );
  }

  #isStuckHolder(holder: HolderView): boolean {
    const owner = taskOf(holder);
    return owner !== null && this.#stuckOwners.has(owner);
  }

  #hasWaitingHolder({ holders }: LockInspection): boolean {
    return holders.some((holder) => this.#waitsOf(holder).length > 0);
  }

  #waitsOf(holder: HolderView): readonly Place[] {
    const owner = taskOf(holder);
    return (owner === null ? undefined : this.#owners.get(owner)) ?? [];
  }
}

/** Of the places of one request, that in which it has to wait: a lock that is really held, or else a delay or a queue. */
export const blockedAmong = (parts: readonly Place[]): Place | undefined =>
  parts.find(({ lock, waiter }) => excludingAmong(lock.holders, lock)(waiter).length > 0) ??
  parts.find(({ lock }) => lock.lockDelay !== null) ??
  parts.find((place) => queueObstacle([place], () => true) !== undefined) ??
  parts.find(({ lock }) => lock.holders.length >= listedMax);

/** The owner whose waits delay this hold. A lease, or a sticky hold without a session, belongs to no running task. */
export const taskOf = ({ session, owner }: HolderView): string | null => (session === 0 ? null : owner);

const byAge = ({ lock, waiter }: Place, other: Place): number =>
  waiter.since - other.waiter.since ||
  waiter.session - other.waiter.session ||
  waiter.sequence - other.waiter.sequence ||
  (lock.name < other.lock.name ? -1 : 1);

/** Returns the holders because of which a request cannot be granted. */
type Excluding = (waiter: WaiterView) => readonly HolderView[];

/** Judges as if these were all holders of the lock. */
function excludingAmong(holders: readonly HolderView[], lock: LockInspection): Excluding {
  const writers = holders.filter(({ mode }) => mode === 'W');
  const beyondReaders = holders.filter(({ mode }) => mode !== 'R');
  const freePermits = holders.reduce((free, { permits }) => free - permits, lock.limit ?? 0);
  return (waiter) => {
    switch (waiter.mode) {
      case 'R':
        return writers;
      case 'U':
        return beyondReaders;
      case 'S':
        return waiter.permits > freePermits ? holders : [];
      case 'W':
        return waiter.position === 1 ? holders.filter((holder) => !isUpgradeOf(holder, waiter, lock)) : holders;
      case 'X':
        return holders;
      default:
        return waiter.mode satisfies never;
    }
  };
}

/**
 * A queue does not mark upgrades. Without an owner, the first writer may as well be another task of the holder's process. It
 * certainly is if nothing else stands in its way, and otherwise the other obstacles are true of both.
 */
function isUpgradeOf(holder: HolderView, waiter: WaiterView, { holders, lockDelay }: LockInspection): boolean {
  const isOwn = holder.mode === 'U' && holder.session === waiter.session && holder.owner === waiter.owner;
  return isOwn && (waiter.owner !== null || holders.length > 1 || lockDelay !== null);
}

const isInTurn = ({ disconnected }: WaiterView): boolean => disconnected !== 'passed-over';

function entriesOf(lock: LockInspection): readonly Entry[] {
  let previous: string | undefined;
  return lock.queue.map((waiter) => {
    const entry = { lock, waiter, key: requestKeyOf(waiter), previous };
    if (isInTurn(waiter)) previous = entry.key;
    return entry;
  });
}

/** The first wanted request that is ahead in one of the queues. */
function queueObstacle(parts: readonly Place[], isWanted: (ahead: WaiterView) => boolean): Obstacle | undefined {
  for (const place of parts) {
    const { lock, waiter } = place;
    const ahead = lock.queue.slice(0, waiter.position - 1).find((other) => isInTurn(other) && isWanted(other));
    if (ahead === undefined) continue;
    return { step: stepAt(place, { kind: 'queue', ahead: chainPartyOf(ahead) }), next: { lock, waiter: ahead } };
  }
  return undefined;
}

/** If nothing else is in the way, then the holders are that a read has left out. The chain ends there. */
function unlistedObstacle(parts: readonly Place[]): Obstacle | undefined {
  const place = parts.find(({ lock, waiter }) => lock.holders.length >= listedMax && waiter.mode !== 'R');
  const holder = place?.lock.holders[0];
  return place && holder && { step: heldStep(place, holder) };
}

function heldStep(place: Place, holder: HolderView): ChainStep {
  const { holders } = place.lock;
  const listed = excludingAmong(holders, place.lock)(place.waiter).length;
  // An upgradeable read has one holder in its way, however many read beside it.
  const holding = holders.length >= listedMax && listed !== 1 ? listedMax : listed;
  return stepAt(place, { kind: 'holder', holder: chainPartyOf(holder), holding });
}

const stepAt = ({ lock, waiter }: Place, blocker: ChainStep['blocker']): ChainStep => ({
  waiter: chainPartyOf(waiter),
  lock: lock.name,
  blocker,
});
