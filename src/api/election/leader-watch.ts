import type { LockView } from '../../commands/index.ts';
import { KindMismatchError, LockError } from '../../errors.ts';
import {
  type ClusterEvent,
  type Continuation,
  continuationOf,
  type EventPosition,
  type EventsAnswer,
  type Query,
  type ReadPosition,
  wholeEntry,
} from '../../gateway/index.ts';
import type { Clock, Timer } from '../../platform/index.ts';
import { decodeEvents, decodeLock } from '../queries/index.ts';

/** The state of a leadership at one log index. Without a leader, all fields except `index` are null. */
export type ElectionView = LedView | VacantView;

/** The state while there is a leader. */
export interface LedView {
  /** Node id of the leader, or the label of a remote client. */
  readonly leader: string;
  /** The node that the leader is embedded in; null for a remote client. */
  readonly node: string | null;
  /** The value that the leader last proclaimed, or the one it campaigned with. */
  readonly value: string;
  /** Fencing token of this leadership; higher than that of every earlier one. */
  readonly token: number;
  /** Time of the election in ms since 1970. It comes from the wall clock of the Raft leader and is informational. */
  readonly since: number;
  /** Log index at which this state holds. It never falls from one view of an iterator to the next. */
  readonly index: number;
}

/** The state while there is no leader. */
export interface VacantView {
  readonly leader: null;
  readonly node: null;
  readonly value: null;
  readonly token: null;
  readonly since: null;
  /** As in `LedView`. */
  readonly index: number;
}

interface Answered extends ReadPosition {
  readonly ok: true;
  readonly value: unknown;
}

/** The result of a query. */
export type QueryResult = Answered | { readonly ok: false; readonly error: unknown };

/** Sends a query to the cluster. Calls `done` once, always asynchronously. `signal` withdraws the query. */
export type QueryCluster = (query: Query, done: (reply: QueryResult) => void, signal?: AbortSignal) => void;

/** The result of one step of a `LeaderWatch`. */
export type WatchResult =
  { readonly ok: true; readonly view: ElectionView } | { readonly ok: false; readonly error: unknown };

/** Delay before a query is repeated after a retryable failure. */
const againMs = 250;

/**
 * Watches one election: reports the current state, then each later change.
 *
 * Events only trigger a new query. Every reported state is the answer to a linearizable query that was sent after the
 * previous answer, so the state never goes backwards. States between two queries are skipped. If events are no longer
 * stored, the watch simply queries the state again.
 *
 * A cluster that replaces a lost one has a log of its own. There the watch queries the state again, and goes on at the
 * position of that log.
 */
export class LeaderWatch {
  readonly #name: string;
  readonly #ask: QueryCluster;
  readonly #clock: Clock;
  readonly #closed = new AbortController();
  #seen: ElectionView | undefined;
  #after: EventPosition = { index: 0, place: wholeEntry };
  #done: ((result: WatchResult) => void) | undefined;
  #timer: Timer | undefined;
  #shouldRetry = true;

  constructor(name: string, ask: QueryCluster, clock: Clock) {
    this.#name = name;
    this.#ask = ask;
    this.#clock = clock;
  }

  /** Reports the current state. Does not retry if no node can answer. */
  once(done: (result: WatchResult) => void): void {
    this.#shouldRetry = false;
    this.next(done);
  }

  /**
   * Reports the first state, or the next one that differs from the last. Only one call can be pending. `done` is called
   * once, or never if the watch is closed first.
   */
  next(done: (result: WatchResult) => void): void {
    this.#done = done;
    if (this.#seen === undefined) this.#readState();
    else this.#listen();
  }

  close(): void {
    this.#done = undefined;
    this.#timer?.cancel();
    this.#closed.abort();
  }

  #readState(): void {
    const query = { kind: 'inspect', name: this.#name, consistency: 'linearizable' } as const;
    const read = ({ value, appliedIndex }: Answered): ElectionView =>
      viewOf(this.#name, decodeLock(value), appliedIndex);
    this.#sendQuery(query, read, (view, position) => {
      const before = this.#seen;
      if (this.#continuationAt(position) === 'earlier') return this.#later(() => this.#readState());
      this.#after = { index: view.index, place: wholeEntry, clusterId: position.clusterId };
      this.#seen = { ...view, index: Math.max(view.index, before?.index ?? 0) };
      if (before !== undefined && isSame(before, view)) return this.#listen();
      this.#settle({ ok: true, view: this.#seen });
    });
  }

  /** Waits for an event that may have changed the state. */
  #listen(followsPage = false): void {
    const query = { kind: 'events', prefix: this.#name, after: this.#after, followsPage } as const;
    const read = ({ value, clusterId }: Answered): EventsAnswer => decodeEvents(value, clusterId);
    this.#sendQuery(query, read, (answer, position) => {
      if ('firstIndex' in answer || answer.events.some((event) => this.#concerns(event))) return this.#readState();
      // Neither a node that lags behind nor another cluster knows what has happened after this position.
      const continuation = this.#continuationAt(position);
      if (continuation === 'earlier' || continuation === 'other-cluster') return this.#readState();
      this.#after = answer.next;
      this.#listen(true);
    });
  }

  #continuationAt(position: ReadPosition): Continuation {
    return continuationOf({ clusterId: this.#after.clusterId, appliedIndex: this.#after.index }, position);
  }

  /** The query selects events by prefix, so those of longer names arrive as well. */
  #concerns(event: ClusterEvent): boolean {
    return 'token' in event && event.name === this.#name;
  }

  #sendQuery<T>(
    query: Query,
    read: (answered: Answered) => T,
    onAnswer: (answer: T, position: ReadPosition) => void,
  ): void {
    if (this.#done === undefined) return;
    const onReply = (reply: QueryResult): void => {
      if (this.#done === undefined) return;
      if (!reply.ok) return this.#failed(reply.error, () => this.#sendQuery(query, read, onAnswer));
      let answer: T;
      try {
        answer = read(reply);
      } catch (error) {
        return this.#settle({ ok: false, error });
      }
      onAnswer(answer, reply);
    };
    this.#ask(query, onReply, this.#closed.signal);
  }

  #failed(error: unknown, again: () => void): void {
    if (this.#shouldRetry && error instanceof LockError && error.retryable) this.#later(again);
    else this.#settle({ ok: false, error });
  }

  #later(again: () => void): void {
    this.#timer = this.#clock.after(againMs, again);
  }

  #settle(result: WatchResult): void {
    const done = this.#done;
    this.#done = undefined;
    done?.(result);
  }
}

/** Throws a `KindMismatchError` if the name is in use as another kind of lock. */
export function viewOf(name: string, lock: LockView | undefined, index: number): ElectionView {
  if (lock !== undefined && lock.kind !== 'exclusive') {
    const text = `${JSON.stringify(name)} is in use as a ${lock.kind} lock, so it cannot be an election`;
    throw new KindMismatchError(text, { wanted: 'exclusive', actual: lock.kind });
  }
  const holder = lock?.holders[0];
  if (holder === undefined) return { leader: null, node: null, value: null, token: null, since: null, index };
  const { label: leader, node, metadata, token, since } = holder;
  return { leader, node, value: metadata ?? '', token, since, index };
}

const isSame = (one: ElectionView, other: ElectionView): boolean =>
  one.token === other.token && one.value === other.value;
