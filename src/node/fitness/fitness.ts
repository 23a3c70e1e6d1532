import { type CoreStatus, type MemberId, nodeIdOf } from '../../../raft/index.ts';
import type { AdminOutcome, CutOffMember, Delay } from '../../gateway/index.ts';
import type { Fault, HangingDisk } from '../health/faults.ts';
import { probingDelay, type ReceivedQuestion, type SuccessorCriteria } from '../health/questions.ts';
import type { RuntimeOptions } from '../options.ts';
import { isDiskLow } from '../status/disk-watch.ts';
import { OwnDelays, type OwnDelaysDeps } from './own-delays.ts';
import { describeUnfitness, type Rank, type Sickness, type Unfitness } from './unfitness.ts';

export interface FitnessDeps extends Omit<OwnDelaysDeps, 'timings'> {
  readonly options: RuntimeOptions;
  /** As a leader, this node would let sessions wait: see `ReturnWait`. */
  readonly hasJustReturned: (now: number) => boolean;
  /** See `WorkingVoters.commitMs`. */
  readonly commitMs: () => number;
}

/** Why a leader wants a successor, and what it asks of one. */
export interface TransferPlan {
  readonly kind: 'stopping' | 'sick' | 'avoiding' | 'requested';
  /** A phrase that follows "this node", with the measured figure. */
  readonly reason: string;
  /** The strictest first. The next apply if no voter meets them. */
  readonly criteria: readonly SuccessorCriteria[];
  /**
   * The leader steps down even if the transfer fails: it stops, or its sickness may be the reason for that failure. Any other
   * transfer takes place only if the disks of a majority are quick enough for an election.
   */
  readonly isFinal?: boolean;
}

/** The longest recent delay of a successor must be this many times shorter than the lasting one of a slow leader. */
const fasterBy = 3;

/** In election timeouts: `calm` without slowness, or `max` in all, end the belief that leading itself makes a node slow. */
const loadTimeouts = { calm: 10, max: 900 } as const;

/** Fewer commands and heartbeats in a second do not explain a late event loop. */
const loadPerSecondMin = 400;

/** A follower can miss shorter pauses until it is asked for its figures, so it may have had them all along. Milliseconds. */
const certainPauseMs = 200;

/**
 * A node that was a slow leader may look healthy only because it has less to do now. For this many election timeouts, it does not
 * replace a leader that is `equallySlow`, or one that is healthy and merely `avoiding` leadership.
 */
const probationTimeouts = { equallySlow: 60, avoiding: 300 } as const;

/** A healthy voter, or else a healthy one that avoids leadership, or else a slow one. */
const bestAvailable: readonly SuccessorCriteria[] = [
  { mayAvoid: false, delayMax: 'healthy' },
  { mayAvoid: true, delayMax: 'healthy' },
  { mayAvoid: true },
];

/**
 * How fit this node is to lead. From best to worst, a node is healthy, avoids leadership, is slow, or cannot serve: it stops,
 * reaches no majority, or has a full or hanging disk. A leader wants a successor that ranks higher, and each voter judges for
 * itself whether it does. So leadership stays where it is if all are equally unfit.
 *
 * Elections ignore all of this. If an unfit node wins one, it leads until a fitter one can become leader.
 */
export class Fitness {
  readonly delays: OwnDelays;
  readonly #deps: FitnessDeps;
  #isStopping = false;
  /** The last delay with which this node has led. */
  #ledSlowly: (Delay & { readonly at: number }) | undefined;
  /** The member for which this node has last given up leadership. */
  #brokenLink: { readonly nodeId: string; readonly at: number } | undefined;
  /** How late the loop of the leader was that this node last offered to relieve, and this node's work since then. */
  #relieved: { readonly ms: number; readonly at: number; work: number } | undefined;

  constructor(deps: FitnessDeps) {
    this.#deps = deps;
    this.delays = new OwnDelays({ ...deps, timings: deps.options.timings });
  }

  /** This node is about to stop. */
  retire(): void {
    this.#isStopping = true;
  }

  get isStopping(): boolean {
    return this.#isStopping;
  }

  /** This node has handled this many commands, or heartbeats of sessions. */
  worked(count: number): void {
    if (this.#relieved !== undefined) this.#relieved.work += count;
  }

  /** Call it once per heartbeat interval. */
  sweep(status: CoreStatus, now: number): void {
    this.delays.sweep(status, now);
    const slowness = status.role === 'leader' ? this.delays.presentSlowness : undefined;
    if (slowness !== undefined) this.#ledSlowly = { ...slowness, at: now };
    if (this.#relieved === undefined) return;
    const { electionTimeoutMs } = this.#deps.options.timings;
    const { at } = this.#relieved;
    const isCalm = now - Math.max(at, this.delays.slowAt) > loadTimeouts.calm * electionTimeoutMs;
    if (isCalm || now - at > loadTimeouts.max * electionTimeoutMs) this.#relieved = undefined;
  }

  /** Whether requests get from this node to a leader, and its own lock table can follow. */
  get canServe(): boolean {
    return this.reachesLeader && this.stall === undefined;
  }

  get reachesLeader(): boolean {
    const { leader } = this.#deps.status();
    return leader !== undefined && this.#reaches(leader);
  }

  get reachesMajority(): boolean {
    return this.#reachesMajorityWithout(undefined);
  }

  #reachesMajorityWithout(nodeId: string | undefined): boolean {
    const { voters } = this.#deps.status().configuration;
    return 2 * voters.filter(({ id }) => nodeIdOf(id) !== nodeId && this.#reaches(id)).length > voters.length;
  }

  get rank(): Rank {
    if (this.#isStopping || !this.reachesMajority || (this.stall ?? this.#lackOfSpace) !== undefined) return 'unable';
    if (this.delays.slowness !== undefined) return 'slow';
    return this.#deps.options.avoidsLeadership === true ? 'avoiding' : 'healthy';
  }

  /** Undefined unless the disk hangs. */
  get stall(): Sickness | undefined {
    return this.writeAbove(this.#deps.options.timings.diskStallTimeoutMs);
  }

  /** Undefined if nothing is wrong with this node. */
  get sickness(): Sickness | undefined {
    const { leader } = this.#deps.status();
    if (leader !== undefined && !this.#reaches(leader))
      return { cause: 'unreachable-leader', nodeId: nodeIdOf(leader) };
    const { slowness } = this.delays;
    // Voters that are down never answer, which says nothing about the links of this node.
    const isDueToOthers = slowness?.cause === 'links' && !this.reachesMajority;
    return this.stall ?? this.#lackOfSpace ?? (isDueToOthers ? undefined : slowness);
  }

  /** What a leader sees of the sickness of another member. */
  sicknessOf(member: MemberId): Fault | undefined {
    const ms = this.#deps.status().role === 'leader' ? this.delays.slowAnswersOf(member) : undefined;
    return ms === undefined ? undefined : { cause: 'slow-answers', ms };
  }

  /** Undefined if this node, as a leader, has no reason of its own to look for a successor. */
  get plan(): TransferPlan | undefined {
    const lackOfSpace = this.#lackOfSpace;
    if (lackOfSpace !== undefined)
      return { kind: 'sick', reason: describeUnfitness(lackOfSpace), criteria: bestAvailable };
    const avoids = this.#deps.options.avoidsLeadership === true;
    const slowness = this.delays.presentSlowness;
    // The core would find the disks too slow for an election, and refuse all requests while it finds that out. But slow commits
    // say nothing about the disks if this node's loop or links are slow.
    const areDisksSlow = this.#deps.commitMs() >= this.#deps.options.timings.electionTimeoutMs;
    if (areDisksSlow && (slowness === undefined || slowness.cause === 'disk')) return undefined;
    if (slowness !== undefined && (avoids || !this.#isSlowFromLeading(slowness))) {
      const { cause, ms } = slowness;
      const faster = { cause, ms: Math.ceil(ms / fasterBy) };
      // A voter that does not avoid leadership ranks higher even if it is about as slow.
      const first = avoids ? { cause, ms: 2 * ms } : faster;
      const criteria = [
        { mayAvoid: false, delayMax: first },
        { mayAvoid: true, delayMax: faster },
      ];
      return { kind: 'sick', reason: describeUnfitness(slowness), criteria, isFinal: cause !== 'disk' };
    }
    if (!avoids) return undefined;
    return { kind: 'avoiding', reason: 'avoids leadership', criteria: [{ mayAvoid: false, delayMax: 'steady' }] };
  }

  /** For a leader that is told to transfer leadership, by an administrator or because it stops. The successor must not rank lower. */
  get planOnRequest(): TransferPlan {
    if (this.#isStopping) return { kind: 'stopping', reason: 'is stopping', criteria: bestAvailable, isFinal: true };
    const mayAvoid = this.#deps.options.avoidsLeadership === true;
    const { rank } = this;
    const slowToo: readonly SuccessorCriteria[] = rank === 'slow' || rank === 'unable' ? [{ mayAvoid }] : [];
    return { kind: 'requested', reason: 'was asked to', criteria: [{ mayAvoid, delayMax: 'healthy' }, ...slowToo] };
  }

  /** For a leader that a member cannot reach. That member loses its locks, so even a slow successor is better. */
  planFor({ nodeId, ms }: CutOffMember): TransferPlan {
    const reason = `has a broken link to ${nodeId} (which has had no leader for ${ms} ms)`;
    return { kind: 'sick', reason, criteria: bestAvailable };
  }

  /** This node has given up leadership because of a broken link. Like a slow leader, it does not take it back soon. */
  transferredFor({ nodeId }: CutOffMember, now: number): void {
    this.#brokenLink = { nodeId, at: now };
  }

  /** The node id of the member for which this node has lately given up leadership. */
  brokenLinkTo(now: number): string | undefined {
    return this.#brokenLinkProbation('equallySlow', now) === undefined ? undefined : this.#brokenLink?.nodeId;
  }

  /** A refusal says why, and has the code `SHUTTING_DOWN` if this node stops. */
  answer(question: ReceivedQuestion): AdminOutcome {
    const { nodeId, clock } = this.#deps.options;
    const reason = this.#objectionTo(question, clock.now());
    if (reason === undefined) return { ok: true };
    const code = this.#isStopping ? 'SHUTTING_DOWN' : 'NOT_READY';
    return { ok: false, failure: { code, text: `${nodeId} ${describeUnfitness(reason)}` } };
  }

  #objectionTo(question: ReceivedQuestion, now: number): Unfitness | undefined {
    if (question.kind === 'start-probing') return this.#inability(now) ?? this.#delayAbove(probingDelay, now);
    const { mayAvoid } = question;
    if (this.#deps.options.avoidsLeadership === true && !mayAvoid) return { cause: 'avoiding' };
    if (question.kind === 'can-do-without') return this.#unavailability(question.nodeId);
    const { delayMax } = question;
    const reason = this.#inability(now) ?? this.#delayAbove(delayMax, now);
    // Of the criteria of a slow leader, those with `mayAvoid` tell its delay.
    if (reason === undefined && mayAvoid && typeof delayMax === 'object' && delayMax.cause === 'loop') {
      this.#relieved = { ms: fasterBy * delayMax.ms, at: now, work: 0 };
    }
    return reason;
  }

  /**
   * Whether more work arrives than any leader can do, so that further transfers would only add to it:
   *
   *   1. The loop of the leader is late, and that of this follower is not.
   *   2. This node becomes leader, gets much work, and its loop becomes about as late.
   */
  #isSlowFromLeading(slowness: Delay): boolean {
    if (this.#relieved === undefined || !this.delays.isDueToLoop(slowness)) return false;
    const seconds = (this.#deps.options.clock.now() - this.#relieved.at) / 1_000;
    if (slowness.ms >= certainPauseMs && this.#relieved.work < loadPerSecondMin * seconds) return false;
    return slowness.ms < fasterBy * this.#relieved.ms;
  }

  #unavailability(without?: string): Unfitness | undefined {
    if (this.#isStopping) return { cause: 'stopping' };
    return this.#reachesMajorityWithout(without) ? undefined : { cause: 'no-majority' };
  }

  #inability(now: number): Unfitness | undefined {
    const { options, hasJustReturned } = this.#deps;
    const found =
      this.#unavailability() ?? this.#lackOfSpace ?? this.writeAbove(options.timings.diskStallTimeoutMs / 2);
    return found ?? (hasJustReturned(now) ? { cause: 'just-started' } : undefined);
  }

  #delayAbove(delayMax: SuccessorCriteria['delayMax'], now: number): Unfitness | undefined {
    if (delayMax === undefined) return undefined;
    const { slowness } = this.delays;
    if (delayMax === 'healthy') return slowness;
    const brokenLink = this.#brokenLinkProbation(delayMax === 'steady' ? 'avoiding' : 'equallySlow', now);
    if (brokenLink !== undefined) return brokenLink;
    if (delayMax === 'steady') return slowness ?? this.#probation('avoiding', now);
    const ms = this.delays.provenMs(delayMax.cause, now);
    if (slowness !== undefined && slowness.ms > delayMax.ms) return slowness;
    if (ms === undefined) return { cause: 'measuring' };
    if (ms > delayMax.ms) return { cause: 'not-faster', ms };
    // A follower writes as much as a leader, so its disk has just shown what it can do.
    const led = this.#ledSlowly;
    const wasAsSlow = led?.cause === delayMax.cause && led.cause !== 'disk' && led.ms > delayMax.ms;
    return wasAsSlow ? this.#probation('equallySlow', now) : undefined;
  }

  #probation(towards: keyof typeof probationTimeouts, now: number): Unfitness | undefined {
    if (this.#ledSlowly === undefined) return undefined;
    const agoMs = now - this.#ledSlowly.at;
    return agoMs < this.#probationMs(towards) ? { cause: 'led-slowly', agoMs } : undefined;
  }

  #brokenLinkProbation(towards: keyof typeof probationTimeouts, now: number): Unfitness | undefined {
    if (this.#brokenLink === undefined) return undefined;
    const { nodeId, at } = this.#brokenLink;
    return now - at < this.#probationMs(towards) ? { cause: 'had-broken-link', nodeId, agoMs: now - at } : undefined;
  }

  #probationMs(towards: keyof typeof probationTimeouts): number {
    return probationTimeouts[towards] * this.#deps.options.timings.electionTimeoutMs;
  }

  get #lackOfSpace(): Sickness | undefined {
    const { options } = this.#deps;
    return isDiskLow(options) ? { cause: 'full-disk', freeBytes: options.store.bytesFree() ?? 0 } : undefined;
  }

  /** Undefined unless the current write has taken longer than this. */
  writeAbove(limitMs: number): HangingDisk | undefined {
    const { writeMs } = this.#deps.driver;
    return writeMs > limitMs ? { cause: 'hanging-disk', ms: writeMs } : undefined;
  }

  #reaches(member: MemberId): boolean {
    return this.#deps.health.of(member).isReachable;
  }
}
