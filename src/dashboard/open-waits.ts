import { type LockInspection, positionOfView } from '../api/queries/index.ts';
import { type ClusterEvent, continuationOf, type ReadPosition } from '../gateway/index.ts';

/** A lock for which at least one request waits, and the time of the oldest request. */
export interface BusyLock {
  readonly name: string;
  readonly since: number;
}

/** One waiting request, as a queue shows it. */
interface QueuedRequest {
  readonly session: number;
  readonly sequence: number;
  readonly since: number;
}

interface Wait {
  readonly session: number;
  readonly since: number;
}

interface Queue {
  /** The log entry up to which the queue was read from the lock table. Older events of this lock are in it. */
  readonly index: number;
  /** By request, in order of arrival. */
  readonly waits: Map<string, Wait>;
}

/** The most requests that are remembered. */
const waitsMax = 20_000;

/**
 * Knows the waiting requests from the events of the cluster, so that the longest waits are found without a walk through
 * the lock table. It may be slightly wrong: read a lock before you show it, and call `correct`.
 */
export class OpenWaits {
  readonly #locks = new Map<string, Queue>();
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

  /** The sessions that wait for any lock. */
  get sessions(): ReadonlySet<number> {
    const sessions = new Set<number>();
    for (const { waits } of this.#locks.values()) for (const { session } of waits.values()) sessions.add(session);
    return sessions;
  }

  take(event: ClusterEvent): void {
    this.#continueAt({ clusterId: event.clusterId, appliedIndex: event.index });
    if ('name' in event && event.index <= (this.#locks.get(event.name)?.index ?? 0)) return;
    switch (event.kind) {
      case 'queued':
        return this.#add(event.name, { ...event, since: event.time });
      case 'cancelled':
        return this.#remove(event.name, keyOf(event));
      case 'granted':
        return this.#granted(event);
      case 'converted':
        // Only an upgrade can have waited.
        if (event.mode === 'W') this.#granted(event);
        return;
      case 'lost':
        if (event.by !== undefined) this.#taken = { index: event.index, name: event.name, by: event.by.session };
        return;
      default:
        return;
    }
  }

  /** Replaces what is known of a lock by its queue, as a query has returned it. */
  correct(lock: LockInspection): void {
    const { name, queue, appliedIndex } = lock;
    this.#continueAt(positionOfView(lock));
    this.#count -= this.#locks.get(name)?.waits.size ?? 0;
    this.#locks.delete(name);
    for (const waiter of [...queue].sort((a, b) => a.since - b.since)) this.#add(name, waiter, appliedIndex);
  }

  /** The locks with the oldest waiting requests, the oldest first. Names decide a tie, so that `correct` keeps the order. */
  oldest(count: number): readonly BusyLock[] {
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
    return found;
  }

  /** The locks that a session waits for, at most `count`. */
  locksOf(session: number, count: number): readonly string[] {
    const names: string[] = [];
    for (const [name, { waits }] of this.#locks) {
      if (names.length === count) break;
      for (const wait of waits.values()) {
        if (wait.session !== session) continue;
        names.push(name);
        break;
      }
    }
    return names;
  }

  /** The locks that one request waits for, at most `count`. */
  namesOf(request: Pick<QueuedRequest, 'session' | 'sequence'>, count: number): readonly string[] {
    const key = keyOf(request);
    const names: string[] = [];
    for (const [name, { waits }] of this.#locks) {
      if (names.length === count) break;
      if (waits.has(key)) names.push(name);
    }
    return names;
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
      this.#taken = undefined;
    }
    if (position.clusterId !== undefined) this.#position = position;
  }

  #add(name: string, { session, sequence, since }: QueuedRequest, index = 0): void {
    const key = keyOf({ session, sequence });
    const queue = this.#locks.get(name) ?? { index, waits: new Map<string, Wait>() };
    if (queue.waits.has(key)) return;
    if (this.#count >= waitsMax) {
      this.#isPartial = true;
      return;
    }
    queue.waits.set(key, { session, since });
    this.#locks.set(name, queue);
    this.#count += 1;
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

  #remove(name: string, key: string): void {
    const waits = this.#locks.get(name)?.waits;
    if (waits?.delete(key) !== true) return;
    this.#count -= 1;
    if (waits.size === 0) this.#locks.delete(name);
    if (this.#count === 0) this.#isPartial = false;
  }
}

const keyOf = ({ session, sequence }: { readonly session: number; readonly sequence: number }): string =>
  `${session}/${sequence}`;
