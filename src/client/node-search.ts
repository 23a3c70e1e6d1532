import { knownLevels } from '../commands/index.ts';
import type { EndpointFailure, Failure } from '../gateway/index.ts';
import type { Timer } from '../platform/index.ts';
import { Attempts, type AttemptTerms, limitedByDeadline } from './attempts.ts';
import { isElecting, isUnreadyDespiteLeader, type NodeView } from './choice/node-view.ts';
import { crowdWaitMsFor, dialling, thresholdsFor } from './choice/thresholds.ts';
import type { ConnectionOptions } from './connection-options.ts';
import { Endpoints, type Targets } from './endpoints.ts';
import { Link, type LinkEvents, type LinkFailure, type LinkOptions } from './link.ts';
import { Ticker } from './ticker.ts';

interface NodeSearchDeps {
  readonly options: ConnectionOptions;
  /** For all links that are dialled. A candidate that is given up is reported as closed. */
  readonly events: LinkEvents;
  /** A candidate is late. Its endpoint counts as failed, but its connection stays, and may still serve. */
  readonly overdue: (candidate: Link, failure: LinkFailure) => void;
  /** The client must take this candidate although it is not ready, or its sessions will end. */
  readonly lastResort: (candidate: Link) => void;
  /** See `ConnectionEvents`. */
  readonly timeLeftMs: () => number;
  /** See `Placement`. */
  readonly rankOf: (endpoint: string) => number;
  readonly isSick: (nodeId: string) => boolean;
  /** The cluster that the node at this endpoint must belong to. */
  readonly clusterAt: (endpoint: string) => string | undefined;
  /** The links that the client has, other than candidates. */
  readonly links: () => readonly [serving: Link | undefined, spare: Link | undefined];
  /** Whether a slow dial stays the only one, because the client is served meanwhile. Call `resume` when that ends. */
  readonly isPatient: () => boolean;
  /** Called before each step of a search. */
  readonly searching: () => void;
}

export const noLeader: LinkFailure = { kind: 'leaderless', text: 'it knows no leader', code: 'NOT_READY' };
const unreadyFollower: LinkFailure = { ...noLeader, text: 'it follows a leader, but is not ready' };
const unreadyLeader: LinkFailure = {
  text: 'it leads, but is not ready, as when its disk hangs: see "holdfast doctor"',
  code: 'NOT_READY',
};
const noResponse: LinkFailure = { kind: 'timeout', text: 'it does not respond', code: 'NOT_READY' };

/** Each step of a connection may take this many times `crowdWaitMs`. */
const crowdStepFactor = 3;

/**
 * How long to wait for an answer before another endpoint is dialled as well, in milliseconds. A hung node accepts and
 * never answers.
 */
const headStartMs = 250;

/** Dials endpoints. A link is a candidate until the client takes it, or it fails. */
export class NodeSearch {
  readonly #deps: NodeSearchDeps;
  readonly #attempts: Attempts;
  readonly #ticker: Ticker;
  readonly #deadlines = new Map<Link, Timer>();
  #endpoints: Endpoints;
  #isRunning = false;
  /** The endpoint that was dialled last for a spare link. */
  #spareEndpoint: string | undefined;
  /** Runs until the next step. An attempt that fails ends a head start early, but not the pause between two rounds. */
  #wait: { readonly kind: 'pause' | 'head-start'; readonly timer: Timer } | undefined;
  /** That of the latest view. It grows with the clients of the node, and is kept while no node serves. */
  #spreadMs = 0;

  constructor(deps: NodeSearchDeps) {
    this.#deps = deps;
    this.#ticker = new Ticker(deps.options.clock, deps.options.pingIntervalMs);
    this.#attempts = new Attempts(deps.options.clock);
    this.#endpoints = this.#endpointsOf(deps.options);
  }

  get endpoints(): Endpoints {
    return this.#endpoints;
  }

  /** Why no node serves this client, with the reason for each endpoint. */
  get failure(): Failure {
    const { links } = this.#attempts;
    const failures = new Map(this.#endpoints.failures);
    for (const link of [...links, ...this.#deps.links()]) {
      if (link !== undefined && isLeaderless(link)) failures.set(link.endpoint, failureOfUnready(link));
    }
    return unreachable(failures, [...new Set(links.map(({ endpoint }) => endpoint))], this.#endpoints.current);
  }

  /** A spare link is closed when it fails a read. Its node must not count as unreachable while it is dialled again. */
  rememberIfLeaderless(link: Link): void {
    if (isLeaderless(link)) this.#endpoints.recordReason(link.endpoint, failureOfUnready(link));
  }

  /** Stops, and dials others from now on. `serving`: the link in use, whose node has reported the members. */
  redirect(targets: Targets, serving: Link | undefined): void {
    this.#endpoints = this.#endpointsOf(targets).withMembersOf(this.#endpoints);
    if (serving?.view !== undefined) this.#endpoints.learn(serving.view, serving.endpoint);
    this.#stopExcept(({ endpoint }) => this.#endpoints.includes(endpoint));
  }

  /** Dials one endpoint after the other, until `finish`. It waits while a candidate is given time to find a leader. */
  run(): void {
    if (!this.#isRunning) this.#begin();
    this.#deps.searching();
    if (this.#wait?.kind === 'pause' || this.#endpoints.isEmpty) return;
    if (this.#attempts.awaited.some(awaitsElection)) return;
    if (!this.#endpoints.some((endpoint) => this.#mayDial(endpoint))) return this.runLater();
    const { endpoint, pauseMs } = this.#endpoints.next(this.#deps.isSick, this.#deps.timeLeftMs());
    if (pauseMs === 0) this.#tryEndpoint(endpoint);
    else this.#startWait('pause', pauseMs, () => this.#tryEndpoint(endpoint));
  }

  /** Like `run`, after a head start for the links that may answer. */
  runLater(): void {
    const usualMs = Math.max(headStartMs, this.crowdWaitMs);
    this.#startWait('head-start', limitedByDeadline(usualMs, this.#deps.timeLeftMs()), () => {
      if (this.#attempts.awaited.length === 0 || !this.#deps.isPatient()) this.run();
    });
  }

  /** Like `run`, but it does not end the head start of a dial. */
  resume(): void {
    if (this.#wait === undefined || this.#attempts.awaited.length === 0) this.run();
  }

  /** Ends the search. Only the attempt for a spare link goes on. */
  finish(): void {
    this.#isRunning = false;
    this.#stopExcept(({ endpoint }) => endpoint === this.#spareEndpoint);
  }

  /** The client has its spare link. A node that is slow to answer must not take its place. */
  closeOverdue(): void {
    this.#stopExcept((candidate) => !this.#attempts.isOverdue(candidate));
  }

  close(): void {
    this.#stopExcept(() => false);
  }

  /** Dials once. Unless it `isUrgent`, that is left out while any other candidate is awaited. */
  dialSpare(endpoint: string, isUrgent: boolean): void {
    const hasRoom = (isUrgent || this.#attempts.awaited.length === 0) && this.#hasRoomAt(endpoint);
    if (!hasRoom) return;
    this.#spareEndpoint = endpoint;
    this.#dial(endpoint);
  }

  get candidates(): readonly Link[] {
    return this.#attempts.links;
  }

  isCandidate(link: Link): boolean {
    return this.#attempts.has(link);
  }

  /** The candidate has completed a step, and is late if the next one takes `ms`. Does nothing for other links. */
  setDeadline(candidate: Link, ms: number = this.#attempts.limitOf(candidate)): void {
    if (!this.isCandidate(candidate)) return;
    this.#attempts.accepted(candidate);
    this.#clearDeadline(candidate);
    const timer = this.#deps.options.clock.after(ms, () => this.#onDeadline(candidate));
    this.#deadlines.set(candidate, timer);
  }

  giveUp(candidate: Link, failure: LinkFailure): void {
    this.#deps.events.closed(candidate, failure);
    candidate.close();
  }

  take(candidate: Link): void {
    this.#clearDeadline(candidate);
    this.#attempts.succeeded(candidate);
  }

  failed(candidate: Link): void {
    this.#clearDeadline(candidate);
    this.#attempts.failed(candidate);
  }

  /** How much longer to wait before dialling again, because the cluster has many clients. */
  get crowdWaitMs(): number {
    return crowdWaitMsFor(this.#deps.options.pingIntervalMs, this.#spreadMs);
  }

  /** Takes the members and the load from a view of the node in use. */
  learn(view: NodeView, endpoint: string): void {
    this.#endpoints.learn(view, endpoint);
    this.#spreadMs = view.spreadMs;
  }

  /** The options of a link that a node of any cluster accepts, and that is no candidate. */
  inquiryOptions(endpoint: string): LinkOptions {
    return this.#linkOptions(endpoint, undefined, false, this.#attempts.patientTermsAt(endpoint));
  }

  /** The best endpoint is dialled first, so that most clients never have to move. */
  #endpointsOf(targets: Targets): Endpoints {
    const { rankOf, options } = this.#deps;
    const endpoints = targets.endpoints.toSorted((one, other) => rankOf(one) - rankOf(other));
    return new Endpoints({ endpoints, isFixed: targets.isFixed }, options.clock, options.random);
  }

  #tryEndpoint(endpoint: string): void {
    if (!this.#mayDial(endpoint)) return this.run();
    this.#dial(endpoint);
    this.runLater();
  }

  /** The endpoint of an open link is dialled as well, if it may lead to other nodes. */
  #mayDial(endpoint: string): boolean {
    return !this.#isTaken(endpoint, this.#deps.links()) && this.#hasRoomAt(endpoint);
  }

  #hasRoomAt(endpoint: string): boolean {
    const hasManyClients = this.#spreadMs >= dialling.pause.minMs;
    // The address of a member may be that of a proxy, so it takes many clients to expect a queue there. Status probes, whose
    // endpoint is fixed, cannot know how many there are.
    const expectsQueue = this.#endpoints.isFixed || (this.#endpoints.isDirect(endpoint) && hasManyClients);
    const urgency = { expectsQueue, timeLeftMs: this.#deps.timeLeftMs() };
    return !this.#isTaken(endpoint, this.#attempts.links) && this.#attempts.hasRoomAt(endpoint, urgency);
  }

  /** Whether one of these links has reached the only node at this endpoint. */
  #isTaken(endpoint: string, links: readonly (Link | undefined)[]): boolean {
    return links.some(
      (link) =>
        link?.view !== undefined && link.endpoint === endpoint && this.#endpoints.leadsOnlyTo(endpoint, link.view),
    );
  }

  /** A node that only lacks a leader keeps its candidates too: new connections would delay those of its peers. */
  #onDeadline(candidate: Link): void {
    if (this.#isLastResort(candidate)) return this.#deps.lastResort(candidate);
    const { view, endpoint } = candidate;
    const ageMs = this.#attempts.ageOf(candidate);
    const failure = failureOfLate(candidate, this.#attempts.limitOf(candidate));
    const mayYetServe = view === undefined || (isElecting(view) && this.#endpoints.leadsOnlyTo(endpoint, view));
    if (!mayYetServe || ageMs >= dialling.keepMs) return this.giveUp(candidate, failure);
    const timer = this.#deps.options.clock.after(dialling.keepMs - ageMs, () => this.#drop(candidate));
    this.#deadlines.set(candidate, timer);
    this.#attempts.markOverdue(candidate);
    this.#deps.options.logger.debug({ endpoint, text: failure.text }, 'a dial is overdue, and keeps its place');
    this.#deps.overdue(candidate, failure);
  }

  /** While all disks stand still, no node is ready. But each one that knows the leader can keep the sessions alive. */
  #isLastResort({ view }: Link): boolean {
    const { links, timeLeftMs, options } = this.#deps;
    const [serving] = links();
    if (serving !== undefined || view === undefined || view.role === 'stopped') return false;
    return isUnreadyDespiteLeader(view) && timeLeftMs() <= thresholdsFor(options.pingIntervalMs, 0, 0).lastResortMs;
  }

  #startWait(kind: 'pause' | 'head-start', ms: number, next: () => void): void {
    this.#wait?.timer.cancel();
    const timer = this.#deps.options.clock.after(ms, () => {
      this.#wait = undefined;
      next();
    });
    this.#wait = { kind, timer };
  }

  #stopExcept(isKept: (candidate: Link) => boolean): void {
    this.#wait?.timer.cancel();
    this.#wait = undefined;
    for (const candidate of this.#attempts.links) if (!isKept(candidate)) this.#drop(candidate);
  }

  /** Closes a candidate without reporting a failure. */
  #drop(candidate: Link): void {
    this.#clearDeadline(candidate);
    this.#attempts.delete(candidate);
    candidate.close();
  }

  /** Earlier attempts for a spare link that hang behind a balancer must not make this search back off. */
  #begin(): void {
    this.#isRunning = true;
    for (const candidate of this.#attempts.links) {
      if (this.#attempts.isOverdue(candidate) && !this.#endpoints.isDirect(candidate.endpoint)) this.#drop(candidate);
    }
  }

  #clearDeadline(candidate: Link): void {
    this.#deadlines.get(candidate)?.cancel();
    this.#deadlines.delete(candidate);
  }

  #dial(endpoint: string): void {
    const { options, events, clusterAt } = this.#deps;
    this.#attempts.keepOnly((each) => this.#endpoints.includes(each));
    this.#attempts.begin(
      endpoint,
      crowdStepFactor * this.crowdWaitMs,
      (terms) => new Link(this.#linkOptions(endpoint, clusterAt(endpoint), options.requireLeader, terms), events),
    );
  }

  #linkOptions(
    endpoint: string,
    clusterId: string | undefined,
    requireLeader: boolean,
    terms: AttemptTerms,
  ): LinkOptions {
    const { clock, insecure, tls, token, label, pingIntervalMs, dial } = this.#deps.options;
    const hello = { clusterId, label, requireLeader, levels: knownLevels };
    const progressed = (link: Link): void => this.setDeadline(link);
    return {
      endpoint,
      hello,
      clock,
      insecure,
      tls,
      token,
      pingIntervalMs,
      ticker: this.#ticker,
      dial,
      progressed,
      ...terms,
    };
  }
}

function failureOfUnready({ view }: Link): LinkFailure {
  if (view === undefined || !isUnreadyDespiteLeader(view)) return noLeader;
  return view.leader === view.nodeId ? unreadyLeader : unreadyFollower;
}

function failureOfLate(link: Link, limitMs: number): LinkFailure {
  if (link.view !== undefined) return failureOfUnready(link);
  if (link.clusterId !== undefined) return noResponse;
  return { kind: 'timeout', text: `no answer within ${limitMs} ms`, code: undefined };
}

/** A candidate that follows a leader and is still not ready has a fault of its own, so others are worth dialling. */
const awaitsElection = ({ view }: Link): boolean =>
  view !== undefined && (view.leader === undefined || view.leader === view.nodeId);

/** What the node has said last. That counts until its link is given up, also while the answer to a ping is late. */
const isLeaderless = (link: Link): boolean => link.view?.isReady === false && awaitsElection(link);

/** Why no node serves a client, from the last failure of each endpoint. `dialled`: the endpoints that are being tried. */
function unreachable(
  failures: ReadonlyMap<string, LinkFailure>,
  dialled: readonly string[],
  members: readonly string[],
): Failure {
  const endpoints = [...failures].map(([endpoint, { kind, text }]): EndpointFailure => ({ endpoint, kind, text }));
  for (const endpoint of dialled) {
    if (!failures.has(endpoint)) endpoints.push({ endpoint, kind: 'timeout', text: 'no answer yet' });
  }
  const untried =
    endpoints.length === 0 ? [] : members.filter((each) => !failures.has(each) && !dialled.includes(each));
  for (const endpoint of untried) endpoints.push({ endpoint, kind: 'untried', text: 'not tried yet' });
  const reasons = endpoints.map(({ endpoint, text }) => `${endpoint}: ${text}`).join('; ');
  const text = `no node that serves could be reached (${reasons || 'none was tried yet'})`;
  const known = [...failures.values()];
  return { code: failureCodeOf(known), kind: failureKindOf(known, untried.length > 0), text, endpoints };
}

/** Undefined if nodes answer, but refuse this client, or if the leader itself is not ready. */
function failureKindOf(failures: readonly LinkFailure[], hasUntried: boolean): Failure['kind'] {
  if (failures.includes(unreadyLeader)) return undefined;
  if (failures.some(({ kind }) => kind === 'leaderless')) return 'leaderless';
  if (failureCodeOf(failures) !== 'CONNECTION' && !failures.includes(noResponse)) return undefined;
  return hasUntried ? 'silent' : 'unreachable';
}

const failureCodeOf = (failures: readonly LinkFailure[]): Failure['code'] => {
  const codes = failures.map((failure) => failure.code);
  if (codes.includes('NOT_READY')) return 'NOT_READY';
  if (codes.includes('WRONG_CLUSTER')) return 'WRONG_CLUSTER';
  if (codes.includes('QUARANTINED')) return 'QUARANTINED';
  if (codes.includes('UNAUTHENTICATED')) return 'PERMISSION_DENIED';
  return 'CONNECTION';
};
