import { ChurnMap, type Linked, LinkedQueue } from '../../commands/index.ts';
import type { LockError, LockOutcome } from '../../errors.ts';
import type { Failure, Gateway } from '../../gateway/index.ts';
import type { Clock } from '../../platform/index.ts';
import type { StateChanges } from '../state-changes.ts';
import { AnswerTimes } from './answer-times.ts';
import { asksForHold, priorityOf } from './request-kinds.ts';
import { type LeaseBody, noPosition, type OrderedRequest, type Position, RequestOrder } from './request-order.ts';
import { RequestWindow, type Unanswered } from './request-window.ts';

/** A request that can take room in a window. */
export interface Sendable {
  /** Set from the sending until the first answer. Only the queue uses it. */
  inFlight?: InFlight | undefined;
}

interface InFlight {
  /** When the request came to the queue. */
  readonly since: number;
  readonly window: RequestWindow;
  readonly unanswered: Unanswered;
}

/** A request that has no sequence number yet. */
export interface Outgoing<Session> extends Sendable, OrderedRequest {
  /** The session that it must use. Absent if any will do. */
  readonly session?: Session | undefined;
  /** When its caller gives up, on the monotonic clock. Absent if that is not known. */
  readonly deadline?: number | undefined;
  /** It is never dropped, and waits only for the requests that it must not overtake. */
  readonly isCleanUp?: boolean;
  /** Its caller has given no signal, and no time limit below the usual one. */
  readonly isPatient?: boolean | undefined;
  /** It begins new work, which a process refuses during its grace period. */
  readonly beginsWork?: boolean;
  /** The place that its call has kept. It leaves from there, instead of from the end. */
  readonly place?: KeptPlace | undefined;
  /** Sends it. If its own session has ended, that fails it instead. */
  begin(session: Session): void;
  /** Fails a request without a session of its own. The outcome is unknown if it was sent in a session that has lapsed. */
  refuse?(errorOf: ErrorOf): void;
}

/** The place of a call in the order of requests. See `SendQueue.keepPlace`. */
export interface KeptPlace {
  /** Lets later requests go on. Only the first call counts. */
  free(): void;
}

/** What an entry has that keeps a place, and is never sent. */
interface Placeholder<Session> {
  /** The requests that have had their turn and wait for it, with the classes to which they return. */
  readonly blocked: Map<Waiting<Session>, PriorityClass<Session>>;
}

type ErrorOf = (outcome: LockOutcome) => LockError | RangeError;

interface Waiting<Session> extends Linked<Waiting<Session>> {
  readonly request: Outgoing<Session>;
  readonly since: number;
  /** Undefined once it has too little time left to be sent. */
  priorityClass: PriorityClass<Session> | undefined;
  position: Position<Waiting<Session>>;
  readonly placeholder: Placeholder<Session> | undefined;
}

/** The requests of one priority, which wait in one queue and share a window. */
interface PriorityClass<Session> {
  readonly waiting: LinkedQueue<Waiting<Session>>;
  readonly window: RequestWindow;
  /** The longest wait after which a caller has given up, since requests began to wait here. */
  patienceMs: number | undefined;
}

export interface SendQueueDeps<Session> {
  readonly clock: Clock;
  readonly ttlMs: number;
  readonly changes: StateChanges;
  readonly gateway: Pick<Gateway, 'route' | 'watchRoute' | 'heldBack' | 'thread' | 'inbox'>;
  /** The open session for a request that has none of its own. If there is none, one is opened, and then `wake` is called. */
  readonly sessionFor: (request: Outgoing<Session>) => Session | undefined;
  readonly hasSession: () => boolean;
  /** The last request has left the queue. */
  readonly emptied: () => void;
}

/** If no request was answered for this many milliseconds although heartbeats are, one more is sent. */
const probeAfterMs = 1_000;

/**
 * Admission control: holds the requests of a process until the cluster can take them. A caller that gives up meanwhile costs the
 * cluster nothing, so a backlog ends with its cause. See docs/internals/overload.md.
 *
 * Each priority has a queue, with an adaptive concurrency limit (`RequestWindow`) and adaptive LIFO (`nextIn`). When it is a
 * request's turn, those that it must not overtake leave first, and take room in its window. So work that has begun waits in a
 * further queue while it depends on a request of another priority. Clean-up waits only there, and takes no room itself.
 */
export class SendQueue<Session> {
  readonly times: AnswerTimes = new AnswerTimes();
  readonly #deps: SendQueueDeps<Session>;
  readonly #urgent: PriorityClass<Session>;
  readonly #dependent: PriorityClass<Session>;
  readonly #writes: PriorityClass<Session>;
  readonly #work: PriorityClass<Session>;
  readonly #classes: readonly PriorityClass<Session>[];
  /** Placeholders and the requests that they block. It never has a turn, so they hold up no others. */
  readonly #blocked: PriorityClass<Session>;
  readonly #places = new ChurnMap<KeptPlace, Waiting<Session>>();
  /** Clean-up that has nothing ahead of it any more. */
  readonly #freed = new Set<Waiting<Session>>();
  readonly #order = new RequestOrder<Waiting<Session>>();
  /** In the order of their calls. */
  readonly #all = new ChurnMap<Sendable, Waiting<Session>>();
  #isDue = false;
  /** Whether the gateway knows that requests wait for its present route. */
  #hasToldGateway = false;
  /** See `#leftAtOnce`. */
  #isTurnOpen = false;

  constructor(deps: SendQueueDeps<Session>) {
    this.#deps = deps;
    const emptyClass = (): PriorityClass<Session> => ({
      waiting: new LinkedQueue(),
      window: new RequestWindow(this.times, deps),
      patienceMs: undefined,
    });
    this.#urgent = emptyClass();
    this.#dependent = emptyClass();
    this.#writes = emptyClass();
    this.#work = emptyClass();
    this.#blocked = emptyClass();
    this.#classes = [this.#urgent, this.#dependent, this.#writes, this.#work];
    deps.gateway.watchRoute?.(() => {
      this.times.rerouted(deps.clock.now());
      this.#hasToldGateway = false;
      this.wake();
    });
  }

  /** How many requests wait. */
  get size(): number {
    return this.#all.size;
  }

  get #requests(): readonly Outgoing<Session>[] {
    return Array.from(this.#all.values(), ({ request }) => request);
  }

  /** Whether this process has more requests than the cluster answers in time. */
  get isBackedUp(): boolean {
    return this.#work.patienceMs !== undefined || this.#work.window.isCongested;
  }

  /** Whether the first answer to this request is late. Later ones may have been answered, if an overloaded node has put it off. */
  isLate({ inFlight }: Sendable): boolean {
    return inFlight?.window.isLate(inFlight.unanswered, this.#deps.clock.now()) === true;
  }

  /** Why the request has waited, unless the host knows of an outage. Ask before it is given up. */
  delayOf(request: Outgoing<Session>): Failure {
    const { hasSession, gateway, clock } = this.#deps;
    if (!hasSession()) return noSession;
    if (gateway.route === 'down') return noRoute;
    const now = clock.now();
    const since = this.#all.get(request)?.since ?? now;
    const isOutage =
      this.times.reroutedAt > since || this.#classes.some(({ window }) => window.wasMostlySilent(since, now));
    return isOutage ? noAnswer : backlog;
  }

  /** Sends the request now or in its turn. `session`: the open one that it would use now, if there is one. */
  add(request: Outgoing<Session>, session: Session | undefined): void {
    const now = this.#deps.clock.now();
    const priorityClass = this.#classOf(request);
    if (priorityClass.waiting.length === 0) priorityClass.window.restart(now);
    if (session !== undefined && this.#mayLeave(request, priorityClass, now)) {
      this.#leftAtOnce();
      return this.#send(request, session, priorityClass, now, now);
    }
    const waiting = this.#enqueue(request, 'push');
    if (this.#mayBlock) this.#beforeBlock(waiting, session);
    this.wake();
  }

  /** Adds a request that had left before all that wait, and must be sent again in another session. */
  addFirst(request: Outgoing<Session>): void {
    this.#enqueue(request, 'unshift');
    this.wake();
  }

  /**
   * For a call about a lease that cannot send all its requests at once. Until the place is freed, the later requests that depend
   * on it wait.
   */
  keepPlace(body: LeaseBody): KeptPlace {
    const order = this.#order;
    return this.#keep(
      body,
      (waiting) => order.addPlaceholder(waiting, body),
      () => order.removePlaceholder(),
    );
  }

  /** For a request that has had its turn, but cannot leave yet. All requests that depend on it wait until the place is freed. */
  keepFirstPlace(request: OrderedRequest): KeptPlace {
    return this.#keep(request.body, (waiting) => this.#order.add(waiting, request, 'unshift'));
  }

  #keep(
    body: OrderedRequest['body'],
    positionOf: (waiting: Waiting<Session>) => Position<Waiting<Session>>,
    freed?: () => void,
  ): KeptPlace {
    const placeholder: Placeholder<Session> = { blocked: new Map() };
    const waiting = this.#entryOf({ body, begin: () => undefined }, placeholder);
    waiting.position = positionOf(waiting);
    move(waiting, this.#blocked);
    const free = (): void => {
      if (!this.#places.delete(place)) return;
      for (const [each, priorityClass] of [...placeholder.blocked].reverse()) {
        if (each.priorityClass === this.#blocked) move(each, priorityClass, 'unshift');
      }
      this.#leaveClass(waiting);
      freed?.();
      this.wake();
    };
    const place = { free };
    this.#places.set(place, waiting);
    return place;
  }

  /** Whether a request waits that this one must not overtake. */
  isAnyAhead(request: OrderedRequest & Pick<Outgoing<Session>, 'place'>): boolean {
    const kept = request.place && this.#places.get(request.place);
    return kept === undefined
      ? this.#order.isAnyAhead(request)
      : this.#order.isAnyAheadOf(this.#order.positionAt(kept, request));
  }

  /** The request has its first answer from the cluster. */
  answered(request: Sendable): void {
    const { inFlight } = request;
    if (inFlight === undefined) return;
    request.inFlight = undefined;
    inFlight.window.answered(inFlight.unanswered, this.#deps.clock.now());
    this.wake();
  }

  /** The caller has given up. A request that waits is never sent. */
  givenUp(request: Outgoing<Session>): void {
    const { inFlight } = request;
    const since = (inFlight ?? this.#all.get(request))?.since;
    const now = this.#deps.clock.now();
    if (since !== undefined) notePatience(this.#classOf(request), now - since);
    if (inFlight === undefined) this.remove(request);
    else inFlight.window.givenUp(inFlight.unanswered, now - inFlight.since, now);
  }

  /** The request is not sent, or gets no answer from the cluster. */
  remove(request: Sendable): void {
    const { inFlight } = request;
    const waiting = this.#all.size === 0 ? undefined : this.#all.get(request);
    if (inFlight !== undefined) {
      request.inFlight = undefined;
      inFlight.window.remove(inFlight.unanswered);
    } else if (waiting === undefined) return;
    else this.#takeOut(waiting);
    this.wake();
  }

  /** The process closes. Sends all requests but those for a hold, in their own sessions or in those of `sessionFor`. */
  flush(sessionFor: SendQueueDeps<Session>['sessionFor']): void {
    for (const request of this.#requests) {
      const session = asksForHold(request.body) ? undefined : (request.session ?? sessionFor(request));
      // One that has left its queue may have been overtaken.
      if (session === undefined || this.#all.get(request)?.priorityClass === undefined) continue;
      this.remove(request);
      request.begin(session);
    }
  }

  /** Fails the requests that have no session of their own, and for which `errorFor` has an error. */
  refuse(errorFor: (request: Outgoing<Session>) => ErrorOf | undefined): void {
    for (const request of this.#requests) {
      const errorOf = request.session === undefined ? errorFor(request) : undefined;
      if (errorOf === undefined) continue;
      this.remove(request);
      request.refuse?.(errorOf);
    }
  }

  /** The opening tells how far away the cluster is, before the first request leaves. */
  sessionOpened(askedAt: number): void {
    this.times.opened(askedAt, this.#deps.clock.now());
    this.#work.window.restart(this.#deps.clock.now());
  }

  /** The session is about to end. Its clean-up goes first, and its other requests fail afterwards. */
  sessionEnds(session: Session): void {
    for (const request of this.#requests) {
      if (request.session !== session) continue;
      this.remove(request);
      if (request.isCleanUp === true) request.begin(session);
      else this.#deps.changes.defer(() => request.begin(session));
    }
  }

  /** The cluster works. If the unanswered requests are held back, the answer to a further one frees their room. */
  heartbeatAcknowledged(): void {
    if (this.#all.size === 0) return;
    const now = this.#deps.clock.now();
    this.#deps.changes.defer(() => {
      for (const priorityClass of this.#classes) {
        if (priorityClass.window.shortestWaitMs(now) >= probeAfterMs) this.#advance(priorityClass, true);
      }
    });
    this.wake();
  }

  /** Calls `sendDue` when the current change is complete. */
  wake(): void {
    if (this.#isDue || this.#all.size === 0) return;
    this.#isDue = true;
    this.#deps.changes.defer(() => {
      this.#isDue = false;
      this.sendDue();
    });
  }

  /** Sends the requests whose turn it is. */
  sendDue(): void {
    do this.#sendFreed();
    while (this.#classes.some((priorityClass) => this.#advance(priorityClass)));
    const { gateway } = this.#deps;
    if (this.#all.size === 0 || this.#hasToldGateway || gateway.route !== 'down') return;
    this.#hasToldGateway = true;
    gateway.heldBack?.();
  }

  #sendFreed(): void {
    if (this.#freed.size === 0) return;
    for (const { request } of this.#freed) {
      this.remove(request);
      if (request.session !== undefined) request.begin(request.session);
    }
  }

  #classOf({ isCleanUp, body }: Outgoing<Session>): PriorityClass<Session> {
    if (isCleanUp === true) return this.#dependent;
    const priority = priorityOf(body);
    if (priority === 'new-work') return this.#work;
    return priority === 'write' ? this.#writes : this.#urgent;
  }

  #entryOf(request: Outgoing<Session>, placeholder?: Placeholder<Session>): Waiting<Session> {
    return {
      request,
      since: this.#deps.clock.now(),
      priorityClass: undefined,
      position: noPosition,
      placeholder,
      ahead: undefined,
      behind: undefined,
    };
  }

  #enqueue(request: Outgoing<Session>, how: 'push' | 'unshift'): Waiting<Session> {
    const [priorityClass, waiting] = [this.#classOf(request), this.#entryOf(request)];
    const kept = request.place && this.#places.get(request.place);
    waiting.priorityClass = priorityClass;
    waiting.position =
      kept === undefined ? this.#order.add(waiting, request, how) : this.#order.positionAt(kept, request);
    waiting.priorityClass =
      priorityClass !== this.#work && this.#order.firstFor(waiting).priorityClass !== priorityClass
        ? this.#dependent
        : priorityClass;
    waiting.priorityClass.waiting[how](waiting);
    this.#all.set(request, waiting);
    return waiting;
  }

  #mayLeave(request: Outgoing<Session>, priorityClass: PriorityClass<Session>, now: number): boolean {
    if (priorityClass.waiting.length > 0 || this.isAnyAhead(request)) return false;
    if (this.#deps.gateway.route === 'down') return false;
    return this.#isTurnOpen || this.#hasRoom(priorityClass, now);
  }

  /** A leader with a full disk leaves requests unanswered that need space. They must not keep others from it. */
  #hasRoom({ window }: PriorityClass<Session>, now: number): boolean {
    if (!window.isEmpty && this.#deps.gateway.route === 'disk-full') window.clear();
    return !window.isFull(now);
  }

  /** Takes one request out of the queue, if it is time for that. Returns whether it did. */
  #advance(priorityClass: PriorityClass<Session>, isProbe = false): boolean {
    if (priorityClass.waiting.length === 0) return false;
    const now = this.#deps.clock.now();
    if (!(this.#hasRoom(priorityClass, now) || isProbe) || this.#deps.gateway.route === 'down') return false;
    const turn = nextIn(priorityClass, now);
    if (turn === undefined) return false;
    const next = this.#order.firstFor(turn);
    const { request, placeholder } = next;
    if (placeholder !== undefined) {
      // Behind the first of many placeholders, it would be woken and blocked again by each of them.
      const { lastLease } = turn.position;
      const last = lastLease?.priorityClass === this.#blocked ? lastLease.placeholder : undefined;
      (last ?? placeholder).blocked.set(turn, priorityClass);
      move(turn, this.#blocked);
      return true;
    }
    const leftMs = (request.deadline ?? Number.POSITIVE_INFINITY) - now;
    const patienceMs = now + leftMs - next.since;
    const displacesNewer =
      next !== turn &&
      priorityClass.patienceMs !== undefined &&
      priorityClass.waiting.length > priorityClass.window.room;
    // After a stall, the window soon has room for the newer ones too.
    const yields = displacesNewer && !priorityClass.window.wasMostlySilent(next.since, now);
    if (leftMs < priorityClass.window.neededMs(yields ? patienceMs : 0)) {
      this.#leaveClass(next);
      notePatience(this.#classOf(request), patienceMs);
      return true;
    }
    // While a queue grows, the typical latency lags behind.
    if (!isProbe && priorityClass.window.longestWaitMs(now) > (turn.request.deadline ?? Number.POSITIVE_INFINITY) - now)
      return false;
    const session = request.session ?? this.#deps.sessionFor(request) ?? turn.request.session;
    // The search for a session can end one, and the requests with it.
    if (next.priorityClass === undefined || turn.priorityClass === undefined) return true;
    if (session === undefined) return false;
    // A request with many others ahead of it takes turns with the rest of its class.
    if (priorityClass !== this.#work && next !== turn) move(turn, priorityClass);
    this.#takeOut(next);
    this.#send(request, session, priorityClass, next.since, now);
    return true;
  }

  #takeOut(waiting: Waiting<Session>): void {
    this.#leaveClass(waiting);
    this.#freed.delete(waiting);
    this.#all.delete(waiting.request);
    if (this.#all.size === 0) this.#deps.changes.defer(this.#deps.emptied);
  }

  #leaveClass(waiting: Waiting<Session>): void {
    if (waiting.priorityClass === undefined) return;
    leave(waiting);
    for (const next of this.#order.remove(waiting)) {
      if (next.priorityClass !== this.#dependent || this.#order.firstFor(next) !== next) continue;
      if (next.request.isCleanUp === true) this.#freed.add(next);
      else move(next, this.#classOf(next.request));
    }
  }

  #send(
    request: Outgoing<Session>,
    session: Session,
    { window }: PriorityClass<Session>,
    since: number,
    now: number,
  ): void {
    const { isCleanUp, deadline = Number.POSITIVE_INFINITY } = request;
    if (isCleanUp !== true) request.inFlight = { since, window, unanswered: window.add(now, deadline - since) };
    request.begin(session);
  }

  /** Whether the application may block its event loop for long, and relies on its calls leaving before that. */
  get #mayBlock(): boolean {
    return (this.#deps.gateway.thread?.blockMsMax ?? 0) > 0;
  }

  /** No answer makes room during a block. So if one call of a turn did not have to wait, the later ones do not either. */
  #leftAtOnce(): void {
    if (!this.#mayBlock || this.#isTurnOpen) return;
    this.#isTurnOpen = true;
    this.#deps.clock.soon(() => {
      this.#isTurnOpen = false;
    });
  }

  /**
   * No answer may make room for a long time. So clean-up leaves at once with all that is ahead of it, and so does a request that
   * is unlikely to be given up. For any other, the answers that have arrived are read.
   */
  #beforeBlock(waiting: Waiting<Session>, session: Session | undefined): void {
    const { isCleanUp, isPatient } = waiting.request;
    const mustLeave = isCleanUp === true || (isPatient === true && this.#deps.gateway.route !== 'down');
    if (!mustLeave || session === undefined) {
      return this.#deps.changes.defer(() => this.#deps.gateway.inbox?.deliver());
    }
    while (waiting.priorityClass !== undefined) {
      const first = this.#order.firstFor(waiting);
      const { request, placeholder } = first;
      if (placeholder !== undefined) return;
      const own = request.session ?? this.#deps.sessionFor(request) ?? session;
      if (first.priorityClass === undefined || waiting.priorityClass === undefined) continue;
      this.remove(request);
      request.begin(own);
    }
  }
}

/**
 * The oldest request goes first. But once a caller has given up, the queue is longer than callers wait, and the oldest is the
 * next to give up. The newest then goes first, unless the oldest has proved to be far more patient.
 */
function nextIn<S>({ waiting: { head, tail }, patienceMs }: PriorityClass<S>, now: number): Waiting<S> | undefined {
  return head === undefined || patienceMs === undefined || now - head.since >= 2 * patienceMs ? head : tail;
}

function notePatience<S>(priorityClass: PriorityClass<S>, waitedMs: number): void {
  if (priorityClass.waiting.length > 0) priorityClass.patienceMs = Math.max(priorityClass.patienceMs ?? 0, waitedMs);
}

function leave<S>(waiting: Waiting<S>): void {
  const { priorityClass } = waiting;
  priorityClass?.waiting.remove(waiting);
  if (priorityClass?.waiting.length === 0) priorityClass.patienceMs = undefined;
  waiting.priorityClass = undefined;
}

function move<S>(waiting: Waiting<S>, priorityClass: PriorityClass<S>, how: 'push' | 'unshift' = 'push'): void {
  leave(waiting);
  waiting.priorityClass = priorityClass;
  priorityClass.waiting[how](waiting);
}

const noSession: Failure = { code: 'CONNECTION', text: 'the cluster has not opened a session for this process yet' };

const noRoute: Failure = { code: 'CONNECTION', text: 'this process has no connection to a leader' };

const noAnswer: Failure = { code: 'CONNECTION', text: 'the cluster had stopped answering this process' };

const backlog: Failure = {
  code: 'OVERLOADED',
  text: 'the cluster has not yet answered the earlier requests of this process. Make fewer calls, or allow more time',
};
