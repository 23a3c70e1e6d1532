import { type MemberId, nodeIdOf } from '../../raft/index.ts';
import type { Identity } from '../../storage/index.ts';
import {
  type Answer,
  firstLevel,
  type HoldName,
  knownLevels,
  type LevelRange,
  type Release,
  type RevokedHold,
  type Sequence,
  type SessionId,
  type SessionRequest,
  servedLevel,
} from '../commands/index.ts';
import type { LastAnswers, ReportedEnd } from '../gateway/index.ts';
import {
  type AdminOutcome,
  type AdminRequest,
  awaitsLevel,
  diskLow,
  type EventsQuery,
  type Failure,
  fullLeader,
  type Gateway,
  lacksAnswers,
  type NodeStatus,
  type NodeSummary,
  nodeFull,
  type OpenOutcome,
  type OpenRequest,
  type PageLimits,
  type Query,
  type QueryOutcome,
  type Route,
  type SessionListener,
} from '../gateway/index.ts';
import type { NodeFigures } from '../metrics/index.ts';
import { refusalOfFounders } from './bootstrap/founder-record.ts';
import { figuresOf } from './figures.ts';
import { describeUnfitness } from './fitness/unfitness.ts';
import { thresholdsFor } from './health/thresholds.ts';
import { levelsOf } from './levels/level-support.ts';
import { NodeLifecycle, type StartOutcome } from './lifecycle.ts';
import type { RuntimeOptions } from './options.ts';
import type { Replica } from './replica.ts';
import { ContentionWatches } from './requests/contention-watches.ts';
import { PendingRequests } from './requests/pending-requests.ts';
import { Queries } from './requests/queries.ts';
import { digestOf } from './state/row-codec.ts';
import { checkupOf } from './status/checkup.ts';
import { isDiskLow } from './status/disk-watch.ts';
import { hasPlace, roleOf, sicknessField, statusOf } from './status/node-status.ts';

/** After this many election timeouts without a confirmation, a linearizable query fails. */
const queryElections = 5;

/** Tries wait for a leftover lock this much longer than its TTL at most, in milliseconds. A disk that hangs ends no session. */
const leftoverMarginMs = 10_000;

/** For how many milliseconds the route is taken to stay as it is, unless the status changes. */
const routeEveryMs = 10;

/**
 * One node: opens its store, becomes a member, and handles the requests of its sessions. It stops for good at the first
 * storage error or violated invariant, and then leaves its data unchanged.
 */
export class Runtime implements Gateway {
  readonly #options: RuntimeOptions;
  readonly #pendingRequests: PendingRequests;
  readonly #queries: Queries;
  readonly #watches: ContentionWatches;
  readonly #lifecycle: NodeLifecycle;
  readonly #startedAtWall: number;
  /** Undefined until this node is a member. */
  #replica: Replica | undefined;
  #route: { readonly found: Route; readonly foundAt: number } = { found: 'down', foundAt: Number.NEGATIVE_INFINITY };
  /** A request may have seen a change that is over before the watchers look. */
  #routeChanges = 0;

  constructor(options: RuntimeOptions) {
    this.#options = options;
    const { clock, limits } = options;
    this.#startedAtWall = clock.wall();
    const wake = (): void => this.#replica?.driver.wake();
    this.#pendingRequests = new PendingRequests({
      clock,
      limits,
      timings: options.timings,
      wake,
      level: () => this.level,
    });
    const expectsRequests = (): boolean => this.#pendingRequests.isClusterInUse;
    const slices = { clock, wake, expectsRequests, sliceMs: limits.querySliceMs };
    this.#queries = new Queries(clock, options.timings.electionTimeoutMs * queryElections, slices, limits);
    this.#watches = new ContentionWatches({
      clock: options.clock,
      perSessionMax: options.limits.table.holdsPerSessionMax,
      views: () => this.#replica?.views,
      listenerOf: (session) => this.#pendingRequests.listenerOf(session),
    });
    const trackers = { pendingRequests: this.#pendingRequests, queries: this.#queries, watches: this.#watches };
    this.#lifecycle = new NodeLifecycle(options, trackers, (replica) => {
      this.#replica = replica;
    });
  }

  /** Opens the store and joins the cluster. Also succeeds for blank and quarantined nodes; see `status`. */
  start(done: (outcome: StartOutcome) => void): void {
    this.#lifecycle.start(done);
  }

  /**
   * Calls back when this node's start is committed and applied here, or with a failure. At once if either is the case
   * already.
   */
  whenReady(done: (outcome: StartOutcome) => void): void {
    this.#lifecycle.whenReady(done);
  }

  /** Whether this node can serve: it is a member, has caught up with the cluster once, and reaches a leader. */
  get isReady(): boolean {
    return this.#lifecycle.isReady;
  }

  /** Like `isReady`, but also true while a write exceeds `diskStallTimeout`. */
  get isConnected(): boolean {
    return this.#lifecycle.isConnected;
  }

  /** Whether this node lacks entries that the majority has had for too long. */
  get isBehind(): boolean {
    return this.#replica?.voters.isBehind === true;
  }

  /** Succeeds if the other working voters are a majority without this node. */
  canStop(done: (outcome: AdminOutcome) => void): void {
    this.administer({ kind: 'can-stop', nodeId: this.#options.nodeId }, (outcome) => {
      const replica = this.#lifecycle.runningReplica;
      if (outcome.ok || replica === undefined || replica.fitness.reachesLeader) return done(outcome);
      done({ ok: false, failure: { code: 'NOT_READY', text: replica.voters.outage || outcome.failure.text } });
    });
  }

  /** Whether the admission of this node is complete, so that the next node can be restarted. */
  get hasPlace(): boolean {
    return this.#replica !== undefined && hasPlace(this.#replica.status, this.#replica.applied);
  }

  /**
   * Calls `watcher` when the status or the readiness may have changed: with the leader and the members, when the node has
   * caught up or ended, and regularly while it is a member. Returns a function that ends the watch.
   */
  watchStatus(watcher: () => void): () => void {
    return this.#lifecycle.statusWatchers.add(watcher);
  }

  /** Every request asks for it, and finding it out takes longer than the rest of the request. */
  get route(): Route {
    return this.#options.clock.now() - this.#route.foundAt < routeEveryMs ? this.#route.found : this.#findRoute();
  }

  #findRoute(): Route {
    const open = this.#pendingRequests.waitsForSpace ? 'disk-full' : 'open';
    const found = this.isReady ? open : 'down';
    if (found !== this.#route.found) this.#routeChanges += 1;
    this.#route = { found, foundAt: this.#options.clock.now() };
    return found;
  }

  watchRoute(changed: () => void): void {
    const read = (): string => `${this.#findRoute()} ${this.#routeChanges} ${this.#replica?.term}`;
    let known = read();
    this.watchStatus(() => {
      const former = known;
      known = read();
      if (known !== former) changed();
    });
  }

  /** Whether the disk has too little free space for new locks and sessions. */
  get isDiskLow(): boolean {
    return isDiskLow(this.#options);
  }

  /** Why requests wait although a leader is known. Undefined if no reason is known. */
  get blockage(): Failure | undefined {
    const replica = this.#lifecycle.runningReplica;
    const leader = replica?.status.leader;
    if (replica === undefined || leader === undefined) return undefined;
    const { canServe, sickness } = replica.fitness;
    if (!canServe)
      return { code: 'CONNECTION', text: `node ${this.#options.nodeId} ${sickness && describeUnfitness(sickness)}` };
    if (this.#pendingRequests.waitsForSpace) return fullLeader(nodeIdOf(leader));
    return this.isConnected && this.level < this.#servedLevel ? awaitsLevel(this.level) : undefined;
  }

  get #servedLevel(): number {
    return this.#options.servedLevel ?? servedLevel;
  }

  /**
   * For a node that knows no leader: whether no other node answers it either. Followers do not talk to each other, but
   * a voter asks for votes at least once in two election timeouts, so a longer silence means that nobody has replied.
   */
  get isAlone(): boolean {
    const { clock, timings } = this.#options;
    const replica = this.#lifecycle.runningReplica;
    if (replica?.heardAt === undefined || this.summary().role === 'learner') return false;
    return clock.now() - replica.heardAt >= thresholdsFor(timings.electionTimeoutMs).aloneMs;
  }

  get lastChangeIndex(): number | undefined {
    return this.#replica?.applier.table.adminChanges.lastIndex;
  }

  get level(): number {
    return this.#replica?.applier.table.level ?? firstLevel;
  }

  get isSealed(): boolean {
    return this.#replica?.isSealed === true;
  }

  get fleetTtlMs(): number | undefined {
    return (this.#replica?.applier.table.founders ?? this.#options.founders)?.ttlMax;
  }

  /** Milliseconds since the start of the current write to the log; 0 if there is none. */
  get writeMs(): number {
    return this.#replica?.driver.writeMs ?? 0;
  }

  /** A client that belongs to this cluster has dialled this node, which is blank. */
  dialledByClientOf(clusterId: string): void {
    this.#lifecycle.dialledByClientOf(clusterId);
  }

  /** This node is about to stop, so it does not accept a transfer of leadership any more. */
  retire(): void {
    this.#replica?.fitness.retire();
  }

  /**
   * Transfers leadership, stops, and closes the store. `done` is called after `deadlineMs` at the latest. End all
   * sessions before.
   */
  stop({ deadlineMs }: { readonly deadlineMs: number }, done: () => void): void {
    this.#lifecycle.stop(deadlineMs, done);
  }

  summary(): NodeSummary {
    const { phase, members } = this.#lifecycle;
    const core = this.#replica?.status;
    const hasEnded = phase === 'quarantined' || phase === 'failed' || phase === 'stopped';
    const role = core === undefined ? 'blank' : roleOf(core, this.#replica?.applied);
    return {
      nodeId: this.#options.nodeId,
      clusterId: members?.identity.clusterId,
      role: hasEnded ? phase : role,
      leader: hasEnded || core?.leader === undefined ? undefined : nodeIdOf(core.leader),
      members: members?.addresses ?? [],
    };
  }

  status(): NodeStatus {
    const { phase, reason, members } = this.#lifecycle;
    const replica = this.#replica;
    const table = replica?.applier.table;
    const fitness = phase === 'member' ? replica?.fitness : undefined;
    const status = statusOf({
      summary: this.summary(),
      core: replica?.status,
      applied: replica?.applied,
      addressOf: (member) => members?.provenProcess(member)?.address,
      reason,
      levelsOf: (member) => this.#levelsOf(member),
      sicknessOf: (member) => fitness?.sicknessOf(member),
      faultOf: (member, core) => (phase === 'member' ? replica?.voters.faultOf(member, core) : undefined),
      level: table?.level,
      levels: this.#options.levels ?? knownLevels,
      settings: table?.memberSettings,
      now: this.#options.clock.now(),
    });
    const { accessRules } = this.#options;
    const sickness = fitness?.sickness;
    // A node in a thread reports its status twice a second, so the object is extended instead of copied.
    const known = Object.assign(
      status,
      { isDiskLow: this.isDiskLow },
      sicknessField(sickness && describeUnfitness(sickness)),
    );
    const full = accessRules === undefined ? known : Object.assign(known, { accessRules: accessRules() });
    if (table === undefined) return full;
    const founders = table.founders ?? this.#lifecycle.logged?.founders;
    return Object.assign(full, {
      isSealed: this.isSealed,
      succeeds: table.seal.succeeds,
      founders: founders?.nodeIds ?? this.#options.founders?.nodeIds,
      firstToken: founders?.above,
    });
  }

  /** Whether no session was ever opened in the cluster of this node, so that its data are worth nothing. */
  get isUnused(): boolean {
    return this.#replica?.applier.table.hasHadSessions === false && this.#lifecycle.logged?.isUsed !== true;
  }

  /** Why the cluster of this node cannot have the founders of its options. */
  get refusalOfFounders(): Failure | undefined {
    const { founders } = this.#options;
    const replica = this.#replica;
    if (founders === undefined || replica === undefined) return undefined;
    return refusalOfFounders(founders, replica.applier.table, replica.configuration.configuration.voters);
  }

  /** The addresses of nodes of other clusters that this node has met lately. Only in a cluster with founders. */
  get otherClustersAt(): readonly string[] {
    return this.#lifecycle.otherClustersAt;
  }

  get mayBeCopy(): boolean {
    return this.#lifecycle.mayBeCopy;
  }

  /** What the metrics of this node show at this moment. */
  figures(): NodeFigures {
    return figuresOf({ options: this.#options, status: this.status(), replica: this.#replica });
  }

  #levelsOf(member: MemberId): LevelRange | undefined {
    const { members } = this.#lifecycle;
    if (member === members?.self) return this.#options.levels ?? knownLevels;
    const hello = members?.introductionOf(member);
    return hello && levelsOf(hello);
  }

  /**
   * A digest of the lock table and the index that it belongs to. Equal tables have equal digests. For tests and
   * administrators.
   */
  digest(): { readonly appliedIndex: number; readonly digest: string } | undefined {
    const applier = this.#replica?.applier;
    if (applier === undefined) return undefined;
    return { appliedIndex: applier.head.position.index, digest: digestOf(applier.table) };
  }

  open(request: OpenRequest, listener: SessionListener, done: (outcome: OpenOutcome) => void): void {
    const failure = this.#unserved();
    if (failure !== undefined) return this.#soon(() => done({ ok: false, failure }));
    const { nonce, ttlMs, label, isHome } = request;
    const identity = this.#lifecycle.members?.identity;
    // A node's own session must name its process. Otherwise it would not end when the node starts again.
    const notYet: Failure = { code: 'NOT_READY', text: 'this node is still opening its data' };
    if (isHome && identity === undefined) return this.#soon(() => done({ ok: false, failure: notYet }));
    const hasRow = this.#replica?.views.canRecordStartOf(this.#options.nodeId) !== false;
    const home = isHome && hasRow && identity !== undefined ? homeOf(identity) : undefined;
    // A client that needs the level waits for it by itself.
    const level = isHome ? this.#servedLevel : undefined;
    this.#pendingRequests.open({ kind: 'open', nonce, ttlMs, home, label }, listener, done, level);
    this.#replica?.driver.wake();
  }

  /**
   * The listener does not wait for this session any more. If the session is opened nevertheless, it expires after its
   * TTL.
   */
  forgetOpening(nonce: string, listener: SessionListener): void {
    this.#pendingRequests.forgetOpening(nonce, listener);
  }

  get pages(): PageLimits {
    return this.#options.limits.pages;
  }

  get openRequestsMax(): number {
    return this.#options.limits.openRequestsMax;
  }

  /** A full disk comes first, because it also refuses work that has begun. */
  refusal(): Failure | undefined {
    if (this.isDiskLow) return diskLow(this.#options.nodeId);
    return this.#pendingRequests.hasRoom ? undefined : nodeFull(this.openRequestsMax);
  }

  /** `sender`: stands for the connection of the request, or by default for this process. Senders take turns. */
  submit(request: SessionRequest, sender: object = this): void {
    this.#pendingRequests.submit(request, sender);
    this.#replica?.driver.wake();
  }

  submitWith(release: Release, write: Sequence): void {
    this.#pendingRequests.submitWith(release, write);
  }

  forget(session: SessionId, sequence: Sequence): void {
    this.#pendingRequests.forget(session, sequence);
  }

  beat(session: SessionId, counter: number): void {
    if (this.#replica === undefined) return;
    this.#pendingRequests.beat({ session, counter });
    this.#replica.driver.wake();
  }

  end(session: SessionId, isLost: boolean): void {
    this.#pendingRequests.end(session, isLost);
    this.#replica?.driver.wake();
  }

  watchHold(session: SessionId, hold: HoldName): void {
    this.#watches.add(session, hold);
  }

  unwatchHold(session: SessionId, { token }: HoldName): void {
    this.#watches.drop(session, token);
  }

  query(query: Query, answered: (outcome: QueryOutcome) => void): void {
    const done = (outcome: QueryOutcome): void =>
      answered(outcome.ok ? { ...outcome, clusterId: this.#lifecycle.members?.identity.clusterId } : outcome);
    if (query.kind === 'status') {
      const checkup = checkupOf(this.#options, this.#replica);
      const status = {
        ...this.status(),
        time: this.#options.clock.wall(),
        fleetTtlMs: this.fleetTtlMs,
        checkup,
        ...this.#leftovers(),
      };
      return this.#soon(() => done({ ok: true, value: status, appliedIndex: status.appliedIndex }));
    }
    const failure = this.#unserved();
    if (failure !== undefined) return this.#soon(() => done({ ok: false, failure }));
    if (query.kind === 'events') return this.#readEvents(query, done);
    this.#queries.ask(query, done);
    this.#replica?.driver.wake();
  }

  administer(request: AdminRequest, done: (outcome: AdminOutcome) => void): void {
    const isOwnLeave = request.kind === 'leave' && request.nodeId === this.#options.nodeId;
    // The leader disconnects a member that it has removed, and its answer is usually lost with the connection. A refusal
    // can be outdated, so it counts only in place of that answer.
    const answered = (outcome: AdminOutcome): void => {
      const isUnanswered = !outcome.ok && outcome.failure.code === 'CONNECTION';
      done(isOwnLeave && isUnanswered && this.#lifecycle.isRefusedAsRemoved ? { ok: true } : outcome);
    };
    const replica = this.#replica;
    const failure = this.#unserved();
    if (failure === undefined && replica !== undefined) return replica.admin.administer(request, answered);
    const notYet: Failure = { code: 'NOT_READY', text: 'this node is blank: ask a member' };
    this.#soon(() => done({ ok: false, failure: failure ?? notYet }));
  }

  /**
   * Attaches the listener of a remote client to its session, which may have been opened at another node. Returns
   * `unknown` if this node's table does not have the session, or if the nonce is wrong; the client cannot tell which.
   * The same goes for a session that may have missed a revocation.
   */
  attach(session: SessionId, nonce: string, listener: SessionListener): ReportedEnd | undefined {
    const views = this.#replica?.views;
    if (views?.session(session)?.nonce !== nonce || views.mayLackRevocations(session)) return 'unknown';
    // The client registers its watches again on the new stream.
    this.#watches.dropAll(session);
    this.#pendingRequests.attach(session, nonce, listener);
    return undefined;
  }

  lacksAnswers(session: SessionId, nonce: string, last: LastAnswers): boolean {
    if (this.#replica === undefined) return false;
    const { views, lastSession } = this.#replica.applier.table;
    const known = views.session(session);
    if (known === undefined) return session > lastSession;
    // Only a table that has gone back gives an id to a second session.
    return known.nonce !== nonce || lacksAnswers(last, (sequence) => views.answerOf(session, sequence));
  }

  /** The revoked holds that a newly attached session has not acknowledged. Listeners only receive later revocations. */
  takenFrom(session: SessionId): readonly RevokedHold[] {
    return this.#replica?.views.takenFrom(session) ?? [];
  }

  /** See `Connections.connected`. */
  connected(session: SessionId, isOwn: boolean): void {
    this.#replica?.connections.connected(session, isOwn);
  }

  /** Tells the leader that the client may have died, unless another listener was attached since. Call it before `detach`. */
  disconnected(session: SessionId, listener: SessionListener): void {
    if (this.#pendingRequests.listenerOf(session) === listener) this.#replica?.connections.disconnected(session);
  }

  /** Has no effect if another listener was attached since. */
  detach(session: SessionId, listener: SessionListener): void {
    if (this.#pendingRequests.listenerOf(session) === listener) this.#watches.dropAll(session);
    this.#pendingRequests.detach(session, listener);
  }

  /** Whether another request can be accepted. */
  get hasRoom(): boolean {
    return this.#pendingRequests.hasRoom;
  }

  /** How many requests and expensive queries wait for their turn. See also `RequestLanes.sentByWindow`. */
  get backlog(): { readonly requests: number; readonly queries: number; readonly sentByWindow: number } {
    const { backlog: requests, sentByWindow } = this.#pendingRequests;
    return { requests, queries: this.#queries.backlog, sentByWindow };
  }

  /** Whether this node's table has an answer to the request already, including `queued`. */
  isKnown(session: SessionId, sequence: Sequence): boolean {
    return this.#replica?.views.answerOf(session, sequence) !== undefined;
  }

  /** The final answer to a repeated request, if this node's table has it. */
  finalAnswerTo(request: SessionRequest): Answer | undefined {
    return this.#replica?.views.finalAnswerTo(request);
  }

  /** See `Leftovers`. With other members, a session may be attached there. */
  #leftovers(): { readonly leftoverLocks?: readonly string[] } {
    if (this.#options.isShared !== true || this.#replica?.hasPeers !== false) return {};
    const { views, limitClock } = this.#replica;
    const ranMs = this.#options.clock.now() - limitClock.loadedAt;
    const isAway = (session: SessionId): boolean =>
      this.#pendingRequests.listenerOf(session) === undefined &&
      ranMs < (views.session(session)?.ttlMs ?? 0) + leftoverMarginMs;
    return { leftoverLocks: views.locksOfSessionsBefore(this.#startedAtWall, isAway) };
  }

  #readEvents(query: EventsQuery, done: (outcome: QueryOutcome) => void): void {
    const eventBuffer = this.#replica?.applier.eventBuffer;
    if (eventBuffer !== undefined) return this.#queries.events.ask(query, eventBuffer, done);
    const failure: Failure = { code: 'NOT_READY', text: 'this node is blank: nothing has happened here yet' };
    this.#soon(() => done({ ok: false, failure }));
  }

  /**
   * Why this node accepts no requests; undefined if it does. A blank node accepts them, and they wait until it is a
   * member.
   */
  #unserved(): Failure | undefined {
    const { failure, phase } = this.#lifecycle;
    if (failure !== undefined) return failure;
    return phase === 'new' ? { code: 'NOT_READY', text: 'this node was not started' } : undefined;
  }

  #soon(run: () => void): void {
    this.#options.clock.soon(run);
  }
}

const homeOf = ({ nodeId, incarnation, run }: Identity): { node: string; incarnation: string; run: number } => ({
  node: nodeId,
  incarnation,
  run,
});
