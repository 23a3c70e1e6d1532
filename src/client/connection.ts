import { firstLevel } from '../commands/index.ts';
import type { Failure } from '../gateway/index.ts';
import { report, type Timer } from '../platform/index.ts';
import type { ClientMessage, ServerMessage } from '../protocol/index.ts';
import { choose, type Occasion } from './choice/choose.ts';
import type { Decision, MoveReason } from './choice/decision.ts';
import { mayAllHaveStalled } from './choice/failover.ts';
import { isElecting, isUnreadyDespiteLeader, type NodeView } from './choice/node-view.ts';
import { failover } from './choice/thresholds.ts';
import { ClusterReplacement } from './cluster-replacement.ts';
import type { ConnectionEvents, ConnectionOptions, ServingNode } from './connection-options.ts';
import type { Targets } from './endpoints.ts';
import type { Confirmation, Link, LinkEvents, LinkFailure, LinkOptions } from './link.ts';
import { LowDiskWatch } from './low-disk-watch.ts';
import { Meter } from './meter.ts';
import { describeSickness, Move } from './move.ts';
import { NodeSearch, noLeader } from './node-search.ts';
import { Placement } from './placement.ts';
import { ResultWatch } from './result-watch.ts';
import { SickNodes } from './sick-nodes.ts';
import { SpareLink } from './spare-link.ts';

/** `link` is the link in use. Only its messages count. */
type State =
  | { readonly kind: 'new' | 'closed'; readonly link?: undefined }
  /** The first node that can serve is taken. */
  | { readonly kind: 'searching'; readonly link?: undefined }
  /** The client leaves only for a spare link that proves to be better. */
  | { readonly kind: 'served'; readonly link: Link }
  /** The same, while the node is given time to find a leader. */
  | { readonly kind: 'leaderless'; readonly link: Link }
  /** The node has been silent or without a leader for too long. Any node that can serve is taken, unless it recovers. */
  | { readonly kind: 'failing'; readonly link: Link; readonly since: number }
  /** The node is stopping or not among the targets any more, and serves until another one does. */
  | { readonly kind: 'redirected'; readonly link: Link }
  /** The node serves until another one has attached the sessions. */
  | { readonly kind: 'moving'; readonly link: Link; readonly move: Move };

const isStopping = ({ view }: Link): boolean => view?.role === 'stopped';

const stopping: LinkFailure = { text: 'it is stopping', code: undefined };
const lowDisk: LinkFailure = { text: 'it has too little disk space', code: 'NOT_READY' };

/**
 * Keeps a connection to a node that serves well. `Meter` measures, and `choose` decides. `NodeSearch` dials,
 * `SpareLink` keeps the second link, and this state machine changes the link in use.
 */
export class Connection {
  readonly replacement: ClusterReplacement;
  readonly #options: ConnectionOptions;
  readonly #events: ConnectionEvents;
  readonly #sick: SickNodes;
  readonly #lowDisks: LowDiskWatch;
  readonly #placement: Placement;
  readonly #results: ResultWatch;
  readonly #meter: Meter;
  readonly #search: NodeSearch;
  readonly #spare: SpareLink;
  #state: State = { kind: 'new' };
  /** The time limit of the present state. */
  #timer: Timer | undefined;
  #clusterId: string | undefined;
  /** The cluster of the nodes that this client was told to use, if any. */
  #expectedClusterId: string | undefined;
  #level = firstLevel;
  #hasBeenServed = false;

  constructor(options: ConnectionOptions, events: ConnectionEvents) {
    const { clock, random, pingIntervalMs } = options;
    this.#options = options;
    this.#events = events;
    this.#clusterId = options.clusterId;
    this.#sick = new SickNodes(clock);
    this.#lowDisks = new LowDiskWatch(clock);
    this.#placement = new Placement(clock, random, pingIntervalMs, this.#sick);
    this.#results = new ResultWatch({
      clock,
      lateMs: () => this.#meter.thresholdsAt(this.#comparableLink).lateMs,
      late: (result) => this.#spare.late(result),
    });
    const shared = { clock, pingIntervalMs, placement: this.#placement, sick: this.#sick };
    this.#meter = new Meter({
      ...shared,
      results: this.#results,
      canServe: (link) => this.#canServe(link),
      mayMove: () => events.mayMove(),
      balancers: () => this.#search.endpoints.balancers,
    });
    this.#search = new NodeSearch({
      options,
      events: this.#linkEvents(),
      overdue: (link, failure) => this.#onOverdue(link, failure),
      lastResort: (link) => this.#takeCandidate(link),
      timeLeftMs: () => events.timeLeftMs(),
      rankOf: this.#placement.rankOf,
      isSick: (nodeId) => this.#sick.has(nodeId),
      clusterAt: (endpoint) => this.replacement.successorAt(endpoint) ?? this.#expectedClusterId ?? this.#clusterId,
      links: () => [this.#link, this.#spare.link],
      isPatient: () => this.#isServedDuringStop,
      searching: () => this.#confirmSpare(),
    });
    this.#spare = new SpareLink({
      ...shared,
      random,
      logger: options.logger,
      meter: this.#meter,
      serving: () => this.#comparableLink,
      openRequests: () => events.openRequests(),
      kept: () => this.#search.closeOverdue(),
      dial: (endpoint, isUrgent) => this.#search.dialSpare(endpoint, isUrgent),
    });
    this.replacement = new ClusterReplacement({
      clock,
      endpoints: options.endpoints,
      isPinned: options.clusterId !== undefined,
      clusterId: () => this.#clusterId,
      linkOptions: (endpoint) => this.#search.inquiryOptions(endpoint),
      dismissed: (failure) => {
        const text = `this client cannot connect: ${failure.text}`;
        report(options.logger, { logLevel: 'error', text, about: { code: failure.code } });
        events.dismissed(failure);
      },
    });
  }

  /** Starts to look for a node, and keeps a connection until `close`. */
  start(): void {
    if (this.#isIn('new')) this.#startSearch({ kind: 'searching' });
  }

  /** Dials others from now on. The present node serves until one of them does, unless it is among them. */
  redirect(targets: Targets): void {
    const link = this.#link;
    this.#expectedClusterId = targets.clusterId;
    this.#search.redirect(targets, link);
    if (this.#isIn('new', 'closed')) return;
    const { endpoints } = this.#search;
    const spare = this.#spare.link;
    const isSameCluster = (targets.clusterId ?? this.#clusterId) === this.#clusterId;
    if (spare !== undefined && !(isSameCluster && endpoints.includes(spare.endpoint))) this.#spare.drop();
    this.#move?.target.close();
    if (link === undefined) this.#search.run();
    else if (!endpoints.includes(link.endpoint) || isStopping(link)) this.#startSearch({ kind: 'redirected', link });
    else if (this.#canServe(link)) this.#stayAt(link);
    else this.#startSearch({ kind: 'failing', link, since: this.#options.clock.now() });
  }

  /** Counts a request of a session, because a busy client moves to the leader. */
  requested(): void {
    if (this.#placement.requested() && this.view?.leader !== this.view?.nodeId) this.#spare.consider();
  }

  /** See `Gateway.heldBack`. During an election, no other node could take the request either. */
  heldBack(): void {
    if (this.view !== undefined && isUnreadyDespiteLeader(this.view)) this.#results.heldBack();
  }

  /** The latest status of the cluster, as told by the node that serves this client. */
  get view(): NodeView | undefined {
    return this.#link?.view;
  }

  /** How to ask the leader. Undefined if it serves this client, is not known, or is not for this client to dial. */
  get leaderInquiry(): LinkOptions | undefined {
    const { nodeId, leader, members = [] } = this.view ?? {};
    const address = members.find(({ id }) => id === leader && id !== nodeId)?.address;
    if (address === undefined || !this.#search.endpoints.includes(address)) return undefined;
    return this.#search.inquiryOptions(address);
  }

  /** The cluster that this client uses. Undefined before the first node has answered. */
  get clusterId(): string | undefined {
    return this.#clusterId;
  }

  /** The highest feature level of this cluster that a serving node has reported. It is kept while no node serves. */
  get level(): number {
    return this.#level;
  }

  /** Whether only nodes that know a leader are accepted. */
  get requiresLeader(): boolean {
    return this.#options.requireLeader;
  }

  /** The node that serves this client. */
  get server(): ServingNode | undefined {
    const { endpoint, view } = this.#link ?? {};
    return endpoint === undefined || view === undefined ? undefined : { endpoint, nodeId: view.nodeId };
  }

  get isConnected(): boolean {
    return this.#link !== undefined;
  }

  /** Set while the node that serves this client leaves a ping unanswered, until its link is given up. */
  get silence(): Failure | undefined {
    const link = this.#link;
    return link?.isSilent === true
      ? { code: 'CONNECTION', kind: 'silent', text: `${link.endpoint} does not answer` }
      : undefined;
  }

  /** Whether the node has too little disk space, and the time for a move to another one is over. */
  get lacksDiskSpace(): boolean {
    const { view } = this;
    if (view?.isDiskLow !== true) return false;
    if (!this.#mayChoose || view.members.length < 2) return true;
    const target = this.#move?.target ?? this.#spare.link;
    const mayLeave = target?.view?.isDiskLow === false && this.#events.mayMove() && !this.#placement.isRefused;
    const graceMs =
      failover.lowDiskWaitMs + (mayLeave ? failover.attachWaitMs + view.spreadMs : this.#search.crowdWaitMs);
    return this.#lowDisks.lowMs >= graceMs;
  }

  /** Why no node serves this client, with the reason for each endpoint. */
  get failure(): Failure {
    return this.replacement.dismissal ?? this.#search.failure;
  }

  /** Returns false if no node serves this client at the moment. The message is then dropped. */
  send(message: ClientMessage): boolean {
    const link = this.#link;
    if (link === undefined) return false;
    this.#results.sent(message);
    link.send(message);
    return true;
  }

  close(): void {
    const links = [this.#link, this.#move?.target];
    this.#enter({ kind: 'closed' });
    this.replacement.reset();
    this.#search.close();
    this.#results.reset();
    this.#spare.close();
    for (const link of links) link?.closeForGood();
  }

  get #link(): Link | undefined {
    return this.#state.link;
  }

  get #move(): Move | undefined {
    return this.#state.kind === 'moving' ? this.#state.move : undefined;
  }

  get #mayChoose(): boolean {
    return this.#options.requireLeader && !this.#search.endpoints.isFixed;
  }

  /** The link in use, while this client may choose among the nodes, and is neither searching nor moving. */
  get #comparableLink(): Link | undefined {
    return this.#mayChoose && this.#isIn('served', 'leaderless') ? this.#link : undefined;
  }

  get #isServedDuringStop(): boolean {
    const link = this.#link;
    return link !== undefined && isStopping(link) && this.#canServe(link) && !link.isSilent;
  }

  get #needsNode(): boolean {
    return this.#isIn('searching', 'failing', 'redirected');
  }

  #isIn(...kinds: readonly State['kind'][]): boolean {
    return kinds.includes(this.#state.kind);
  }

  #canServe({ view }: Link): boolean {
    return view !== undefined && (view.isReady || !this.#options.requireLeader);
  }

  #choose(occasion: Occasion): Decision {
    return choose(occasion, this.#meter.measure(this.#link, this.#spare.link));
  }

  #linkEvents(): LinkEvents {
    return {
      accepted: (link) => this.#onAccepted(link),
      viewed: (link, view) => this.#onClusterView(link, view),
      described: () => this.replacement.learn(this.#link?.facts),
      received: (link, message) => this.#onMessage(link, message),
      answered: (link, roundTripMs) => this.#onPong(link, roundTripMs),
      // The answer of the link in use may be waiting as well, if this process was slow.
      confirmed: (link, confirmation) => this.#options.clock.soon(() => this.#onConfirmation(link, confirmation)),
      silent: (link, isLast) => this.#onSilence(link, isLast),
      closed: (link, failure) => this.#onLinkEnded(link, failure),
    };
  }

  #onAccepted(link: Link): void {
    // From here on only this cluster is accepted: another one may be started at the same addresses. A node accepts a
    // client of another cluster only if its own one succeeds that cluster.
    this.#clusterId ??= link.clusterId;
    this.#search.setDeadline(link);
  }

  #onClusterView(link: Link, view: NodeView): void {
    if (this.#search.isCandidate(link)) this.#onCandidateView(link, view);
    else if (link === this.#link) this.#onServingView(link, view);
    else this.#spare.changed();
    if (isStopping(link)) this.#onStopAnnounced(link, view);
  }

  #onServingView(link: Link, view: NodeView): void {
    this.#learnFrom(link, view);
    if (!isUnreadyDespiteLeader(view)) this.#results.endHoldingBack();
    if (!this.#isIn('redirected', 'moving')) this.#stayAt(link);
    else if (this.#isIn('redirected') && !this.#canServe(link)) this.#search.resume();
    this.#events.viewed();
  }

  /** A node that stops goes on serving for a while, so the client keeps its link until another one is ready. */
  #onStopAnnounced(link: Link, view: NodeView): void {
    this.#spare.dismissed(view);
    if (link === this.#link && this.#isIn('redirected', 'moving')) return;
    const mustWait = link === this.#comparableLink && this.#choose({ kind: 'serving-ended' }).action === 'search';
    if (!mustWait) return this.#search.giveUp(link, stopping);
    if (this.#spare.link === undefined) return this.#startSearch({ kind: 'redirected', link });
    this.#enter({ kind: 'redirected', link });
    this.#confirmSpare();
    this.#search.runLater();
  }

  #onCandidateView(link: Link, view: NodeView): void {
    const search = this.#search;
    if (this.#canServe(link) && !this.#needsNode) return this.#keepAsSpare(link);
    search.endpoints.learn(view, link.endpoint);
    if (!this.#canServe(link)) {
      // It was asked to confirm a read, but its leader has failed. Heartbeats that wait at a node reach the next one soonest.
      if (this.#needsNode && link.isUnconfirmed && isElecting(view)) return this.#takeCandidate(link);
      // A balancer has chosen the node that this client is waiting for already.
      const isSameNode = view.nodeId === this.view?.nodeId && !this.#isIn('redirected');
      return isSameNode ? search.giveUp(link, noLeader) : search.setDeadline(link, failover.leaderWaitMs);
    }
    // A client that has been served takes any node, because its heartbeats cannot wait.
    const mayPassOver = !this.#hasBeenServed && this.#mayChoose;
    const isBehindBalancer = search.endpoints.balancers.length > 0;
    if (mayPassOver && this.#lowDisks.passesOver(view, isBehindBalancer)) return search.giveUp(link, lowDisk);
    const mayStay = this.#isIn('failing') && mayAllHaveStalled(this.#meter.measure(this.#link, this.#spare.link), view);
    if (!mayStay) return this.#takeCandidate(link);
    search.setDeadline(link);
    link.confirm();
  }

  #takeCandidate(link: Link): void {
    this.#search.take(link);
    this.#finishSearchAt(link);
  }

  #onMessage(link: Link, message: ServerMessage): void {
    const state = this.#state;
    if (link === state.link) {
      this.#results.received(message);
      this.#events.received(message);
    }
    if (state.kind !== 'moving' || state !== this.#state) return;
    const wasOpen = state.move.outcome === 'open';
    if (link === state.link) state.move.receivedFromFormer(message);
    else if (link === state.move.target) state.move.receivedFromTarget(message);
    if (wasOpen) this.#continueMove(state.link, state.move);
  }

  #onPong(link: Link, roundTripMs: number): void {
    if (link.view !== undefined) this.#placement.measured(link.view.nodeId, roundTripMs);
    if (link !== this.#link) this.#spare.changed();
    if (link === this.#link && this.#isIn('failing')) this.#stayAt(link);
  }

  #onConfirmation(link: Link, confirmation: Confirmation): void {
    if (this.#search.isCandidate(link)) {
      if (!confirmation.isCurrent || !this.#canServe(link)) return;
      return this.#needsNode ? this.#takeCandidate(link) : this.#keepAsSpare(link);
    }
    if (this.#needsNode) this.#search.rememberIfLeaderless(link);
    const reason = this.#spare.confirmed(link, confirmation);
    if (link !== this.#spare.link || !confirmation.isCurrent || !this.#canServe(link)) return;
    if (reason === undefined && !this.#needsNode) return;
    this.#spare.takeOver(reason === undefined || reason.kind === 'sick' ? 'does not serve' : 'is worse');
    if (reason === undefined) this.#finishSearchAt(link);
    else this.#startMove(link, reason);
  }

  #onSilence(link: Link, isLast: boolean): void {
    if (link !== this.#link) return;
    if (this.#isIn('redirected')) return this.#search.resume();
    if (!this.#isIn('served', 'leaderless')) return;
    if (isLast) this.#startSearch({ kind: 'failing', link, since: this.#options.clock.now() - link.silentMs });
    else this.#spare.probe();
  }

  #onLinkEnded(link: Link, failure: LinkFailure): void {
    const [serving, move] = [this.#link, this.#move];
    const wasSearching = link === serving && this.#isIn('redirected');
    if (this.#search.isCandidate(link)) this.#search.failed(link);
    else if (![serving, this.#spare.link, move?.target].includes(link)) return;
    else if (link.view !== undefined) this.#sick.linkEnded(link.view.nodeId, link === serving);
    this.#placement.failed(link.endpoint);
    this.#search.endpoints.failed(link.endpoint, failure);
    this.#options.logger.debug({ endpoint: link.endpoint, text: failure.text }, 'a link to a node ended');
    if (!this.#hasBeenServed && this.#search.endpoints.areAllDenying) this.#options.denied?.();
    if (this.#isIn('closed')) return;
    if (failure.code === 'SHUTTING_DOWN') this.#spare.refusedDuringStop(link.endpoint);
    if (link === this.#spare.link) this.#spare.take();
    if (link === move?.target && serving !== undefined) return this.#cancelMove(serving, move, failure.text);
    if (link === serving && move !== undefined) return this.#adopt(move.target, move.reason, move);
    if (link === serving) {
      this.#enter({ kind: 'searching' });
      this.#results.reset();
      this.#spare.restart();
      this.#options.lost?.();
    }
    const ready = link === serving ? this.#search.candidates.find((each) => this.#canServe(each)) : undefined;
    if (ready !== undefined && this.#isIn('searching')) this.#takeCandidate(ready);
    this.#continueSearch(link, failure, wasSearching);
  }

  #onOverdue(link: Link, failure: LinkFailure): void {
    this.#placement.failed(link.endpoint);
    this.#search.endpoints.failed(link.endpoint, failure);
    this.#continueSearch(link, failure, false);
  }

  #continueSearch(link: Link, failure: LinkFailure, wasSearching: boolean): void {
    if (this.#isIn('searching')) this.#fallBackOnSpare();
    if (this.#needsNode && (this.#hasBeenServed || this.#options.isUsedAtOnce === true)) {
      this.replacement.failed(link.endpoint, failure, link.clusterId !== undefined);
    }
    if (!this.#needsNode) return;
    if (wasSearching) this.#search.resume();
    else this.#search.run();
  }

  #enter(state: State): void {
    this.#timer?.cancel();
    this.#state = state;
  }

  #startSearch(state: State & { readonly kind: 'searching' | 'failing' | 'redirected' }): void {
    this.#enter(state);
    this.#search.run();
  }

  /** Enters the state that fits the view of this link, which is in use from now on. */
  #stayAt(link: Link): void {
    if (this.#canServe(link)) {
      this.#enter({ kind: 'served', link });
      this.#search.finish();
      this.#search.endpoints.succeeded(link.endpoint);
      this.replacement.reset();
      this.#spare.consider();
    } else if (link !== this.#link || !this.#isIn('leaderless', 'failing')) {
      this.#awaitLeader(link);
    }
  }

  #awaitLeader(link: Link): void {
    const { clock, pingIntervalMs } = this.#options;
    const since = clock.now();
    this.#enter({ kind: 'leaderless', link });
    this.#search.finish();
    this.#timer = clock.after(failover.leaderWaitMs, () => {
      this.#spare.probe();
      const waitMs = Math.max(this.#search.crowdWaitMs, this.#spare.link === undefined ? 0 : pingIntervalMs);
      this.#timer = clock.after(waitMs, () => this.#onLeaderOverdue(link, since));
    });
  }

  #onLeaderOverdue(link: Link, since: number): void {
    const { clock, pingIntervalMs } = this.#options;
    const { action } = this.#choose({ kind: 'leader-overdue', waitedMs: clock.now() - since });
    if (action === 'search') return this.#startSearch({ kind: 'failing', link, since });
    this.#spare.probe();
    this.#timer = clock.after(pingIntervalMs, () => this.#onLeaderOverdue(link, since));
  }

  #finishSearchAt(target: Link): void {
    const state = this.#state;
    if (state.kind === 'redirected') return this.#startMove(target, { kind: 'redirected' });
    if (state.kind !== 'failing') return this.#adopt(target, { kind: 'ended' });
    const waitedMs = this.#options.clock.now() - state.since;
    const decision = this.#choose({ kind: 'node-found', waitedMs, leader: target.view?.leader, isSlow: target.isSlow });
    this.#startMove(target, decision.action === 'move' ? decision.reason : { kind: 'outage' });
  }

  /** Changes the link at once if the sessions could not go on at the former one anyway. */
  #startMove(target: Link, reason: MoveReason): void {
    const link = this.#link;
    const isOtherMember = target.clusterId === this.#clusterId && target.view?.nodeId !== this.view?.nodeId;
    if (link === undefined || !isOtherMember) return this.#adopt(target, reason);
    const move = new Move(target, reason, this.#events.sessions());
    this.#enter({ kind: 'moving', link, move });
    this.#search.finish();
    this.#limitMove(link, move, failover.attachWaitMs + this.#search.crowdWaitMs);
    this.#continueMove(link, move);
  }

  #limitMove(link: Link, move: Move, ms: number): void {
    this.#timer?.cancel();
    this.#timer = this.#options.clock.after(ms, () => this.#continueMove(link, move, true));
  }

  #continueMove(link: Link, move: Move, isOverdue = false): void {
    const { outcome, target, reason } = move;
    if (outcome === 'open' && !isOverdue) return;
    const { action, why } = this.#choose({ kind: 'attachment', reason, outcome, isOverdue });
    if (action === 'move') return this.#adopt(target, reason, move);
    if (action === 'wait') return this.#limitMove(link, move, this.#options.pingIntervalMs);
    if (outcome === 'refused') this.#placement.refused();
    this.#cancelMove(link, move, why);
  }

  #cancelMove(link: Link, { target, reason, outcome }: Move, why: string): void {
    this.#options.logger.debug({ endpoint: target.endpoint, outcome, why }, 'a move to another node is cancelled');
    if (outcome === 'open') this.#placement.failed(target.endpoint);
    if (reason.kind === 'redirected' || isStopping(link)) this.#startSearch({ kind: 'redirected', link });
    else this.#stayAt(link);
    target.close();
  }

  #fallBackOnSpare(): void {
    const link =
      this.#choose({ kind: 'serving-ended' }).action === 'move' ? this.#spare.takeOver('has ended') : undefined;
    if (link !== undefined) this.#adopt(link, { kind: 'ended' });
  }

  /** During a search, the spare link takes over when its node confirms that it can serve. */
  #confirmSpare(): void {
    const spare = this.#spare.link;
    if (spare === undefined) return;
    if (!this.#canServe(spare)) this.replacement.failed(spare.endpoint, noLeader, true);
    spare.confirm();
  }

  #keepAsSpare(link: Link): void {
    this.#search.take(link);
    if (link.clusterId === this.#clusterId && !this.#isIn('moving')) return this.#spare.keep(link);
    this.#placement.failed(link.endpoint);
    link.close();
  }

  #adopt(link: Link, reason: MoveReason, move?: Move): void {
    const [former, node] = [this.#link, link.view?.nodeId];
    if (former?.view !== undefined) this.#recordDeparture(former.view, node, reason);
    this.#options.logger.debug({ endpoint: link.endpoint, node }, 'a node serves this client');
    this.#hasBeenServed = true;
    this.#placement.arrived();
    this.replacement.learn(link.facts);
    const isOtherCluster = this.#followCluster(link);
    if (isOtherCluster || this.#spare.link?.view?.nodeId === node) this.#spare.drop();
    this.#results.reset();
    this.#spare.restart();
    if (link.view !== undefined) this.#learnFrom(link, link.view);
    this.#stayAt(link);
    if (reason.kind === 'placement' || reason.kind === 'low-disk') this.#spare.moved();
    // A session sends nothing until it is attached, so no other result could become late.
    for (const { id, nonce } of this.#events.sessions()) {
      if (move?.awaits(id) === true) this.#results.sent({ kind: 'attach', session: id, nonce });
    }
    this.#events.connected(isOtherCluster, move?.sessions);
    for (const message of move?.messages ?? []) this.#onMessage(link, message);
    former?.close();
  }

  #learnFrom(link: Link, view: NodeView): void {
    this.#search.learn(view, link.endpoint);
    if (this.#canServe(link)) this.#level = Math.max(this.#level, view.level ?? firstLevel);
    this.#lowDisks.servedBy(view);
  }

  /** Returns whether the node belongs to another cluster than the former ones. */
  #followCluster(link: Link): boolean {
    const former = this.#clusterId;
    const clusterId = link.clusterId ?? former;
    if (clusterId === former) return false;
    this.#clusterId = clusterId;
    this.#level = firstLevel;
    this.#options.logger.warn(
      { clusterId, former },
      'a new cluster has taken the place of the former one: all sessions have ended',
    );
    return true;
  }

  #recordDeparture({ nodeId: from }: NodeView, to: string | undefined, reason: MoveReason): void {
    if (from === to || (reason.kind !== 'sick' && reason.kind !== 'low-disk')) return;
    const why =
      reason.kind === 'sick' ? { reason: describeSickness(reason), ...reason.measured } : { reason: lowDisk.text };
    this.#sick.add(from);
    this.#options.logger.info({ from, to, ...why }, 'this client leaves a sick node');
  }
}
