import { firstLevel, knownLevels, type LevelRange } from '../commands/index.ts';
import type { Failure } from '../gateway/index.ts';
import type { Clock, Logger, Random, Timer } from '../platform/index.ts';
import type { ClientMessage, ClusterView, ServerMessage } from '../protocol/index.ts';
import type { TlsSecurity } from '../transport/index.ts';
import { Attempts, type AttemptTerms } from './attempts.ts';
import { Endpoints, type Targets } from './endpoints.ts';
import { type Dial, Link, type LinkEvents, type LinkFailure, type LinkOptions } from './link.ts';
import { Placement } from './placement.ts';
import { SpareLink } from './spare-link.ts';
import { Succession } from './succession.ts';

export interface ConnectionOptions extends Targets {
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
  readonly label: string;
  readonly insecure: boolean;
  /** See `ConnectOptions` of the transport. */
  readonly tls?: TlsSecurity | undefined;
  readonly token?: string | undefined;
  /** Only nodes of this cluster are accepted. Absent: the cluster of the first node that is reached. */
  readonly clusterId: string | undefined;
  /** False: also accepts a node that knows no leader. */
  readonly requireLeader: boolean;
  /** See `LinkOptions`. */
  readonly pingIntervalMs: number;
  /** Opens a stream to a node. */
  readonly dial: Dial;
  /** Called if all nodes refuse the certificate or token of this client before one has accepted it. */
  readonly denied?: (() => void) | undefined;
  /** Called when the connection to the node that served this client has ended. */
  readonly lost?: (() => void) | undefined;
}

export interface ConnectionEvents {
  /**
   * Another node serves this client. Everything that is unanswered must be sent again. `isOtherCluster`: the node belongs
   * to a cluster that has taken the place of the former one, and does not know its sessions.
   */
  connected(isOtherCluster: boolean): void;
  received(message: ServerMessage): void;
  /** See `Succession.dismissal`. The search for a node goes on. */
  dismissed(failure: Failure): void;
  /** False while a change of the node would fail a call. The client then moves only if it has to. */
  mayMove(): boolean;
}

/** The node that serves a client. */
export interface ServingNode {
  readonly nodeId: string;
  /** `host:port`. */
  readonly endpoint: string;
}

const noLeader: LinkFailure = { text: 'it knows no leader', code: 'NOT_READY' };
const noResponse: LinkFailure = { text: 'it does not respond', code: 'NOT_READY' };

/** How long a node without a leader may take to find one before another node is tried, in milliseconds. */
const leaderWaitMs = 1_000;

/** A client of a node with many clients waits up to this many intervals of its pings longer. */
const crowdPatienceIntervals = 2;

/** Each step of its connections may take this many times as long as that. */
const crowdStepFactor = 3;

/**
 * How long to wait for an answer before another endpoint is dialled as well, in milliseconds. A hung node accepts and
 * never answers.
 */
const headStartMs = 250;

/**
 * Keeps a connection to a node that can serve. The current link is used until another one is ready: the spare link, or the
 * first that can serve of those that are dialled. Only the messages of the current link count.
 */
export class Connection {
  readonly succession: Succession;
  readonly #options: ConnectionOptions;
  readonly #events: ConnectionEvents;
  #endpoints: Endpoints;
  #clusterId: string | undefined;
  /** The cluster of the nodes that this client was told to use, if any. */
  #expectedClusterId: string | undefined;
  #link: Link | undefined;
  /** The link in use if it must be replaced by one to another node. */
  #outdated: Link | undefined;
  /** The cluster of each node that has accepted this client. */
  readonly #clusters = new WeakMap<Link, string>();
  readonly #attempts: Attempts;
  readonly #placement: Placement;
  readonly #spare: SpareLink;
  /** The endpoint that was dialled last for a spare link. */
  #spareEndpoint: string | undefined;
  readonly #leaderTimers = new Map<Link, Timer>();
  /** Runs between two rounds of attempts. */
  #pause: Timer | undefined;
  /** Runs until the search goes on, unless an attempt fails before. */
  #headStart: Timer | undefined;
  #level = firstLevel;
  /**
   * How much longer this client waits before it dials again, because its cluster has many clients. They all meet the same delay,
   * and further connections would only lengthen it.
   */
  #patienceMs = 0;
  #isStarted = false;
  #hasBeenServed = false;
  #isClosed = false;

  constructor(options: ConnectionOptions, events: ConnectionEvents) {
    this.#options = options;
    this.#events = events;
    this.#clusterId = options.clusterId;
    this.#placement = new Placement(options.clock, options.random, options.pingIntervalMs);
    this.#endpoints = this.#endpointsOf(options);
    this.#spare = new SpareLink({
      clock: options.clock,
      random: options.random,
      pingIntervalMs: options.pingIntervalMs,
      placement: this.#placement,
      serving: () => (options.requireLeader && !this.#endpoints.isFixed && this.#isServed ? this.#link : undefined),
      mayMove: () => events.mayMove(),
      balancers: () => this.#endpoints.balancers,
      dial: (endpoint) => this.#dialSpare(endpoint),
    });
    this.#attempts = new Attempts(options.clock);
    this.succession = new Succession({
      clock: options.clock,
      endpoints: options.endpoints,
      isPinned: options.clusterId !== undefined,
      clusterId: () => this.#clusterId,
      linkOptions: (endpoint) => this.#linkOptions(endpoint, undefined, false, this.#attempts.patientTermsAt(endpoint)),
      dismissed: (failure) => events.dismissed(failure),
    });
  }

  /** Starts to look for a node, and keeps a connection until `close`. */
  start(): void {
    this.#isStarted = true;
    this.#search();
  }

  /** Dials others from now on. The present node serves until one of them does, unless it is among them. */
  redirect(targets: Targets): void {
    this.#expectedClusterId = targets.clusterId;
    this.#endpoints = this.#endpointsOf(targets);
    if (this.#link?.view !== undefined) this.#endpoints.learn(this.#link.view, this.#link.endpoint);
    const isStillTarget = this.#link !== undefined && this.#endpoints.includes(this.#link.endpoint);
    this.#outdated = isStillTarget ? undefined : this.#link;
    this.#stopSearching();
    for (const candidate of this.#attempts.links) {
      if (!this.#endpoints.includes(candidate.endpoint)) this.#closeCandidate(candidate);
    }
    const spare = this.#spare.link;
    const isSameCluster = (targets.clusterId ?? this.#clusterId) === this.#clusterId;
    if (spare !== undefined && !(isSameCluster && this.#endpoints.includes(spare.endpoint))) this.#spare.drop();
    if (this.#isServed) this.#spare.consider();
    else this.#search();
  }

  /** Counts a request of a session, because a busy client moves to the leader. */
  requested(): void {
    if (this.#placement.requested()) this.#spare.consider();
  }

  /** The latest status of the cluster, as told by the node that serves this client. */
  get view(): ClusterView | undefined {
    return this.#link?.view;
  }

  /** The cluster that this client uses. Undefined before the first node has answered. */
  get clusterId(): string | undefined {
    return this.#clusterId;
  }

  /** The highest feature level of this cluster that a serving node has reported. It is kept while no node serves. */
  get level(): number {
    return this.#level;
  }

  /** The feature levels of the node that serves this client. Undefined if it announces none. */
  get levels(): LevelRange | undefined {
    return this.#link?.levels;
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
    return link?.isSilent === true ? { code: 'CONNECTION', text: `${link.endpoint} does not answer` } : undefined;
  }

  /** Returns false if no node serves this client at the moment. The message is then dropped. */
  send(message: ClientMessage): boolean {
    this.#link?.send(message);
    return this.#link !== undefined;
  }

  close(): void {
    this.#isClosed = true;
    this.succession.reset();
    for (const timer of this.#leaderTimers.values()) timer.cancel();
    this.#stopSearching();
    for (const candidate of this.#attempts.links) this.#closeCandidate(candidate);
    this.#spare.close();
    this.#link?.close();
    this.#link = undefined;
  }

  /** Why no node serves this client, with the reason for each endpoint. */
  get failure(): Failure {
    const dialled = [...new Set(this.#attempts.links.map(({ endpoint }) => endpoint))];
    return this.succession.dismissal ?? unreachable(this.#endpoints.failures, dialled);
  }

  /** The best endpoint is dialled first, so that most clients never have to move. */
  #endpointsOf(targets: Targets): Endpoints {
    const { rankOf } = this.#placement;
    const endpoints = targets.endpoints.toSorted((one, other) => rankOf(one) - rankOf(other));
    return new Endpoints({ endpoints, isFixed: targets.isFixed }, this.#options.clock, this.#options.random);
  }

  /** Dials the next endpoint, unless a dialled node has answered already, and is given time to find a leader. */
  #search(): void {
    this.#checkSpare();
    if (!this.#isStarted || this.#isClosed || this.#pause !== undefined || this.#endpoints.isEmpty) return;
    if (this.#attempts.links.some((candidate) => candidate.view !== undefined)) return;
    if (!this.#endpoints.some((endpoint) => this.#mayDial(endpoint))) return this.#searchLater();
    const { endpoint, pauseMs } = this.#endpoints.next();
    if (pauseMs === 0) return this.#try(endpoint);
    this.#pause = this.#options.clock.after(pauseMs, () => {
      this.#pause = undefined;
      this.#try(endpoint);
    });
  }

  #try(endpoint: string): void {
    if (!this.#mayDial(endpoint)) return this.#search();
    this.#dial(endpoint);
    this.#searchLater();
  }

  /** The endpoint of an open link is dialled as well, if it may lead to other nodes. */
  #mayDial(endpoint: string): boolean {
    const isTakenBy = (link: Link | undefined): boolean =>
      link?.endpoint === endpoint && this.#endpoints.leadsOnlyTo(endpoint, link.view);
    return !isTakenBy(this.#link) && !isTakenBy(this.#spare.link) && this.#attempts.hasRoomAt(endpoint);
  }

  #dialSpare(endpoint: string): void {
    if (this.#attempts.links.length > 0) return;
    this.#spareEndpoint = endpoint;
    this.#dial(endpoint);
  }

  /** The spare link takes over when its node confirms that it can serve. It may have failed as well, without a sign. */
  #checkSpare(): void {
    const spare = this.#spare.link;
    if (spare === undefined) return;
    if (!this.#canServe(spare.view)) this.succession.failed(spare.endpoint, noLeader, true);
    spare.confirm();
  }

  #searchLater(): void {
    this.#headStart?.cancel();
    this.#headStart = this.#options.clock.after(Math.max(headStartMs, this.#patienceMs), () => this.#search());
  }

  #stopSearching(): void {
    this.#pause?.cancel();
    this.#pause = undefined;
    this.#headStart?.cancel();
  }

  #dial(endpoint: string): void {
    if (this.#isClosed) return;
    const expected = this.succession.successorAt(endpoint) ?? this.#expectedClusterId ?? this.#clusterId;
    const events: LinkEvents = {
      accepted: (link, clusterId) => this.#accepted(link, clusterId),
      viewed: (link, view) => this.#viewed(link, view),
      described: () => this.succession.learn(this.#link?.facts),
      received: (link, message) => {
        if (link === this.#link) this.#events.received(message);
      },
      answered: (link, roundTripMs) => this.#answered(link, roundTripMs),
      // The answer of the link in use may be waiting as well, if this process was slow.
      confirmed: (link, isCurrent) => this.#options.clock.soon(() => this.#confirmed(link, isCurrent)),
      silent: (link, isLast) => this.#silent(link, isLast),
      closed: (link, failure) => this.#closed(link, failure),
    };
    const { requireLeader } = this.#options;
    this.#attempts.keepOnly((each) => this.#endpoints.includes(each));
    this.#attempts.begin(
      endpoint,
      crowdStepFactor * this.#patienceMs,
      (terms) => new Link(this.#linkOptions(endpoint, expected, requireLeader, terms), events),
    );
  }

  #linkOptions(
    endpoint: string,
    clusterId: string | undefined,
    requireLeader: boolean,
    terms: AttemptTerms,
  ): LinkOptions {
    const { clock, insecure, tls, token, label, pingIntervalMs, dial } = this.#options;
    const hello = { clusterId, label, requireLeader, levels: knownLevels };
    return { ...terms, endpoint, hello, clock, insecure, tls, token, pingIntervalMs, dial };
  }

  #accepted(link: Link, clusterId: string | undefined): void {
    // From here on only this cluster is accepted: another one may be started at the same addresses. A node accepts a
    // client of another cluster only if its own one succeeds that cluster.
    this.#clusterId ??= clusterId;
    if (clusterId !== undefined) this.#clusters.set(link, clusterId);
    if (this.#attempts.has(link)) this.#expect(link, this.#attempts.limitOf(link));
  }

  #viewed(link: Link, view: ClusterView): void {
    if (this.#isClosed) return;
    if (link === this.#link) {
      this.#endpoints.learn(view, link.endpoint);
      this.#review(link, view);
    } else if (this.#attempts.has(link)) {
      if (this.#canServe(view) && !this.#needsNode) return this.#keepAsSpare(link);
      this.#endpoints.learn(view, link.endpoint);
      if (this.#canServe(view)) return this.#adopt(link, view);
      // A balancer has chosen the node that this client is waiting for already.
      if (view.nodeId === this.view?.nodeId && this.#link !== this.#outdated) return this.#giveUp(link);
      this.#expect(link, leaderWaitMs);
    }
  }

  /** Acts on the view of the link in use. */
  #review(link: Link, view: ClusterView): void {
    this.#patienceMs = Math.min(view.spreadMs ?? 0, crowdPatienceIntervals * this.#options.pingIntervalMs);
    if (this.#canServe(view)) this.#settle(view);
    else if (!this.#leaderTimers.has(link)) this.#expect(link, leaderWaitMs, this.#patienceMs);
  }

  #keepAsSpare(link: Link): void {
    if (this.#clusters.get(link) !== this.#clusterId) {
      this.#placement.failed(link.endpoint);
      return this.#closeCandidate(link);
    }
    this.#stopExpecting(link);
    this.#attempts.succeeded(link);
    this.#spare.keep(link);
  }

  #answered(link: Link, roundTripMs: number): void {
    const { view } = link;
    if (view === undefined) return;
    this.#placement.measured(view.nodeId, roundTripMs);
    if (link === this.#link) this.#review(link, view);
  }

  #confirmed(link: Link, isCurrent: boolean): void {
    if (link !== this.#spare.link) return;
    if (!isCurrent) this.#spare.reject();
    else if (this.#canServe(link.view) && (this.#needsNode || this.#spare.isBetter)) this.#adoptSpare();
  }

  #silent(link: Link, isLast: boolean): void {
    if (link !== this.#link) return;
    if (isLast) this.#search();
    else this.#checkSpare();
  }

  #canServe(view: ClusterView | undefined): boolean {
    return view !== undefined && (view.isReady || !this.#options.requireLeader);
  }

  get #isServed(): boolean {
    return this.#link !== undefined && this.#link !== this.#outdated && this.#canServe(this.#link.view);
  }

  get #needsNode(): boolean {
    return !this.#isServed || this.#link?.isSilent === true;
  }

  #adoptSpare(): void {
    const link = this.#spare.take();
    if (link?.view === undefined) return;
    const isByChoice = !this.#needsNode;
    const former = isByChoice ? 'is worse' : this.#link === undefined ? 'has ended' : 'does not serve';
    this.#options.logger.debug({ endpoint: link.endpoint }, `the spare link takes over: the other one ${former}`);
    this.#endpoints.learn(link.view, link.endpoint);
    this.#adopt(link, link.view);
    if (isByChoice) this.#spare.moved();
  }

  #adopt(link: Link, view: ClusterView): void {
    const former = this.#link;
    if (former !== undefined && this.#needsNode) this.#placement.failed(former.endpoint);
    this.#link = link;
    if (this.#attempts.has(link)) this.#attempts.succeeded(link);
    this.#placement.arrived();
    this.#options.logger.debug({ endpoint: link.endpoint, node: view.nodeId }, 'a node serves this client');
    this.#hasBeenServed = true;
    this.succession.learn(link.facts);
    const isOtherCluster = this.#follow(link);
    if (isOtherCluster || this.#spare.link?.view?.nodeId === view.nodeId) this.#spare.drop();
    this.#review(link, view);
    this.#events.connected(isOtherCluster);
    former?.close();
  }

  /** Returns whether the node belongs to another cluster than the former ones. */
  #follow(link: Link): boolean {
    const former = this.#clusterId;
    const clusterId = this.#clusters.get(link) ?? former;
    if (clusterId === former) return false;
    this.#clusterId = clusterId;
    this.#level = firstLevel;
    this.#options.logger.warn(
      { clusterId, former },
      'a new cluster has taken the place of the former one: all sessions have ended',
    );
    return true;
  }

  /** The current node serves. The search ends, and only the attempt for a spare link goes on. */
  #settle(view: ClusterView): void {
    this.#level = Math.max(this.#level, view.level ?? firstLevel);
    const link = this.#link;
    if (link !== undefined) this.#stopExpecting(link);
    if (link === undefined || !this.#isServed) return;
    this.#stopSearching();
    this.#endpoints.succeeded(link.endpoint);
    this.succession.reset();
    for (const each of this.#attempts.links) if (each.endpoint !== this.#spareEndpoint) this.#closeCandidate(each);
    this.#spare.consider();
  }

  #closeCandidate(candidate: Link): void {
    this.#stopExpecting(candidate);
    this.#attempts.delete(candidate);
    candidate.close();
  }

  /**
   * Gives a node time to find a leader. Elections are short, so a node that takes longer may be cut off from the
   * others. For `patienceMs` after that, only the spare link is tried.
   */
  #expect(link: Link, ms: number, patienceMs = 0): void {
    this.#stopExpecting(link);
    const timer = this.#options.clock.after(ms, () => {
      this.#leaderTimers.delete(link);
      if (this.#isClosed || this.#canServe(link.view)) return;
      if (this.#attempts.has(link)) this.#giveUp(link);
      else if (link === this.#link && patienceMs > 0) {
        this.#checkSpare();
        this.#expect(link, patienceMs);
      } else if (link === this.#link) {
        this.#search();
        this.#expect(link, leaderWaitMs);
      }
    });
    this.#leaderTimers.set(link, timer);
  }

  #giveUp(candidate: Link): void {
    this.#closed(candidate, candidate.view === undefined ? noResponse : noLeader);
    candidate.close();
  }

  #stopExpecting(link: Link): void {
    this.#leaderTimers.get(link)?.cancel();
    this.#leaderTimers.delete(link);
  }

  #closed(link: Link, failure: LinkFailure): void {
    this.#stopExpecting(link);
    const isSpare = link === this.#spare.link;
    if (this.#isClosed || (!this.#attempts.has(link) && link !== this.#link && !isSpare)) return;
    this.#placement.failed(link.endpoint);
    this.#endpoints.failed(link.endpoint, failure);
    this.#options.logger.debug({ endpoint: link.endpoint, text: failure.text }, 'a link to a node ended');
    if (!this.#hasBeenServed && this.#endpoints.areAllDenying) this.#options.denied?.();
    if (isSpare) this.#spare.take();
    else if (link !== this.#link) this.#attempts.failed(link);
    else {
      this.#link = undefined;
      this.#options.lost?.();
    }
    if (this.#isServed || this.#isClosed) return;
    // Also if its node knows no leader: the failed node may have been the leader, and then no other one knows more.
    if (this.#link === undefined && this.#spare.link?.isAwaitingAnswer === false) return this.#adoptSpare();
    if (this.#hasBeenServed) this.succession.failed(link.endpoint, failure, this.#clusters.has(link));
    this.#search();
  }
}

/** Why no node serves a client, from the last failure of each endpoint. `dialled`: the endpoints that are being tried. */
function unreachable(failures: ReadonlyMap<string, LinkFailure>, dialled: readonly string[]): Failure {
  const tried = [...failures].map(([endpoint, { text }]) =>
    text.startsWith(endpoint) ? text : `${endpoint}: ${text}`,
  );
  for (const endpoint of dialled) if (!failures.has(endpoint)) tried.push(`${endpoint}: no answer yet`);
  const text = `no node that serves could be reached (${tried.join('; ') || 'none was tried yet'})`;
  return { code: failureCodeOf([...failures.values()]), text };
}

const failureCodeOf = (failures: readonly LinkFailure[]): Failure['code'] => {
  const codes = failures.map((failure) => failure.code);
  if (codes.includes('NOT_READY')) return 'NOT_READY';
  if (codes.includes('WRONG_CLUSTER')) return 'WRONG_CLUSTER';
  if (codes.includes('QUARANTINED')) return 'QUARANTINED';
  if (codes.includes('UNAUTHENTICATED')) return 'PERMISSION_DENIED';
  return 'CONNECTION';
};
