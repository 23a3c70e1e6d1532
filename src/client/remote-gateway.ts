import {
  firstLevel,
  type HoldName,
  type Release,
  type Sequence,
  type SessionId,
  type SessionRequest,
  servedLevel,
} from '../commands/index.ts';
import {
  type AdminOutcome,
  type AdminRequest,
  awaitsLevel,
  diskLow,
  type Failure,
  type Gateway,
  type OpenOutcome,
  type OpenRequest,
  type PageLimits,
  type Query,
  type QueryOutcome,
  type Route,
  type SessionListener,
  withAnswer,
} from '../gateway/index.ts';
import { type Clock, jittered, type Random, type Timer } from '../platform/index.ts';
import type { ClusterView, ServerMessage } from '../protocol/index.ts';
import { marginOf } from '../session/index.ts';
import { Connection } from './connection.ts';
import type { ConnectionOptions, ServingNode } from './connection-options.ts';
import type { Targets } from './endpoints.ts';
import { LeaderInquiry } from './leader-inquiry.ts';
import { answerToMalformed } from './malformed.ts';
import { RemoteAdministration } from './remote-administration.ts';
import { RemoteQueries } from './remote-queries.ts';
import { type Opening, RemoteSession } from './remote-session.ts';
import { RepeatWatch } from './repeat-watch.ts';

export interface RemoteGatewayOptions extends ConnectionOptions, Pick<Gateway, 'pages'> {
  /** Called when a node begins to serve this client, and when none does any more. `failure` has the reason for the latter. */
  readonly served?: ((server: ServingNode | undefined, failure: Failure) => void) | undefined;
}

/**
 * How long to wait before a request is repeated that a node had no room for, in milliseconds, unless it names a
 * time: a random time from half of this to all of it.
 */
const laterMs = 400;

/** For how many milliseconds the reason counts that a node gives for a delay. It repeats it at each heartbeat or ping. */
const blockageMs = 4_000;

/** Failures that concern one node, so that another node may succeed. */
const ofOneNode: ReadonlySet<Failure['code']> = new Set([
  'SHUTTING_DOWN',
  'NOT_READY',
  'QUARANTINED',
  'BACKEND',
  'CORRUPT_STORAGE',
]);

const shuttingDown: Failure = { code: 'SHUTTING_DOWN', text: 'this client is closed' };

/**
 * Connects a client with the cluster, over one node at a time. When it changes to another node, it attaches its
 * sessions again by their nonces, and repeats all open requests with their sequence numbers. So no request is lost or
 * executed twice.
 */
export class RemoteGateway implements Gateway {
  readonly pages: PageLimits | undefined;
  readonly #clock: Clock;
  readonly #random: Random;
  readonly #connection: Connection;
  readonly #queries: RemoteQueries;
  readonly #sessions = new Map<SessionId, RemoteSession>();
  readonly #openings = new Map<number, Opening>();
  readonly #administration: RemoteAdministration;
  readonly #repeats: RepeatWatch;
  readonly #leaderInquiry = new LeaderInquiry();
  readonly #delayed = new Set<Timer>();
  readonly #served: RemoteGatewayOptions['served'];
  #blockage: { readonly failure: Failure; readonly until: number } | undefined;
  readonly #routeWatchers: (() => void)[] = [];
  /** The route and the leader of which the watchers know. */
  #knownRoute = '';
  #ids = 0;
  #submissions = 0;
  /** From a change of node until all sessions are attached there. Requests and closes wait for that. */
  #isAttaching = false;
  /** The starts of readers that a node has named meanwhile. Only the attachments tell whether a session had ended before. */
  readonly #earlyStarts: (ServerMessage & { readonly kind: 'result' })[] = [];
  #isClosed = false;
  #whenConnected: (() => void) | undefined;

  constructor(options: RemoteGatewayOptions) {
    this.pages = options.pages;
    this.#served = options.served;
    this.#clock = options.clock;
    this.#random = options.random;
    this.#repeats = new RepeatWatch(options.clock, options.logger);
    const lost = (): void => {
      this.#repeats.lost(() => this.#openRequests);
      options.lost?.();
      this.#served?.(undefined, this.failure);
      this.#reviewRoute();
    };
    this.#connection = new Connection(
      { ...options, lost },
      {
        connected: (isOtherCluster, attaching) => this.#connected(isOtherCluster, attaching),
        received: (message) => this.#received(message),
        viewed: () => this.#viewed(),
        dismissed: (failure) => this.#dismissed(failure),
        mayMove: () => this.#administration.isIdle,
        sessions: () => [...this.#sessions.values()].filter(({ closesWith }) => closesWith === undefined),
        openRequests: () => [...this.#sessions.values()].reduce((sum, { open }) => sum + open.size, 0),
        timeLeftMs: () => this.#timeLeftMs,
      },
    );
    const takeId = (): number => this.#nextId();
    this.#queries = new RemoteQueries({
      clock: options.clock,
      connection: this.#connection,
      takeId,
      pages: this.pages,
    });
    this.#administration = new RemoteAdministration({
      clock: options.clock,
      connection: this.#connection,
      send: (message) => this.#queries.sendChange(message),
      takeId,
    });
  }

  /** Starts to look for a node. `done` is called when one serves this client. */
  start(done: () => void): void {
    this.#whenConnected = done;
    this.#connection.start();
  }

  /**
   * Dials others from now on. Sessions and requests move to the first of them that serves, and until then the present
   * node goes on.
   */
  redirect(targets: Targets): void {
    this.#connection.redirect(targets);
  }

  /** The latest status of the cluster, as told by the node that serves this client. */
  get view(): ClusterView | undefined {
    return this.#connection.view;
  }

  /** Whether a node serves this client at the moment. */
  get isConnected(): boolean {
    return this.#connection.isConnected;
  }

  /** The cluster that this client uses. Undefined before the first node has answered. */
  get clusterId(): string | undefined {
    return this.#connection.clusterId;
  }

  get level(): number {
    return this.#connection.level;
  }

  get lastChangeIndex(): number | undefined {
    return this.view?.lastChangeIndex;
  }

  get isSealed(): boolean {
    return this.view?.isSealed === true;
  }

  get route(): Route {
    if (this.view?.isReady !== true || this.#isAttaching) return 'down';
    return this.#reportedBlockage === undefined ? 'open' : 'disk-full';
  }

  watchRoute(changed: () => void): void {
    this.#routeWatchers.push(changed);
  }

  heldBack(): void {
    this.#connection.heldBack();
  }

  get isCrowded(): boolean {
    return this.#connection.view?.isCrowded === true;
  }

  get fleetTtlMs(): number | undefined {
    return this.#connection.replacement.fleet?.ttlMsMax;
  }

  /** Why all calls fail for the present, because this client is refused. Its sessions are then reported as unknown. */
  get dismissal(): Failure | undefined {
    return this.#connection.replacement.dismissal;
  }

  /** The node that serves this client. */
  get server(): ServingNode | undefined {
    return this.#connection.server;
  }

  /** Why no node serves this client. */
  get failure(): Failure {
    return this.#connection.failure;
  }

  /**
   * Why the cluster cannot be reached: no node serves this client, or the node knows no leader. Undefined if there is
   * no problem.
   */
  get outage(): Failure | undefined {
    const { isConnected, view } = this.#connection;
    if (!isConnected || this.dismissal !== undefined) return this.failure;
    if (view === undefined || view.isReady) return undefined;
    const node = `node ${view.nodeId}, which serves this client,`;
    if (view.leader === undefined) return { code: 'NOT_READY', kind: 'leaderless', text: `${node} knows no leader` };
    return { code: 'NOT_READY', text: `${node} is not ready` };
  }

  /** Like `outage`, but also if the node has just stopped answering, the leader's disk is full, or the level is too low. For the errors of calls. */
  get delay(): Failure | undefined {
    const isLow = this.view?.isReady === true && this.#nodeLevel < servedLevel;
    const levelWait = isLow ? awaitsLevel(this.#nodeLevel) : undefined;
    return this.#repeats.failure ?? this.outage ?? this.#connection.silence ?? this.#reportedBlockage ?? levelWait;
  }

  /** Closes the connection and fails everything that is open. End the sessions before. */
  close(): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.#connection.close();
    for (const timer of this.#delayed) timer.cancel();
    const outcome = { ok: false, failure: shuttingDown } as const;
    for (const { done } of [...this.#openings.values()]) this.#clock.soon(() => done(outcome));
    this.#administration.close(shuttingDown);
    this.#queries.close(shuttingDown);
    this.#leaderInquiry.close();
    this.#openings.clear();
    this.#sessions.clear();
  }

  open(request: OpenRequest, listener: SessionListener, done: (outcome: OpenOutcome) => void): void {
    const failure = this.#isClosed ? shuttingDown : this.dismissal;
    if (failure !== undefined) return this.#clock.soon(() => done({ ok: false, failure }));
    const id = this.#nextId();
    const opening = { request, listener, done, isHeld: false };
    this.#openings.set(id, opening);
    this.#sendOpening(id, opening);
  }

  /** New acquires are refused before they are sent if the node has reported a full disk, or if they could not arrive. */
  refusal(): Failure | undefined {
    const { view, lacksDiskSpace } = this.#connection;
    const ofDisk = lacksDiskSpace && view !== undefined ? diskLow(view.nodeId) : undefined;
    return this.dismissal ?? ofDisk ?? this.#repeats.failure;
  }

  submit(request: SessionRequest): void {
    const session = this.#sessions.get(request.session);
    if (session === undefined) return;
    session.open.set(request.sequence, { request, number: ++this.#submissions, cancel: undefined });
    const target = request.kind === 'cancel' ? session.open.get(request.target) : undefined;
    if (target !== undefined) target.cancel = request.sequence;
    if (!this.#isAttaching) this.#sendRequest(request);
    this.#connection.requested();
  }

  submitWith(release: Release, write: Sequence): void {
    this.#sessions.get(release.session)?.carried.add(release.sequence);
    if (!this.#isAttaching) this.#queries.sendChange({ kind: 'submit', request: release, carriedBy: write });
  }

  forget(session: SessionId, sequence: Sequence): void {
    const known = this.#sessions.get(session);
    if (known?.open.delete(sequence) !== true || !known.isAttached) return;
    this.#queries.sendChange({ kind: 'forget', session, sequence });
  }

  beat(session: SessionId, counter: number): void {
    const known = this.#sessions.get(session);
    if (known === undefined) return;
    if (known.unacknowledgedBeat !== counter) known.beatTimes.set(counter, this.#clock.now());
    known.unacknowledgedBeat = counter;
    if (known.isAttached) this.#connection.send({ kind: 'beat', session, counter });
  }

  end(session: SessionId, isLost: boolean): void {
    const known = this.#sessions.get(session);
    if (known === undefined) return;
    known.unacknowledgedBeat = undefined;
    known.closesWith ??= isLost ? 'abandon' : 'end';
    known.closedAfter ??= this.#ids;
    if (!this.#isAttaching) this.#sendEnd(known);
  }

  watchHold(session: SessionId, hold: HoldName): void {
    const known = this.#sessions.get(session);
    known?.watched.set(hold.token, hold);
    if (known?.isAttached === true) this.#connection.send({ kind: 'watch-hold', session, hold });
  }

  unwatchHold(session: SessionId, hold: HoldName): void {
    const known = this.#sessions.get(session);
    if (known?.watched.delete(hold.token) !== true || !known.isAttached) return;
    this.#connection.send({ kind: 'unwatch-hold', session, hold });
  }

  query(query: Query, done: (outcome: QueryOutcome) => void, signal?: AbortSignal): void {
    const failure = this.dismissal;
    if (failure !== undefined) return this.#clock.soon(() => done({ ok: false, failure }));
    const inquiry =
      query.kind === 'status' && query.prefersLeader === true ? this.#connection.leaderInquiry : undefined;
    if (inquiry === undefined) return this.#queries.ask(query, done, signal);
    this.#leaderInquiry.ask(inquiry, this.clusterId, (outcome) => {
      if (outcome === undefined) this.#queries.ask(query, done, signal);
      else done(outcome);
    });
  }

  /** The request is not repeated. If the connection to the node is lost, the outcome is unknown. */
  administer(request: AdminRequest, done: (outcome: AdminOutcome) => void): void {
    this.#administration.administer(request, done);
  }

  /** Those of all sessions, in the order in which they were made. */
  get #openRequests(): readonly SessionRequest[] {
    return [...this.#sessions.values()]
      .flatMap(({ open }) => [...open.values()])
      .sort((one, other) => one.number - other.number)
      .map(({ request }) => request);
  }

  /** Unlike `level`, it is that of the node that serves this client now, which may belong to another cluster. */
  get #nodeLevel(): number {
    return this.view?.level ?? firstLevel;
  }

  get #timeLeftMs(): number {
    const now = this.#clock.now();
    const deadlines = [...this.#sessions.values()]
      .filter(({ closesWith }) => closesWith === undefined)
      .map(({ confirmedAt, ttlMs }) => confirmedAt + ttlMs - marginOf(ttlMs));
    return Math.min(...deadlines.filter((deadline) => deadline > now)) - now;
  }

  get #reportedBlockage(): Failure | undefined {
    const blockage = this.#blockage;
    return blockage !== undefined && this.#clock.now() < blockage.until ? blockage.failure : undefined;
  }

  #viewed(): void {
    for (const [id, opening] of this.#openings) if (opening.isHeld) this.#sendOpening(id, opening);
    this.#reviewRoute();
  }

  #reviewRoute(): void {
    const former = this.#knownRoute;
    this.#knownRoute = `${this.route} ${this.view?.leader}`;
    if (this.#knownRoute !== former) for (const changed of this.#routeWatchers) changed();
  }

  /** Fails everything that is open. The cluster, if it still exists, lets the sessions expire. */
  #dismissed(failure: Failure): void {
    const [sessions, openings] = [[...this.#sessions.values()], [...this.#openings.values()]];
    this.#sessions.clear();
    this.#isAttaching = false;
    this.#openings.clear();
    this.#queries.failAll(failure);
    for (const { listener } of sessions) listener.ended('unknown');
    for (const { done } of openings) done({ ok: false, failure });
  }

  /** Another node serves this client, and has at most been asked to attach sessions. */
  #connected(isOtherCluster: boolean, attaching: ReadonlySet<SessionId> | undefined): void {
    this.#administration.connected();
    const ended = isOtherCluster ? [...this.#sessions.values()] : [];
    for (const session of ended) this.#remove(session);
    this.#earlyStarts.length = 0;
    this.#isAttaching = this.#sessions.size > 0;
    // Attach existing sessions before new ones are opened: the node closes the connection if it has no room to attach
    // one.
    for (const session of this.#sessions.values()) {
      session.isAttached = false;
      if (attaching?.has(session.id) === true) continue;
      this.#connection.send({ kind: 'attach', session: session.id, nonce: session.nonce, last: session.last });
    }
    // Readers of events start ahead of the openings, whose events they must see.
    this.#queries.connected();
    for (const [id, opening] of this.#openings) this.#sendOpening(id, opening);
    // At the end, because a listener may open a new session at once.
    for (const { listener } of ended) listener.ended('unknown');
    const whenConnected = this.#whenConnected;
    this.#whenConnected = undefined;
    whenConnected?.();
    this.#served?.(this.server, this.failure);
    this.#reviewRoute();
  }

  #received(message: ServerMessage): void {
    switch (message.kind) {
      case 'opened':
        return this.#opened(message.id, message.session);
      case 'attached':
        return this.#attached(message.session);
      case 'answer':
        return this.#answered(message);
      case 'later':
        return this.#later(message);
      case 'beat':
        return this.#acknowledged(message.session, message.counter);
      case 'taken':
        return this.#sessions.get(message.session)?.listener.holdRevoked(message.taken);
      case 'revoke':
        return this.#sessions.get(message.session)?.listener.revokeRequested(message.taken);
      case 'contended':
        return this.#sessions.get(message.session)?.listener.contended(message.hold);
      case 'ended': {
        const session = this.#sessions.get(message.session);
        if (session !== undefined) this.#remove(session);
        this.#repeats.settled(message.session);
        this.#resumeIfAttached();
        // If the answer to the close was lost with its connection, the next node does not know the session.
        const end = message.end === 'unknown' && session?.isEndSent === true ? 'closed' : message.end;
        session?.listener.ended(end, message.by);
        return this.#reviewRoute();
      }
      case 'failed':
        return this.#failed(message.id, message.failure);
      case 'blocked':
        this.#blockage = { failure: message.failure, until: this.#clock.now() + blockageMs };
        return this.#reviewRoute();
      case 'result':
        if (this.#isAttaching && this.#queries.isStart(message.id)) return void this.#earlyStarts.push(message);
        return this.#queries.answered(message);
      case 'replaced':
        return this.#administration.answered(message.id, { ok: true });
      case 'pong':
      case 'cluster':
        return;
      default:
        message satisfies never;
    }
  }

  #remove({ id, closedAfter }: RemoteSession): void {
    this.#sessions.delete(id);
    this.#queries.sessionEnded(closedAfter);
  }

  #opened(id: number, sessionId: SessionId): void {
    const opening = this.#openings.get(id);
    if (opening === undefined) return;
    this.#openings.delete(id);
    const session = new RemoteSession(sessionId, opening, this.#clock.now());
    session.isAttached = true;
    this.#sessions.set(sessionId, session);
    opening.done({ ok: true, session: sessionId });
  }

  #attached(id: SessionId): void {
    const session = this.#sessions.get(id);
    if (session === undefined) return;
    session.isAttached = true;
    if (session.unacknowledgedBeat !== undefined) this.beat(id, session.unacknowledgedBeat);
    this.#resumeIfAttached();
    for (const hold of session.watched.values()) this.#connection.send({ kind: 'watch-hold', session: id, hold });
    this.#reviewRoute();
  }

  /** Waits for all sessions, because a write in one must stay ahead of the release of its guard in another. */
  #resumeIfAttached(): void {
    if (!this.#isAttaching || [...this.#sessions.values()].some(({ isAttached }) => !isAttached)) return;
    this.#isAttaching = false;
    for (const request of this.#openRequests) {
      const { session, sequence } = request;
      const answer = answerToMalformed(request);
      this.#repeats.repeated(request, this.view?.nodeId);
      if (answer === undefined) this.#sendRequest(request);
      else this.#clock.soon(() => this.#answered({ kind: 'answer', session, sequence, answer }));
    }
    for (const session of this.#sessions.values()) this.#sendEnd(session);
    for (const start of this.#earlyStarts.splice(0)) this.#queries.answered(start);
  }

  #acknowledged(id: SessionId, counter: number): void {
    const session = this.#sessions.get(id);
    if (session === undefined) return;
    session.confirmedAt = Math.max(session.confirmedAt, session.beatTimes.get(counter) ?? session.confirmedAt);
    session.beatTimes.delete(counter);
    if (session.unacknowledgedBeat === counter) session.unacknowledgedBeat = undefined;
    session.listener.beatAcknowledged(counter);
  }

  #answered({ session, sequence, answer }: ServerMessage & { readonly kind: 'answer' }): void {
    this.#repeats.answered(session, sequence);
    const known = this.#sessions.get(session);
    if (known === undefined || !(known.carried.delete(sequence) || known.open.has(sequence))) return;
    if (answer.kind !== 'queued') known.open.delete(sequence);
    known.last = withAnswer(known.last, sequence, answer);
    if (answer.kind === 'granted' || answer.kind === 'already-granted' || answer.kind === 'leased')
      this.#connection.replacement.granted(answer.token);
    known.listener.answered(sequence, answer);
  }

  #later({ session, sequence, retryAfterMs = laterMs }: ServerMessage & { readonly kind: 'later' }): void {
    this.#repeats.answered(session, sequence);
    this.#repeatLater(session, sequence, retryAfterMs);
  }

  /** The answer to a cancel nearly always ends its target, so that is not repeated meanwhile. */
  #repeatLater(session: SessionId, sequence: Sequence, retryAfterMs: number): void {
    const waitMs = jittered(this.#random, retryAfterMs);
    const timer = this.#clock.after(waitMs, () => {
      this.#delayed.delete(timer);
      const known = this.#sessions.get(session);
      const submitted = known?.open.get(sequence);
      if (this.#isAttaching || known === undefined || submitted === undefined) return;
      const { request, cancel } = submitted;
      if (cancel !== undefined && known.open.has(cancel)) this.#repeatLater(session, sequence, laterMs);
      else this.#sendRequest(request);
    });
    this.#delayed.add(timer);
  }

  #failed(id: number, failure: Failure): void {
    // This node cannot serve. The request is sent again to the next node that can.
    if (this.#isAskedElsewhere(failure) && !this.#administration.awaits(id)) return;
    const opening = this.#openings.get(id);
    this.#openings.delete(id);
    if (opening !== undefined) return opening.done({ ok: false, failure });
    if (!this.#queries.failed(id, failure)) this.#administration.answered(id, { ok: false, failure });
  }

  /** A client that accepts any node also stays with one that has failed. It only leaves a node that shuts down. */
  #isAskedElsewhere({ code }: Failure): boolean {
    return ofOneNode.has(code) && (this.#connection.requiresLeader || code === 'SHUTTING_DOWN');
  }

  #sendRequest(request: SessionRequest): void {
    this.#queries.sendChange({ kind: 'submit', request });
  }

  #sendEnd(session: RemoteSession): void {
    const { id, closesWith: kind } = session;
    if (kind === undefined) return;
    session.isEndSent ||= this.isConnected;
    this.#queries.sendChange({ kind, session: id });
  }

  #sendOpening(id: number, opening: Opening): void {
    const { nonce, ttlMs, label } = opening.request;
    // A node that has ended opens no session, and its answer says why.
    const hasEnded = this.view?.role === 'quarantined' || this.view?.role === 'failed';
    opening.isHeld = this.#nodeLevel < servedLevel && !hasEnded;
    if (!opening.isHeld) this.#queries.sendChange({ kind: 'open', id, nonce, ttlMs, label });
  }

  #nextId(): number {
    this.#ids += 1;
    return this.#ids;
  }
}
