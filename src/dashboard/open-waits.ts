import { type LockInspection, positionOfView } from '../api/queries/index.ts';
import { type ClusterEvent, continuationOf, type ReadPosition } from '../gateway/index.ts';
import { processOf, requestKeyOf } from './parties.ts';
import { type KnownWait, WaitIndex } from './wait-index.ts';

/** A lock for which at least one request waits, and the time of the oldest request. */
export interface BusyLock {
  readonly name: string;
  readonly since: number;
}

interface Queue {
  /** The log entry up to which the queue was read from the lock table. Older events of this lock are in it. */
  index: number;
  /** The log entry of the last request that an event has added. */
  addedIndex: number;
  /** Whether it was longer than a read shows. */
  readonly isShortened: boolean;
  /** By request, in order of arrival. */
  readonly waits: Map<string, KnownWait>;
}

/** The most requests that are remembered. */
const waitsMax = 20_000;

/** The most locks that are remembered as doubted. */
const doubtedMax = 100;

/**
 * Knows the waiting requests from the events of the cluster, so that the longest waits are found without a walk through
 * the lock table. It may be slightly wrong: read a lock before you show it, and call `correct`.
 */
export class OpenWaits {
  readonly #locks = new Map<string, Queue>();
  /** Locks whose queues may lack a request here, until they are read. */
  readonly #doubted = new Set<string>();
  /** These two are derived from the queues, and dropped when they change. */
  #index: WaitIndex | undefined;
  #oldest: { readonly count: number; readonly found: readonly BusyLock[] } | undefined;
  #count = 0;
  #isPartial = false;
  #position: ReadPosition = { appliedIndex: 0 };
  /** The last hold that was taken away: who steals a lock is granted it ahead of the queue. */
  #taken: { readonly index: number; readonly name: string; readonly by: number } | undefined;

  /** Whether more requests wait than are remembered. */
  get isPartial(): boolean {
    return this.#isPartial;
  }

  /** The locks for which requests wait, in no order. */
  get names(): readonly string[] {
    return [...this.#locks.keys()];
  }

  /** The locks whose queues may lack a request here, until they are read. At most 100. */
  get doubted(): readonly string[] {
    return [...this.#doubted];
  }

  /** The number of locks for which requests wait. */
  get size(): number {
    return this.#locks.size;
  }

  /** The waits of this moment. It is made anew only after a change. */
  get index(): WaitIndex {
    if (this.#index !== undefined) return this.#index;
    const all: KnownWait[] = [];
    let hasHiddenOwners = false;
    for (const { waits, isShortened } of this.#locks.values()) {
      for (const wait of waits.values()) all.push(wait);
      hasHiddenOwners ||= isShortened;
    }
    this.#index = new WaitIndex(all, { doubted: this.doubted, hasHiddenOwners });
    return this.#index;
  }

  take(event: ClusterEvent): void {
    this.#continueAt({ clusterId: event.clusterId, appliedIndex: event.index });
    if ('name' in event && event.index <= (this.#locks.get(event.name)?.index ?? 0)) return;
    switch (event.kind) {
      case 'queued':
        return this.#queued(event);
      case 'cancelled':
        return this.#remove(event.name, requestKeyOf(event));
      case 'granted':
        return this.#granted(event);
      case 'converted':
        if (event.mode === 'W') this.#upgraded(event);
        return;
      case 'lost':
        if (event.by !== undefined) this.#taken = { index: event.index, name: event.name, by: event.by.session };
        return;
      default:
        return;
    }
  }

  /** Replaces what is known of a lock by its queue, as a query has returned it, unless an event has told of a later request. */
  correct(lock: LockInspection): void {
    const { name, queue, waiting, appliedIndex: index } = lock;
    this.#continueAt(positionOfView(lock));
    const former = this.#locks.get(name);
    if (former !== undefined && isKnown(former, lock) && !this.#doubted.has(name)) {
      former.index = Math.max(former.index, index);
      return;
    }
    if (former !== undefined || this.#doubted.has(name)) this.#changed();
    const read = queue.map((waiter): KnownWait => {
      const { session, owner, since } = waiter;
      return { name, request: requestKeyOf(waiter), session, process: processOf(waiter), owner, since };
    });
    if (former !== undefined && former.addedIndex > index) {
      for (const wait of read) if (former.waits.has(wait.request)) former.waits.set(wait.request, wait);
      return;
    }
    this.#count -= former?.waits.size ?? 0;
    this.#locks.delete(name);
    this.#doubted.delete(name);
    const fresh: Queue = { index, addedIndex: 0, isShortened: waiting > queue.length, waits: new Map() };
    for (const wait of read.sort((a, b) => a.since - b.since)) this.#add(fresh, wait);
  }

  /** The locks with the oldest waiting requests, the oldest first. Names decide a tie, so that `correct` keeps the order. */
  oldest(count: number): readonly BusyLock[] {
    if (this.#oldest?.count === count) return this.#oldest.found;
    const found: BusyLock[] = [];
    for (const [name, { waits }] of this.#locks) {
      const [first] = waits.values();
      if (first === undefined) continue;
      const { since } = first;
      const isBefore = (other: BusyLock): boolean => (since === other.since ? name < other.name : since < other.since);
      const last = found.at(-1);
      if (found.length === count && last !== undefined && !isBefore(last)) continue;
      const at = found.findIndex(isBefore);
      found.splice(at < 0 ? found.length : at, 0, { name, since });
      if (found.length > count) found.pop();
    }
    this.#oldest = { count, found };
    return found;
  }

  /** Forgets the requests that began to wait after `time`. */
  forgetAfter(time: number): void {
    for (const [name, { waits }] of this.#locks) {
      for (const [key, { since }] of waits) if (since > time) this.#remove(name, key);
    }
  }

  /** The waits of a lost cluster have ended with it, and their indexes would hide the events of the new one. */
  #continueAt(position: ReadPosition): void {
    if (continuationOf(this.#position, position) === 'other-cluster') {
      this.#locks.clear();
      this.#count = 0;
      this.#changed();
      this.#taken = undefined;
    }
    if (position.clusterId !== undefined) this.#position = position;
  }

  #queued(event: Extract<ClusterEvent, { readonly sequence: number }>): void {
    const { name, session, index, time: since } = event;
    const queue = this.#locks.get(name) ?? { index: 0, addedIndex: 0, isShortened: false, waits: new Map() };
    queue.addedIndex = index;
    this.#add(queue, { name, request: requestKeyOf(event), session, process: session, owner: undefined, since });
  }

  /** An upgrade goes ahead of the queue, and may not have waited at all. So it can be taken for another request of its session. */
  #upgraded(event: Extract<ClusterEvent, { readonly kind: 'converted' }>): void {
    const count = this.#count;
    this.#granted(event);
    if (this.#count < count && this.#doubted.size < doubtedMax) this.#doubted.add(event.name);
  }

  #add(queue: Queue, wait: KnownWait): void {
    if (queue.waits.has(wait.request)) return;
    if (this.#count >= waitsMax) {
      this.#isPartial = true;
      return;
    }
    queue.waits.set(wait.request, wait);
    this.#locks.set(wait.name, queue);
    this.#count += 1;
    this.#changed();
  }

  /** A grant does not name its request. The session's oldest one for this lock is granted first. */
  #granted({
    index,
    name,
    session,
  }: {
    readonly index: number;
    readonly name: string;
    readonly session: number;
  }): void {
    const taken = this.#taken;
    if (taken !== undefined && taken.index === index && taken.name === name && taken.by === session) return;
    for (const [key, wait] of this.#locks.get(name)?.waits ?? []) {
      if (wait.session === session) return this.#remove(name, key);
    }
  }

  #changed(): void {
    this.#index = undefined;
    this.#oldest = undefined;
  }

  #remove(name: string, key: string): void {
    const waits = this.#locks.get(name)?.waits;
    if (waits?.delete(key) !== true) return;
    this.#count -= 1;
    this.#changed();
    if (waits.size === 0) this.#locks.delete(name);
    if (this.#count === 0) this.#isPartial = false;
  }
}

/** Whether a read tells nothing new. */
const isKnown = ({ waits, isShortened }: Queue, { queue, waiting }: LockInspection): boolean =>
  waits.size === waiting &&
  !isShortened &&
  queue.every((waiter) => waits.get(requestKeyOf(waiter))?.owner !== undefined);
