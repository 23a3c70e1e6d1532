import { ChurnMap } from '../../commands/index.ts';
import type { Clock } from '../../platform/index.ts';
import { BurstWindow } from './burst-window.ts';
import { CommitPace } from './commit-pace.ts';

export interface RequestLanesDeps<T> {
  readonly clock: Clock;
  /** The fixed bound: with this many requests in progress, a lane begins to have a backlog. */
  readonly inProgressMax: number;
  /** The fixed bound of a lane while nobody else uses the cluster. */
  readonly aloneInProgressMax: number;
  /** See `BurstWindow`. */
  readonly burstSlowdownMax: number;
  /** Whether a copy of the request may be ahead of it, so that its answer can come sooner than the log allows. */
  readonly mayBeRepeated: (request: T) => boolean;
  /** As how many requests this one counts. */
  readonly weightOf: (request: T) => number;
  /** It is the turn of this request. */
  readonly send: (request: T) => void;
  /** Asks for a call of `advance`. */
  readonly wake: () => void;
}

/** The requests of one sender. */
export interface Lane<T> {
  /** Sends the request at once if the lane has room, and otherwise after all earlier ones. */
  add(request: T): void;
  /** The request has been answered, or is not wanted any more. Has no effect on one that is not in the lane. */
  remove(request: T): void;
  isWaiting(request: T): boolean;
  isInProgress(request: T): boolean;
}

interface LaneState<T> {
  /** In order, with the times at which they were added. */
  readonly waiting: ChurnMap<T, number>;
  /** With their weights. */
  readonly inProgress: ChurnMap<T, number>;
  inProgressWeight: number;
}

/** The request whose time is being measured. It was the last one of its turn. */
interface Probe<T> {
  readonly request: T;
  readonly sentAt: number;
  /** The lanes that had a backlog then, and what they had in progress. */
  readonly bursts: readonly Lane<T>[];
  readonly burstWeight: number;
  /** The answers since then to all senders but the first of those, also at other nodes. */
  othersAnswers: number;
}

/** After this many milliseconds in its lane, a request is sent although there is no room. */
const waitMsMax = 3_000;

/** A sender counts as using the cluster for this many milliseconds after its last answer. */
const activeMs = 1_000;

/** Many lanes with a backlog each get at least this part of the fixed bound. */
const sharesMax = 16;

/** While commits are slow, the lanes with a backlog share this many times the higher fixed bound. */
const slowCommitsFactor = 4;

/**
 * Keeps a burst of one sender from delaying the others.
 *
 * The log is first in, first out, so a request waits for all that were sent before it. Therefore each sender, which is a
 * connection or the node's own process, has a lane. A lane has only a bounded number of requests *in progress*: sent, and
 * without a first answer of the table. The rest wait here in order, and answers let the next ones go. If A submits 9,000
 * requests and B then submits one, B's request is behind only those in progress, and not behind 9,000. As each node does that,
 * it does not matter where A and B are connected.
 *
 * The bound follows from the delay that the requests cause: see `BurstWindow`. A fixed bound applies where it is higher, which
 * is at the start of a burst, and on a network so fast that the window would make batches too small to be efficient.
 *
 * - Lanes with a backlog get equal shares, so they advance in turn. One share of the fixed bound is left for everybody else.
 * - A request that waits for a lock has had its first answer, and does not count. Heartbeats and queries use no lane.
 * - A lane does not depend on answers. After three seconds, a request is sent in any case, and does not count. So a slow cluster
 *   does not multiply the time of a burst, and a release gets past acquires that a leader with a full disk refuses.
 * - Larger batches are cheaper, so the fixed bound is higher while nobody else uses the cluster, and while commits are slow.
 *
 * Nothing is refused here. The limits on open requests bound the memory.
 */
export class RequestLanes<T> {
  readonly #deps: RequestLanesDeps<T>;
  readonly #lanes = new WeakMap<object, Lane<T>>();
  /** The lanes in which requests wait. */
  readonly #backlogged = new Map<LaneState<T>, Lane<T>>();
  /** The lane that got the table's last answer. */
  #served: Lane<T> | undefined;
  #servedAt = Number.NEGATIVE_INFINITY;
  /** When the table last answered a sender other than `#served`. */
  #otherServedAt = Number.NEGATIVE_INFINITY;
  readonly #window: BurstWindow;
  readonly #pace = new CommitPace();
  /** The last request that was sent since `advance`. */
  #lastSent: T | undefined;
  #probe: Probe<T> | undefined;
  #sentByWindow = 0;

  constructor(deps: RequestLanesDeps<T>) {
    this.#deps = deps;
    this.#window = new BurstWindow(deps.clock, deps.burstSlowdownMax);
  }

  /** How many requests wait in all lanes. */
  get backlog(): number {
    return [...this.#backlogged.keys()].reduce((sum, { waiting }) => sum + waiting.size, 0);
  }

  /** How many requests the window has let pass beyond the fixed bound. */
  get sentByWindow(): number {
    return this.#sentByWindow;
  }

  /** Whether the table has answered anybody in the last second. */
  get isClusterInUse(): boolean {
    return this.#deps.clock.now() - this.#servedAt < activeMs;
  }

  of(sender: object): Lane<T> {
    const known = this.#lanes.get(sender);
    if (known !== undefined) return known;
    const lane = this.#newLane();
    this.#lanes.set(sender, lane);
    return lane;
  }

  /** Call it for each answer of the table, before `remove`. Both are undefined if the request came through another node. */
  served(lane: Lane<T> | undefined, request: T | undefined): void {
    if (lane !== this.#served) this.#otherServedAt = this.#servedAt;
    this.#served = lane;
    this.#servedAt = this.#deps.clock.now();
    this.#pace.answered(this.#servedAt);
    const probe = this.#probe;
    if (probe === undefined) return;
    if (lane !== probe.bursts[0]) probe.othersAnswers += 1;
    if (probe.request !== request) return;
    const tookMs = this.#servedAt - probe.sentAt;
    if (!this.#deps.mayBeRepeated(probe.request)) this.timed(tookMs);
    if (probe.burstWeight > 0) this.#window.resize(probe.burstWeight, tookMs, this.#sizeBesideOthers(probe));
  }

  /**
   * Beside other busy senders, even the smallest window is late. If each lane took that delay for its own, they would all pass on
   * less than arrives, and a backlog would never end. So the factor of the window also applies to work: with a factor of three, a lane
   * may add twice as much as all others have under way. Bursts thus raise each other's windows, up to the higher fixed bound.
   */
  #sizeBesideOthers({ bursts, othersAnswers }: Probe<T>): number {
    const { burstSlowdownMax, aloneInProgressMax } = this.#deps;
    return Math.min(bursts.length * (burstSlowdownMax - 1) * othersAnswers, aloneInProgressMax);
  }

  /** A command took so long from this node through the log. It need not have used a lane. */
  timed(tookMs: number): void {
    this.#window.timed(tookMs, this.#backlogged.size > 0 || (this.#probe?.burstWeight ?? 0) > 0);
  }

  /** Sends the waiting requests for which there is room, and the overdue ones. Call it in each turn. */
  advance(): void {
    if (this.#probe === undefined && this.#lastSent === undefined && this.#backlogged.size === 0) return;
    if (this.#probe !== undefined || this.#backlogged.size > 0) this.#pace.waiting(this.#deps.clock.now());
    const bursts = [...this.#backlogged.values()];
    const burstWeight = bursts.length === 0 ? 0 : this.#fillAll();
    if (this.#lastSent !== undefined) this.#offerProbe(this.#lastSent, bursts, burstWeight);
    this.#lastSent = undefined;
  }

  /** One request is timed at a time. It gives way to the start of a burst, and if it gets no answer. */
  #offerProbe(request: T, bursts: readonly Lane<T>[], burstWeight: number): void {
    const probe = this.#probe;
    const sentAt = this.#deps.clock.now();
    if (probe === undefined || (probe.burstWeight === 0 && burstWeight > 0) || sentAt - probe.sentAt >= waitMsMax) {
      this.#probe = { request, sentAt, bursts, burstWeight, othersAnswers: 0 };
    }
  }

  /** Returns what the lanes that had a backlog have in progress afterwards. */
  #fillAll(): number {
    const { clock, inProgressMax, aloneInProgressMax } = this.#deps;
    const now = clock.now();
    const share = Math.ceil(inProgressMax / Math.min(this.#backlogged.size + 1, sharesMax));
    const windowMin = this.#pace.isSlow(now) ? slowCommitsFactor * aloneInProgressMax : 0;
    const windowShare = Math.floor(Math.max(windowMin, this.#window.size) / this.#backlogged.size);
    let weight = 0;
    for (const [state, lane] of this.#backlogged) {
      const otherServedAt = lane === this.#served ? this.#otherServedAt : this.#servedAt;
      const fixedBound = now - otherServedAt >= activeMs ? aloneInProgressMax : share;
      this.#fill(state, fixedBound, now);
      const waiting = state.waiting.size;
      this.#fill(state, windowShare, now);
      this.#sentByWindow += waiting - state.waiting.size;
      weight += state.inProgressWeight;
    }
    return weight;
  }

  #newLane(): Lane<T> {
    const [waiting, inProgress] = [new ChurnMap<T, number>(), new ChurnMap<T, number>()];
    const state: LaneState<T> = { waiting, inProgress, inProgressWeight: 0 };
    const lane: Lane<T> = {
      add: (request) => this.#add(request, state, lane),
      remove: (request) => this.#remove(request, state),
      isWaiting: (request) => waiting.has(request),
      isInProgress: (request) => inProgress.has(request),
    };
    return lane;
  }

  #add(request: T, state: LaneState<T>, lane: Lane<T>): void {
    if (state.waiting.size === 0) {
      if (state.inProgressWeight < this.#deps.inProgressMax) return this.#send(request, state);
      this.#backlogged.set(state, lane);
    }
    state.waiting.set(request, this.#deps.clock.now());
  }

  #remove(request: T, state: LaneState<T>): void {
    if (request === this.#probe?.request) this.#probe = undefined;
    if (request === this.#lastSent) this.#lastSent = undefined;
    const weight = state.inProgress.get(request);
    if (weight === undefined) {
      if (state.waiting.delete(request)) this.#reviewBacklog(state);
      return;
    }
    state.inProgress.delete(request);
    state.inProgressWeight -= weight;
    if (state.waiting.size > 0) this.#deps.wake();
  }

  #send(request: T, state: LaneState<T>): void {
    const weight = this.#deps.weightOf(request);
    state.inProgress.set(request, weight);
    state.inProgressWeight += weight;
    this.#lastSent = request;
    this.#deps.send(request);
  }

  #fill(state: LaneState<T>, bound: number, now: number): void {
    for (const [request, addedAt] of state.waiting) {
      const isOverdue = now - addedAt >= waitMsMax;
      if (!isOverdue && state.inProgressWeight >= bound) break;
      state.waiting.delete(request);
      if (isOverdue) this.#sendOverdue(request, state);
      else this.#send(request, state);
    }
    this.#reviewBacklog(state);
  }

  /** Those in progress are older still. If they went on counting, each later request could have to wait as long. */
  #sendOverdue(request: T, state: LaneState<T>): void {
    if (state.inProgressWeight > 0) state.inProgress.clear();
    state.inProgressWeight = 0;
    this.#deps.send(request);
  }

  #reviewBacklog(state: LaneState<T>): void {
    if (state.waiting.size === 0) this.#backlogged.delete(state);
  }
}
