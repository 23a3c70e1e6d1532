import { type Clock, isAddress, jittered, type Random, type Timer } from '../platform/index.ts';
import { type ClusterView, isCrowded, uncrowdedSpreadMsMax } from '../protocol/index.ts';
import { Comparison } from './comparison.ts';
import type { Confirmation, Link } from './link.ts';
import type { MoveReason } from './move.ts';
import { type Placement, postponement } from './placement.ts';
import { type LateResult, ResultWatch } from './result-watch.ts';

export interface SpareLinkDeps {
  readonly clock: Clock;
  readonly random: Random;
  readonly pingIntervalMs: number;
  readonly placement: Placement;
  /** The link in use, while this client may choose among the nodes, and is neither searching nor moving. */
  readonly serving: () => Link | undefined;
  /** False while a move would fail a call. */
  readonly mayMove: () => boolean;
  /** How many requests of this client have no final answer. */
  readonly openRequests: () => number;
  /** Endpoints that may lead to any node. */
  readonly balancers: () => readonly string[];
  /** See `NodeSearch.dialSpare`. A link that can serve comes back through `keep`. */
  readonly dial: (endpoint: string, isUrgent: boolean) => void;
}

/** A result is late after this part of an interval of pings. The least time is twice that for which nodes gather heartbeats. */
const late = { share: 0.2, msMin: 100 };

/** At a node with many clients, it is late after this part of `spreadMs`, up to this many intervals. They would all ask at once. */
const lateInCrowd = { share: 0.1, intervalsMax: 1.5 };

/** A node that has owed a result for this many intervals is left even if that fails a call or ends a session. */
const stalledIntervals = 3;

/** A third node is tried after this many intervals without a result. That is about the last moment to save the locks. */
const lastResortIntervals = 6;

/** A spare link is replaced if its node has not been ready for this many milliseconds. */
const unreadyMsMax = 3_000;

/** How often late results cause a dial in one slow period. A balancer may lead to the same node each time. */
const urgentDialsMax = 4;

/** A slow period ends after this many milliseconds without a late result. */
const slowPeriodEndMs = 60_000;

/** For how many reviews in a row a slow node with many clients keeps a client from opening its spare link. */
const slowReviewsMax = 2;

/**
 * A second link, to another node, that is ready when the first one fails. Without it, all clients of a failed node would
 * connect at the same time, and thousands cannot do that before their locks are lost. It is also how a client moves to a
 * better node: when a result is late, or `Placement` prefers the other node, the two links are compared.
 *
 * A spare link has never carried a session. So a node treats it like a new one: it attaches each session, and repeats its
 * revocations, before it passes on a heartbeat. A link that has served is never kept as the spare, because the revocations
 * that arrive on it meanwhile would be dropped.
 */
export class SpareLink {
  /** Must be told of all messages on the link in use. */
  readonly results: ResultWatch;
  readonly #deps: SpareLinkDeps;
  readonly #comparison: Comparison;
  #link: Link | undefined;
  /** Runs until the next review, from the first time that a node serves. */
  #timer: Timer | undefined;
  #reviewsAt = 0;
  #isHurried = false;
  #urgentDials = 0;
  #lateAt = Number.NEGATIVE_INFINITY;
  #slowReviews = 0;

  constructor(deps: SpareLinkDeps) {
    const lateMs = (): number => this.#lateMs;
    this.#deps = deps;
    this.results = new ResultWatch({ clock: deps.clock, lateMs, late: (result) => this.#onLateResult(result) });
    this.#comparison = new Comparison({ ...deps, lateMs, missesHeartbeats: () => this.results.missesHeartbeats });
  }

  get link(): Link | undefined {
    return this.#link;
  }

  /** Whether there is a link, and no sign that its node is sick or has failed. */
  get isTrusted(): boolean {
    const link = this.#link;
    if (link?.view === undefined || link.isAwaitingAnswer) return false;
    // For a crowd, even a node that was sick is better than new connections.
    return isCrowded(link.view) || !this.#deps.placement.sick.has(link.view.nodeId);
  }

  /** Whether this node and the other one are both not ready, and every majority includes one of them. */
  sharesOutageWith(serving: Link): boolean {
    const links = [serving, this.#link];
    if (!links.every((link) => link?.view?.isReady === false && !link.isSilent)) return false;
    const nonVoters = this.#link?.facts?.nonVoters ?? [];
    const voters = serving.view?.members.filter(({ id }) => !nonVoters.includes(id)) ?? [];
    const others = voters.filter(({ id }) => !links.some((link) => link?.view?.nodeId === id));
    return others.length <= voters.length / 2;
  }

  /** Whether the link in use has owed a result for so long that the sessions are in danger there. */
  get isServingStalled(): boolean {
    return (this.results.late?.waitedMs ?? 0) >= stalledIntervals * this.#deps.pingIntervalMs;
  }

  /** Call it when a node serves, when its view has changed, and when the client has become busy. */
  consider(): void {
    const view = this.#deps.serving()?.view;
    if (view?.isReady !== true || this.#isHurried) return;
    const { placement } = this.#deps;
    const leader = placement.wantsLeader(view) ? this.#destination(view) : undefined;
    // The trials of a node that was sick are spread over time.
    this.#isHurried = view.isDiskLow || (leader !== undefined && !placement.sick.has(leader.id));
    if (this.#isHurried) this.#reviewAfter(0, view.spreadMs);
    else if (this.#timer === undefined) this.#reviewAfter(this.#deps.pingIntervalMs, view.spreadMs);
  }

  /** Makes this link the spare one, in place of a former one, or closes it if it is unfit. */
  keep(link: Link): void {
    if (!this.#isUsableAsSpare(link)) {
      this.#deps.placement.failed(link.endpoint);
      return link.close();
    }
    this.drop();
    this.#link = link;
    link.isSpare = true;
    if (this.#isAtAvoidedNode) this.#deps.placement.failed(link.endpoint);
    else this.#deps.placement.reached(link.endpoint);
    if (this.#isPreferred || this.results.late !== undefined) this.compare();
  }

  /** Asks both nodes. Their answers come back through `confirmed`. A sealed cluster confirms nothing. */
  compare(): void {
    const serving = this.#deps.serving();
    if (serving === undefined || this.#link === undefined || serving.view?.isSealed === true) return;
    this.#comparison.begin(serving, this.#link);
  }

  /** Any link has answered `confirm`. Returns a reason if the client should move to the spare link now. */
  confirmed(link: Link, confirmation: Confirmation): MoveReason | undefined {
    const serving = this.#deps.serving();
    this.#comparison.record(link, confirmation);
    if (!confirmation.isCurrent) this.#onFailedRead(link, confirmation);
    if (!confirmation.isCurrent || link !== this.#link || serving === undefined) return undefined;
    const leadMs = this.#comparison.judge(serving, link);
    if (leadMs === undefined) return this.#judgeTrial(serving, link, confirmation);
    const mayLeave = this.isServingStalled || (this.#mayMove && this.#isUsableAsSpare(link));
    return mayLeave ? sicknessOf(serving, this.results.late, leadMs, confirmation) : undefined;
  }

  /** The link in use has changed or ended. */
  restart(): void {
    this.#urgentDials = 0;
    this.#slowReviews = 0;
    this.results.reset();
    this.#comparison.end();
  }

  /** Gives the link away, so that it can serve. */
  take(): Link | undefined {
    const link = this.#link;
    this.#link = undefined;
    this.#comparison.end();
    if (link !== undefined) link.isSpare = false;
    return link;
  }

  /** The client has moved to the spare link by choice. Such moves are spread already, so the next link need not wait. */
  moved(): void {
    if (!this.#isHurried) this.#reviewAfter(this.#deps.pingIntervalMs, 0);
  }

  /**
   * A node that stops has ended one of the two links, and said within what time to replace it. The next node may be stopped
   * soon. The endpoint may be a balancer, which is not dialled again at once.
   */
  dismissed({ nodeId, spreadMs = 0 }: ClusterView): void {
    this.#deps.placement.foundStopping(nodeId);
    this.#reviewSooner(spreadMs);
  }

  /** The node at this endpoint has refused a link, because it stops. The dials were spread already, so the next need not wait. */
  refusedDuringStop(endpoint: string): void {
    const view = this.#deps.serving()?.view;
    if (view === undefined || this.#link !== undefined) return;
    const member = view.members.find(({ address }) => address === endpoint);
    if (member !== undefined) this.#deps.placement.foundStopping(member.id);
    this.#reviewSooner(uncrowdedSpreadMsMax);
  }

  drop(): void {
    this.take()?.close();
  }

  close(): void {
    this.#timer?.cancel();
    this.restart();
    this.drop();
  }

  get #lateMs(): number {
    const { pingIntervalMs, serving, placement } = this.#deps;
    const spreadMs = serving()?.view?.spreadMs ?? 0;
    const crowdMs = Math.min(lateInCrowd.share * spreadMs, lateInCrowd.intervalsMax * pingIntervalMs);
    return Math.max(late.msMin, late.share * pingIntervalMs, crowdMs) + Math.min(placement.nearestMs, pingIntervalMs);
  }

  /** If so, the whole cluster may be slow, and another spare link would be no better. */
  get #isServingSlow(): boolean {
    const serving = this.#deps.serving();
    return this.results.late !== undefined || (serving !== undefined && this.#comparison.isSlow(serving));
  }

  get #mayMove(): boolean {
    return this.#deps.mayMove() && !this.#deps.placement.isRefused;
  }

  /** Whether the client belongs at the node of the spare link, although the one in use serves. */
  get #isPreferred(): boolean {
    const view = this.#deps.serving()?.view;
    const link = this.#link;
    if (view?.isReady !== true || link === undefined || !this.#isUsableAsSpare(link)) return false;
    // The leader may be out of reach, and any node with disk space is better than one without.
    return (view.isDiskLow && this.#mayMove) || this.#destination(view)?.id === link.view?.nodeId;
  }

  get #isAtAvoidedNode(): boolean {
    const view = this.#link?.view;
    return view !== undefined && this.#deps.placement.sick.isAvoided(view.nodeId);
  }

  /** Whether the node of the spare link was sick, and may now prove that it has recovered. */
  get #isOnTrial(): boolean {
    const view = this.#link?.view;
    return view?.isReady === true && this.#deps.placement.sick.has(view.nodeId) && !this.#isAtAvoidedNode;
  }

  #judgeTrial(serving: Link, { view }: Link, { tookMs, leader }: Confirmation): MoveReason | undefined {
    const { sick } = this.#deps.placement;
    const isPreferred = this.#isPreferred;
    if (isPreferred && serving.view?.isDiskLow === true) return { kind: 'low-disk' };
    if (view === undefined || !(isPreferred || this.#isOnTrial)) return undefined;
    if (!this.#comparison.keepsUpWith(serving, tookMs)) {
      // An election explains the delay.
      if (leader !== view.leader) return undefined;
      sick.add(view.nodeId);
      if (isPreferred) this.#reject();
      return undefined;
    }
    sick.passedTrial(view.nodeId);
    return isPreferred && !sick.has(view.nodeId) ? { kind: 'placement' } : undefined;
  }

  #onFailedRead(link: Link, { tookMs }: Confirmation): void {
    const isTimeout = tookMs > this.#lateMs;
    if (isTimeout && link !== this.#link) {
      // The node may be no slower than the other one, so it gets another read.
      this.#comparison.end();
      if (this.results.late !== undefined) this.compare();
    }
    if (link !== this.#link) return;
    this.#comparison.end();
    if (!(isTimeout && this.#isServingSlow)) this.#reject();
  }

  #onLateResult({ waitedMs }: LateResult): void {
    const serving = this.#deps.serving();
    if (serving?.view === undefined || serving.view.isSealed === true) return;
    const now = this.#deps.clock.now();
    if (now - this.#lateAt > slowPeriodEndMs) this.#urgentDials = 0;
    this.#lateAt = now;
    this.#deps.placement.waited();
    this.compare();
    const { view } = serving;
    // A crowded node that is slow to answer pings, or elects a leader, is not helped by connections.
    if (isCrowded(view) && !(this.isServingStalled && view.isReady && serving.silentMs < this.#lateMs)) return;
    const endpoint = this.#endpointToCompare(view, waitedMs);
    if (endpoint === undefined || this.#urgentDials >= urgentDialsMax) return;
    this.#urgentDials += 1;
    this.#deps.dial(endpoint, true);
  }

  /** Where to dial because a result is late. Nowhere, if the spare link can tell whether the cluster is just as slow. */
  #endpointToCompare(view: ClusterView, waitedMs: number): string | undefined {
    const { placement, balancers, pingIntervalMs } = this.#deps;
    const isAtLeader = view.leader === view.nodeId;
    const spare = this.#link;
    if (spare === undefined) {
      const isUrgent = waitedMs >= (balancers().length > 0 ? 0 : pingIntervalMs);
      return isAtLeader && view.spreadMs === undefined
        ? undefined
        : placement.spareEndpoint(view, balancers(), isUrgent);
    }
    // Among more than three members, both nodes can be sick beside a healthy majority. A read that is only slow is no sign of it.
    const mayBothBeSick = view.members.length > 3 && !isAtLeader && view.leader !== spare.view?.nodeId;
    if (!mayBothBeSick || waitedMs < lastResortIntervals * pingIntervalMs || !spare.hasFailedToConfirm)
      return undefined;
    return balancers()[0] ?? view.members.find(({ id, address }) => id === view.leader && isAddress(address))?.address;
  }

  #rejectIfUnfit(): void {
    const link = this.#link;
    if (link === undefined || this.#isUsableAsSpare(link)) return;
    // Nodes with slow disks are not ready for moments.
    const mayRecover = link.view?.isReady === false && (link.viewAgeMs < unreadyMsMax || this.#isServingSlow);
    if (!mayRecover) this.#reject();
  }

  /** Closes the link, and avoids its endpoint for a while. */
  #reject(): void {
    if (this.#link !== undefined) this.#deps.placement.failed(this.#link.endpoint);
    this.drop();
  }

  /** Each client chooses its own moment within the time that the node asks for, so that the nodes get connections slowly. */
  #reviewAfter(ms: number, spreadMs = 0): void {
    const { clock, random } = this.#deps;
    this.#timer?.cancel();
    const waitMs = ms + jittered(random, spreadMs, 0);
    this.#reviewsAt = clock.now() + waitMs;
    this.#timer = clock.after(waitMs, () => {
      this.#timer = undefined;
      this.#isHurried = false;
      this.#review();
    });
  }

  #reviewSooner(spreadMs: number): void {
    const isSooner = this.#deps.clock.now() + postponement.minMs + spreadMs < this.#reviewsAt;
    if (isSooner) this.#reviewAfter(postponement.minMs, spreadMs);
  }

  #review(): void {
    const { serving, placement, dial, pingIntervalMs } = this.#deps;
    const link = serving();
    const view = link?.view;
    if (link === undefined || view?.isReady !== true) return;
    this.#reviewAfter(pingIntervalMs, view.spreadMs);
    // The node may have been overloaded when its round trip was measured.
    if (placement.isDistant(view.nodeId) && !placement.wantsLeader(view)) link.ping();
    this.#rejectIfUnfit();
    if (!link.isSlow && !this.#isServingSlow) placement.sick.passedTrial(view.nodeId);
    // A cluster with many clients that answers late has no time for connections that can wait. But only a spare link can
    // tell whether it is this node alone.
    this.#slowReviews = link.isSlow && this.#link === undefined ? this.#slowReviews + 1 : 0;
    if (link.isSlow && isCrowded(view) && this.#slowReviews <= slowReviewsMax) return;
    // The client moves when the answer arrives: the node may have failed without a sign, or be far behind.
    if (this.#isPreferred) return this.compare();
    if (this.#isOnTrial) this.compare();
    const destination = this.#destination(view)?.address;
    const spare = this.#nextSpareEndpoint(view);
    // A home that is down must not keep the client without a spare link.
    const endpoint = placement.wantsLeader(view) ? (destination ?? spare) : (spare ?? destination);
    if (endpoint !== undefined) dial(endpoint, false);
  }

  /** Where to dial if there is no spare link, or if its node is sick. */
  #nextSpareEndpoint(view: ClusterView): string | undefined {
    const { placement, balancers } = this.#deps;
    // Clients of nodes before 0.3.0 open a spare link only to leave their node.
    if (view.spreadMs === undefined && !view.isDiskLow) return undefined;
    if (this.#link === undefined) return placement.spareEndpoint(view, balancers());
    if (!this.#isAtAvoidedNode) return undefined;
    const members = view.members.filter(({ id }) => id === view.nodeId || !placement.sick.isAvoided(id));
    return placement.spareEndpoint({ ...view, members }, balancers());
  }

  /** Whether the link leads to another node than the one in use, that node grants locks, and it is the expected one. */
  #isUsableAsSpare({ view, endpoint }: Link): boolean {
    const serving = this.#deps.serving()?.view;
    if (view === undefined || !view.isReady || view.isDiskLow || view.nodeId === serving?.nodeId) return false;
    const expected = serving?.members.filter(({ address }) => address === endpoint) ?? [];
    return expected.length === 0 || expected.some(({ id }) => id === view.nodeId);
  }

  #destination(view: ClusterView): ClusterView['members'][number] | undefined {
    const mayChoose = this.#mayMove && (this.results.late === undefined || this.#deps.placement.wantsLeader(view));
    return mayChoose ? this.#deps.placement.destination(view) : undefined;
  }
}

function sicknessOf(serving: Link, result: LateResult | undefined, leadMs: number, spare: Confirmation): MoveReason {
  const awaited = result?.awaited ?? 'query';
  const waitedMs = result?.waitedMs ?? Math.round(Math.max(serving.confirmingMs, leadMs));
  const otherMs = Math.ceil(spare.tookMs);
  const fault = serving.view?.isReady === true ? `a ${awaited} has waited there for ${waitedMs} ms` : 'it is not ready';
  const text = `${fault}, and a read through the other node took ${otherMs} ms`;
  return { kind: 'sick', text, measured: { awaited, waitedMs, otherMs } };
}
