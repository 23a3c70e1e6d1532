import type { LockInspection } from '../api/queries/index.ts';
import type { LockReads } from './lock-reads.ts';
import { requestKeyOf, type WaiterView } from './parties.ts';
import { type Place, taskOf } from './wait-graph.ts';
import type { WaitIndex } from './wait-index.ts';

/** The most locks that the chains of one answer lead through. A deadlock among them can have each read twice. */
const locksMax = 40;

/** The most steps of one answer from a request or an owner to a lock for which it waits. */
const stepsMax = 10_000;

interface ChainReachDeps {
  readonly reads: LockReads;
  readonly index: () => WaitIndex;
  /** Resolves to whether the index knows the owners of all waits. */
  readonly readOwners: () => Promise<boolean>;
}

/** A lock that a chain may lead through. */
interface Visit {
  readonly lock: LockInspection;
  /** The last position in its queue of each request and each owner; see `keyOfOwner`. */
  readonly positions: Map<string, number>;
  /** The locks on which its holders and requests depend. */
  readonly leadsTo: Set<string>;
  /** How many requests of its queue matter. */
  wanted: number;
  /** How many of them were followed. */
  followed: number;
  /** Whether something that they or the holders wait for was left out. */
  isCut: boolean;
}

/** A request or an owner in the queue of a lock. */
interface Step {
  readonly name: string;
  readonly key: string;
}

/**
 * Reads the locks that some requests wait for, directly or through others. It follows each request and each owner once, for
 * all chains together. Use it for one answer.
 */
export class ChainReach {
  readonly #deps: ChainReachDeps;
  readonly #names = new Set<string>();
  readonly #visits = new Map<string, Visit>();
  /** By request or owner: the lock from which it was followed. */
  readonly #followedAt = new Map<string, string>();
  #next: Step[] = [];
  #stepsLeft = stepsMax;

  constructor(deps: ChainReachDeps) {
    this.#deps = deps;
  }

  /**
   * Returns the locks, each with the front of its queue that matters. All queues advance side by side, so a limit cuts the far
   * ends of the chains, and a long queue does not use up the steps of short ones.
   */
  async from(starts: readonly Place[]): Promise<readonly LockInspection[]> {
    this.#next = starts.map(({ lock, waiter }) => ({ name: lock.name, key: requestKeyOf(waiter) }));
    for (const { name } of this.#next) this.#names.add(name);
    for (let isOpen = true; isOpen;) {
      await this.#takeSteps();
      const open = [...this.#visits.values()].filter(({ followed, wanted }) => followed < wanted);
      for (const visit of open) this.#followRequest(visit, visit.lock.queue[visit.followed++]);
      isOpen = open.length > 0 || this.#next.length > 0;
    }
    return [...this.#visits.values()].map(({ lock, wanted }) => ({ ...lock, queue: lock.queue.slice(0, wanted) }));
  }

  /** Whether nothing was left out that the requests for this lock may wait for. */
  isWhole(name: string): boolean {
    const reached = new Set([name]);
    for (const each of reached) {
      const visit = this.#visits.get(each);
      if (visit === undefined || visit.isCut) return false;
      for (const other of visit.leadsTo) reached.add(other);
    }
    return true;
  }

  async #takeSteps(): Promise<void> {
    const steps = this.#next;
    this.#next = [];
    const unread = [...this.#names].filter((name) => !this.#visits.has(name));
    const visits = unread.map(async (name) => [name, visitOf(await this.#deps.reads.of(name))] as const);
    for (const [name, visit] of await Promise.all(visits)) this.#visits.set(name, visit);
    for (const { name, key } of steps) {
      const visit = this.#visits.get(name);
      const position = visit?.positions.get(key);
      if (visit === undefined || position === undefined) continue;
      if (visit.wanted === 0) await this.#followHolders(visit);
      visit.wanted = Math.max(visit.wanted, position);
      this.#followRequest(visit, visit.lock.queue[position - 1]);
    }
  }

  async #followHolders(visit: Visit): Promise<void> {
    const owners = visit.lock.holders.flatMap((holder) => taskOf(holder) ?? []);
    if (owners.length > 0 && !(await this.#deps.readOwners())) visit.isCut = true;
    for (const owner of owners) this.#follow(visit, keyOfOwner(owner), (index) => index.locksOfOwner(owner));
  }

  #followRequest(visit: Visit, waiter: WaiterView | undefined): void {
    if (waiter === undefined) return;
    const key = requestKeyOf(waiter);
    this.#follow(visit, key, (index) => index.locksOfRequest(key).filter((name) => name !== visit.lock.name));
  }

  #follow(visit: Visit, key: string, locksIn: (index: WaitIndex) => readonly string[]): void {
    const followedAt = this.#followedAt.get(key);
    if (followedAt !== undefined) return void visit.leadsTo.add(followedAt);
    const names = locksIn(this.#deps.index());
    if (names.length > 0) this.#followedAt.set(key, visit.lock.name);
    for (const name of names) {
      if (this.#stepsLeft === 0 || (this.#names.size >= locksMax && !this.#names.has(name))) {
        visit.isCut = true;
        continue;
      }
      this.#stepsLeft -= 1;
      this.#names.add(name);
      visit.leadsTo.add(name);
      this.#next.push({ name, key });
    }
  }
}

/** Differs from the key of every request. */
const keyOfOwner = (owner: string): string => `owner ${owner}`;

function visitOf(lock: LockInspection): Visit {
  const positions = new Map<string, number>();
  for (const waiter of lock.queue) {
    const { owner, position } = waiter;
    positions.set(requestKeyOf(waiter), position);
    if (owner !== null) positions.set(keyOfOwner(owner), position);
  }
  return { lock, positions, leadsTo: new Set(), wanted: 0, followed: 0, isCut: false };
}
