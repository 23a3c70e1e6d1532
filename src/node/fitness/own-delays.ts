import type { CoreStatus, MemberId, Term } from '../../../raft/index.ts';
import { type Delay, type DelayCause, delayCauses } from '../../gateway/index.ts';
import type { Driver, TickPace } from '../driver/driver.ts';
import { DelayHistory, samplesMax } from '../health/delay-history.ts';
import { RoundTrips, type RoundTripsDeps } from '../health/round-trips.ts';
import { scaleMsOf, slowAnswerFactor, type Thresholds } from '../health/thresholds.ts';
import type { Timings } from '../options.ts';

export interface OwnDelaysDeps extends RoundTripsDeps {
  readonly timings: Timings;
  readonly thresholds: Thresholds;
  readonly driver: Pick<Driver, 'writeMs' | 'takeLongestWriteMs' | 'takeLongestLateMs'>;
}

/** Times in periods. With default timeouts, a period is a quarter of a second. */
const periods = {
  /** One pause of the process fills at most this many, because a single pause is no sickness. */
  onePause: 4,
  /** A successor must have been fast for so long. */
  proof: 6,
  /** A follower probes its peers for so long after a leader has last asked for its figures. */
  probing: 20,
  /** A write says nothing about the disk after this time. */
  writeAge: 120,
  /** For so long after it was slow, a successor must have been fast for a whole history. */
  suspicion: 1_200,
} as const;

/** Measures the three things that make a node slow: its disk, its event loop, and its links to a majority. */
export class OwnDelays {
  readonly roundTrips: RoundTrips;
  /** From these delays on, the node is slow. */
  readonly #limitsMs: Readonly<Record<DelayCause, number>>;
  readonly #periodMs: number;
  readonly #driver: OwnDelaysDeps['driver'];
  readonly #disk = new DelayHistory();
  readonly #loop = new DelayHistory();
  #period = 0;
  #ledTerm: Term | undefined;
  #probesUntil = Number.NEGATIVE_INFINITY;
  #alertedAt = Number.NEGATIVE_INFINITY;
  #isMeasuringForLeader = false;
  #isProbing = false;
  #wasLate = false;
  #slowness: Delay | undefined;
  #slowAt = Number.NEGATIVE_INFINITY;

  constructor(deps: OwnDelaysDeps) {
    const { electionTimeoutMs, diskStallTimeoutMs } = deps.timings;
    const scaleMs = scaleMsOf(electionTimeoutMs);
    this.#periodMs = scaleMs / 4;
    const disk = Math.min(diskStallTimeoutMs, Math.max(1_000, diskStallTimeoutMs) / 4);
    this.#limitsMs = { disk, loop: 0.1 * scaleMs, links: deps.thresholds.slowLinkMs };
    this.#driver = deps.driver;
    this.roundTrips = new RoundTrips(deps);
  }

  /** The longest lasting delay that is above its limit. Undefined if this node is not slow. */
  get slowness(): Delay | undefined {
    return this.#slowness;
  }

  /** When this node was last slow. */
  get slowAt(): number {
    return this.#slowAt;
  }

  /**
   * How often a follower must tick for these measurements. Rare ticks would miss most of a short pause. It is `measuring` if it
   * has lately been asked for its figures.
   */
  get pace(): TickPace {
    if (this.#isMeasuringForLeader) return 'measuring';
    return this.#isProbing || this.#wasLate ? 'usual' : 'idle';
  }

  /** Like `slowness`, but only while the delays go on. */
  get presentSlowness(): Delay | undefined {
    return this.#slowness && this.#slowestOf((cause) => this.#read(cause, ({ presentMs }) => presentMs));
  }

  /** Whether the event loop is late enough to explain much of this delay. */
  isDueToLoop({ ms }: Delay): boolean {
    return 4 * this.#loop.lastingMs >= ms;
  }

  /** How late this member answers, if that is its own fault: a majority answers in time. */
  slowAnswersOf(member: MemberId): number | undefined {
    const ms = this.roundTrips.historyOf(member).estimatedMs;
    const majorityMs = this.#read('links', ({ estimatedMs }) => estimatedMs);
    return ms > Math.max(this.#limitsMs.links, slowAnswerFactor * majorityMs) ? ms : undefined;
  }

  /**
   * The longest recent delay, for a comparison with the leader. Undefined while there are too few samples. An idle follower
   * measures neither its links nor short pauses of its loop, so this call makes it begin.
   */
  provenMs(cause: DelayCause, now: number): number | undefined {
    const wasSlow = now - this.#slowAt < periods.suspicion * this.#periodMs;
    const count = wasSlow ? samplesMax : periods.proof;
    if (cause === 'disk') return Math.max(this.#driver.writeMs, this.#disk.longestOfLast(count));
    this.#probesUntil = now + periods.probing * this.#periodMs;
    const linksMs = this.#read('links', (history) =>
      history.length < periods.proof ? Number.MAX_VALUE : history.longestOfLast(count),
    );
    if (linksMs === Number.MAX_VALUE) return undefined;
    return Math.max(this.#loop.longestOfLast(count), cause === 'links' ? linksMs : 0);
  }

  /** Whether a majority has lately answered this follower in time. Like `provenMs`, it begins to measure. */
  provesFastLinks(now: number): boolean {
    return (this.provenMs('links', now) ?? Number.POSITIVE_INFINITY) <= this.#limitsMs.links;
  }

  /** Call it once per heartbeat interval. */
  sweep(status: CoreStatus, now: number): void {
    const ledTerm = status.role === 'leader' ? status.term : undefined;
    if (ledTerm !== this.#ledTerm) this.roundTrips.forgetAwaited();
    this.#ledTerm = ledTerm;
    this.#isMeasuringForLeader = ledTerm === undefined && now < this.#probesUntil;
    // A node with slow links goes on probing, to learn when they have recovered.
    this.#isProbing = this.#isMeasuringForLeader || (ledTerm === undefined && this.#slowness?.cause === 'links');
    this.roundTrips.keepOnly(this.#isProbing ? status.configuration.voters : status.progress);
    const period = Math.floor(now / this.#periodMs);
    if (period !== this.#period) {
      this.#endPeriod(now);
      if (ledTerm !== undefined) this.#alertVoters(status, now);
    }
    this.#period = period;
    if (this.#isProbing) this.roundTrips.probe(status, now);
  }

  /** At the first late answers, the voters begin to measure. Then they have figures by the time that this leader is slow. */
  #alertVoters(status: CoreStatus, now: number): void {
    if (this.#slowness !== undefined || now - this.#alertedAt < periods.proof * this.#periodMs) return;
    if (this.#read('links', (history) => history.longestOfLast(2)) <= this.#limitsMs.links) return;
    this.#alertedAt = now;
    this.roundTrips.askVotersToProbe(status);
  }

  #endPeriod(now: number): void {
    const lateMs = this.#driver.takeLongestLateMs();
    const blockedPeriods = Math.min(periods.onePause, Math.floor(lateMs / this.#periodMs));
    for (let count = Math.max(1, blockedPeriods); count > 0; count -= 1) this.#loop.add(lateMs, now);
    this.#wasLate = this.#loop.longestOfLast(samplesMax) > this.#limitsMs.loop / 2;
    const writeMs = this.#driver.takeLongestWriteMs();
    if (writeMs !== undefined) this.#disk.add(writeMs, now);
    this.#disk.forgetBefore(now - periods.writeAge * this.#periodMs);
    this.roundTrips.endPeriod(now);
    // Peers that were cut off one after the other must not add up to a slow majority, so links count as they are now.
    this.#slowness = this.#slowestOf((cause) =>
      this.#read(cause, (history) => (cause === 'links' ? history.presentMs : history.lastingMs)),
    );
    if (this.#slowness !== undefined) this.#slowAt = now;
  }

  #slowestOf(msOf: (cause: DelayCause) => number): Delay | undefined {
    const slow = delayCauses
      .map((cause) => ({ cause, ms: Math.round(msOf(cause)) }))
      .filter(({ cause, ms }) => ms > this.#limitsMs[cause])
      .sort((one, other) => other.ms - one.ms);
    const [slowest] = slow;
    // A late loop also reads answers and completed writes late, so it is the cause of those delays too.
    if (slowest === undefined || !this.isDueToLoop(slowest)) return slowest;
    return slow.find(({ cause }) => cause === 'loop') ?? slowest;
  }

  #read(cause: DelayCause, read: (history: DelayHistory) => number): number {
    if (cause === 'links') return this.roundTrips.toMajority(read);
    return read(cause === 'disk' ? this.#disk : this.#loop);
  }
}
