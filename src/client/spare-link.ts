import { type Clock, jittered, type Logger, type Random, type Timer } from '../platform/index.ts';
import { uncrowdedSpreadMsMax } from '../protocol/index.ts';
import { choose, type Occasion } from './choice/choose.ts';
import { isSpareAhead } from './choice/comparison.ts';
import type { Decision, DialTarget, MoveReason } from './choice/decision.ts';
import { isServed, isServingSlow, isUsableAsSpare, type LateResult, type Measurements } from './choice/measurements.ts';
import type { NodeView } from './choice/node-view.ts';
import { isReviewUrgent, isSettled } from './choice/review.ts';
import { postponement, spareLink } from './choice/thresholds.ts';
import type { Confirmation, Link } from './link.ts';
import type { Meter } from './meter.ts';
import type { Placement } from './placement.ts';
import type { SickNodes } from './sick-nodes.ts';

export interface SpareLinkDeps {
  readonly clock: Clock;
  readonly random: Random;
  readonly pingIntervalMs: number;
  readonly logger: Logger;
  readonly meter: Meter;
  readonly placement: Placement;
  readonly sick: SickNodes;
  /** The link in use, while this client may choose among the nodes, and is neither searching nor moving. */
  readonly serving: () => Link | undefined;
  /** How many requests of this client have no final answer. */
  readonly openRequests: () => number;
  /** See `NodeSearch.dialSpare`. A link that can serve comes back through `keep`. */
  readonly dial: (endpoint: string, isUrgent: boolean) => void;
  /** Called when the client has a new spare link. */
  readonly kept: () => void;
}

/**
 * A second link, to another node, that is ready when the first one fails. Without it, all clients of a failed node would
 * connect at the same time, and thousands cannot do that before their locks are lost. It is also how a client moves to a
 * better node: this class asks `choose`, and sends the reads and opens the links that it decides on.
 *
 * A spare link has never carried a session. So a node treats it like a new one: it attaches each session, and repeats its
 * revocations, before it passes on a heartbeat. A link that has served is never kept as the spare, because the revocations
 * that arrive on it meanwhile would be dropped.
 */
export class SpareLink {
  readonly #deps: SpareLinkDeps;
  #link: Link | undefined;
  /** Set while this link is ahead in a comparison. The timer runs until it is asked again. */
  #lead: { readonly since: number; readonly timer: Timer } | undefined;
  /** Runs until the next review, from the first time that a node serves. */
  #timer: Timer | undefined;
  /** The last review has found nothing to do, or a node that is not ready. There is no next one until `changed`. */
  #isResting = false;
  /** The spread time that the node in use had at the last review. */
  #spreadMs = 0;
  #reviewsAt = 0;
  /** The next review has been brought forward. Drawing its time again could put it off for ever. */
  #isHurried = false;
  /** The dials that late results have caused in this slow period, and when the latest result was late. */
  #urgentDials = 0;
  #lateAt = Number.NEGATIVE_INFINITY;
  #slowReviews = 0;

  constructor(deps: SpareLinkDeps) {
    this.#deps = deps;
  }

  get link(): Link | undefined {
    return this.#link;
  }

  /** Call it when a node serves, when its view has changed, and when the client has become busy. */
  consider(): void {
    this.changed();
    if (this.#isHurried) return;
    const measured = this.#measure();
    if (!isServed(measured) || !measured.serving.view.isReady) return;
    const { view } = measured.serving;
    this.#isHurried = isReviewUrgent(measured);
    if (this.#isHurried) this.#reviewAfter(0, view.spreadMs);
    else if (this.#timer === undefined) this.#reviewAfter(this.#deps.pingIntervalMs, view.spreadMs);
  }

  /** Something has changed that a review looks at. */
  changed(): void {
    if (this.#isResting) this.#reviewAfter(0, this.#deps.pingIntervalMs + this.#spreadMs);
  }

  /** Makes this link the spare one, in place of a former one, or closes it if it is of no use. */
  keep(link: Link): void {
    const { meter, serving, placement } = this.#deps;
    const measured = meter.measure(serving(), link);
    if (measured.spare === undefined || !isUsableAsSpare(measured, measured.spare)) {
      placement.failed(link.endpoint);
      return link.close();
    }
    this.drop();
    this.#link = link;
    link.isSpare = true;
    this.#deps.kept();
    if (measured.spare.isAvoided) placement.failed(link.endpoint);
    else placement.reached(link.endpoint);
    this.#chooseAndAct({ kind: 'spare-opened' });
  }

  /** Asks both nodes, unless a comparison is under way or the cluster is sealed. They answer through `confirmed`. */
  probe(): void {
    const [serving, spare] = [this.#deps.serving(), this.#link];
    if (serving === undefined || spare === undefined || serving.view?.isSealed === true) return;
    if (this.#lead !== undefined && isSpareAhead(this.#measure())) return;
    this.#endLead();
    if (serving.view?.isReady === true) serving.confirm();
    spare.confirm();
  }

  /** Any link has answered `confirm`. Returns a reason if the client should move to the spare link now. */
  confirmed(link: Link, confirmation: Confirmation): MoveReason | undefined {
    const { isCurrent, tookMs, leader } = confirmation;
    const isSpare = link === this.#link;
    this.#deps.meter.recordRead(link, tookMs, leader);
    if (isCurrent) return isSpare ? this.#onRead(link, confirmation) : undefined;
    this.#chooseAndAct({ kind: isSpare ? 'spare-read-failed' : 'serving-read-failed', tookMs });
    return undefined;
  }

  /** The link in use owes a result. */
  late({ waitedMs }: LateResult): void {
    const measured = this.#measure();
    const decision = choose({ kind: 'late-result', waitedMs }, measured);
    if (decision.action === 'stay') return;
    const now = this.#deps.clock.now();
    if (now - this.#lateAt > spareLink.slowPeriodEndMs) this.#urgentDials = 0;
    this.#lateAt = now;
    this.#deps.placement.waited();
    this.#act(decision, measured);
  }

  /** The link in use has changed or ended. */
  restart(): void {
    this.#urgentDials = 0;
    this.#slowReviews = 0;
    this.#endLead();
  }

  /** Gives the link away, so that it can serve. */
  take(): Link | undefined {
    const link = this.#link;
    this.#link = undefined;
    this.#endLead();
    if (link !== undefined) link.isSpare = false;
    this.changed();
    return link;
  }

  /** Like `take`, and logs what is wrong with the link in use. */
  takeOver(fault: string): Link | undefined {
    const link = this.take();
    const text = `the spare link takes over: the other one ${fault}`;
    if (link !== undefined) this.#deps.logger.debug({ endpoint: link.endpoint }, text);
    return link;
  }

  /**
   * The client has moved to the spare link by choice. Such moves are spread already, so the next link is opened at once.
   * The new node may be sick, and have passed its one read by luck. Once the client finds a crowded node slow, it puts off its dials.
   */
  moved(): void {
    if (!this.#isHurried) this.#reviewAfter(0, 0);
  }

  /**
   * A node that stops is about to end one of the two links, and said within what time to replace it. The next node may be stopped
   * soon. The endpoint may be a balancer, which is not dialled again at once.
   */
  dismissed({ nodeId, spreadMs }: NodeView): void {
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
    this.restart();
    this.drop();
    this.#timer?.cancel();
  }

  #measure(): Measurements {
    return this.#deps.meter.measure(this.#deps.serving(), this.#link);
  }

  #chooseAndAct(occasion: Occasion): void {
    const measured = this.#measure();
    this.#act(choose(occasion, measured), measured);
  }

  #act(decision: Decision, measured: Measurements): void {
    const { sick, placement, logger } = this.#deps;
    const { action, finding, why } = decision;
    const { spare } = measured;
    if (action === 'dial') return this.#dial(decision, measured);
    if (spare === undefined) return;
    if (finding === 'inconclusive') this.#endLead();
    if (finding === 'trial-passed') sick.passedTrial(spare.view.nodeId);
    if (finding === 'trial-failed') sick.add(spare.view.nodeId);
    if (action === 'probe') this.probe();
    if (action === 'drop-spare') {
      logger.debug({ endpoint: spare.endpoint, why }, 'the spare link is closed');
      placement.failed(spare.endpoint);
      this.drop();
    }
  }

  #dial({ targets, isUrgent, alsoProbes }: Decision & { action: 'dial' }, { serving, balancers }: Measurements): void {
    const { placement, dial } = this.#deps;
    if (alsoProbes) this.probe();
    const endpointOf = (target: DialTarget): string | undefined =>
      serving && placement.endpointOf(target, serving.view, balancers);
    const endpoint = targets.map(endpointOf).find((each) => each !== undefined);
    if (endpoint === undefined || (isUrgent && this.#urgentDials >= spareLink.urgentDialsMax)) return;
    if (isUrgent) this.#urgentDials += 1;
    dial(endpoint, isUrgent);
  }

  #onRead(spare: Link, { tookMs, leader }: Confirmation): MoveReason | undefined {
    const { clock, meter, openRequests } = this.#deps;
    const serving = this.#deps.serving();
    if (serving === undefined) return undefined;
    const now = clock.now();
    const since = this.#lead?.since ?? now;
    const lead = { leadMs: now - since, slowestInLeadMs: meter.slowestReadMs(spare, since) };
    const measured = this.#measure();
    const decision = choose({ kind: 'spare-read', tookMs, leader, ...lead, openRequests: openRequests() }, measured);
    this.#endLead();
    // The open read may never be answered, so it counts with the time that it has taken at least.
    if (decision.finding === 'spare-won') {
      meter.recordRead(serving, lead.leadMs + measured.thresholds.lateMs, spare.view?.leader);
    }
    if (decision.action === 'probe-spare') this.#continueLead(serving, spare, since, decision.afterMs);
    this.#act(decision, measured);
    return decision.action === 'move' ? decision.reason : undefined;
  }

  /** Asks the spare link again after `ms`, unless the link in use has caught up by then. */
  #continueLead(serving: Link, spare: Link, since: number, ms: number): void {
    const { clock, meter } = this.#deps;
    const timer = clock.after(ms, () => {
      if (isSpareAhead(meter.measure(serving, spare))) spare.confirm();
      else this.#endLead();
    });
    this.#lead = { since, timer };
  }

  #endLead(): void {
    this.#lead?.timer.cancel();
    this.#lead = undefined;
  }

  /** Each client chooses its own moment within the time that the node asks for, so that the nodes get connections slowly. */
  #reviewAfter(ms: number, spreadMs: number): void {
    const { clock, random } = this.#deps;
    this.#timer?.cancel();
    this.#isResting = false;
    const waitMs = ms + jittered(random, spreadMs, 0);
    this.#reviewsAt = clock.now() + waitMs;
    this.#timer = clock.after(waitMs, () => {
      this.#timer = undefined;
      this.#isHurried = false;
      this.#review();
    });
  }

  #reviewSooner(spreadMs: number): void {
    this.changed();
    const isSooner = this.#deps.clock.now() + postponement.minMs + spreadMs < this.#reviewsAt;
    if (isSooner) this.#reviewAfter(postponement.minMs, spreadMs);
  }

  /** The periodic check that the client has a usable spare link, and is at the node where it belongs. */
  #review(): void {
    const { serving, placement, sick, pingIntervalMs } = this.#deps;
    const link = serving();
    const view = link?.view;
    if (link === undefined || view === undefined) return;
    this.#spreadMs = view.spreadMs;
    // A review that is due is not put off by a whole interval: a node with a slow disk is never ready for longer than that.
    this.#isResting = !view.isReady || (placement.isAtBest(view) && isSettled(this.#measure()));
    if (this.#link !== undefined) this.#slowReviews = 0;
    if (this.#isResting) return;
    this.#reviewAfter(pingIntervalMs, view.spreadMs);
    // The node may have been overloaded when its round trip was measured.
    if (placement.isDistant(view.nodeId) && !placement.wantsLeader(view)) link.ping();
    this.#chooseAndAct({ kind: 'spare-check' });
    if (!link.isSlow && !isServingSlow(this.#measure())) sick.passedTrial(view.nodeId);
    this.#slowReviews = link.isSlow && this.#link === undefined ? this.#slowReviews + 1 : 0;
    this.#chooseAndAct({ kind: 'review', slowReviews: this.#slowReviews });
  }
}
