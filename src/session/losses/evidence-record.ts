import type { SessionDeps } from '../requests/request-session.ts';
import type { SessionLiveness } from '../session-liveness.ts';
import type { Evidence, OutageSample, Span } from './diagnosis.ts';

/** Of each list, only this many of the latest entries are kept. */
const entriesMax = 64;

/** Timers are always a little late. A delay counts from this share of the heartbeat interval on. */
const stallShareMin = 0.05;

/** The gateway is asked for an outage only when the last acknowledged heartbeat is this many intervals old. */
const overdueIntervals = 1.5;

/**
 * Notes for one session what could explain its end: late timers, a silent thread, and outages. It only observes, and has
 * no timer of its own. While heartbeats are on time, it notes nothing but their times.
 */
export class EvidenceRecord {
  readonly #deps: SessionDeps;
  readonly #liveness: SessionLiveness;
  readonly #loopStalls: Span[] = [];
  readonly #threadStalls: Span[] = [];
  readonly #samples: OutageSample[] = [];
  #beatDueAt = Number.POSITIVE_INFINITY;
  #tickDueAt = Number.POSITIVE_INFINITY;
  /** The newest acknowledged heartbeat: when it was sent, and when the answer arrived. */
  #roundTrip: Span;

  constructor(deps: SessionDeps, liveness: SessionLiveness) {
    this.#deps = deps;
    this.#liveness = liveness;
    this.#roundTrip = { from: liveness.confirmedAt, to: liveness.confirmedAt };
  }

  /** The session is open, so a thread begins to tick for it. */
  onOpened(): void {
    this.#expectTick();
  }

  /** The timer of the next heartbeat was set, at the start or because the former one has fired. */
  onBeatScheduled(dueAt: number): void {
    const now = this.#deps.clock.now();
    this.#noteStall(this.#loopStalls, { from: this.#beatDueAt, to: now });
    this.#beatDueAt = dueAt;
    this.#sampleOutage(now);
  }

  /** A tick of the thread is delivered. It may have waited for long, together with the outage of its time. */
  onThreadTick(): void {
    const at = this.#messageTime;
    this.#noteStall(this.#threadStalls, { from: this.#tickDueAt, to: at });
    this.#expectTick();
    this.#sampleOutage(at);
  }

  /** Call it after `SessionLiveness` has learned of the acknowledgement. */
  onAcknowledged(): void {
    const from = this.#liveness.confirmedAt;
    if (from > this.#roundTrip.from) this.#roundTrip = { from, to: this.#messageTime };
  }

  /** Includes the stalls that last until now: after a block, the loss is usually noticed before the late timer fires. */
  read(): Evidence {
    const { clock, ttlMs, gateway, outage } = this.#deps;
    const { confirmedAt, deadline, intervalMs } = this.#liveness;
    const at = this.#messageTime;
    const untilNow = (stalls: readonly Span[], last: Span): readonly Span[] =>
      this.#isStall(last) ? [...stalls, last] : stalls;
    const threadStalls = untilNow(this.#threadStalls, { from: this.#tickDueAt, to: at });
    const samples = this.#samples.filter((sample) => sample.at >= confirmedAt);
    // Long after the deadline, the gateway no longer tells what was wrong before it.
    if (at < deadline + intervalMs / 2) samples.push({ at, outage: outage?.() });
    return {
      ttlMs,
      fleetTtlMs: gateway.fleetTtlMs,
      silence: { from: confirmedAt, to: Math.min(at, deadline) },
      acknowledgedAt: this.#roundTrip.to,
      loopStalls: untilNow(this.#loopStalls, { from: this.#beatDueAt, to: clock.now() }),
      thread: gateway.thread && { stalls: threadStalls, blockMsMax: gateway.thread.blockMsMax },
      suspendedMs: this.#liveness.measureSuspendMs(),
      samples,
    };
  }

  get #messageTime(): number {
    return this.#deps.gateway.inbox?.arrivedAt ?? this.#deps.clock.now();
  }

  #expectTick(): void {
    const { thread } = this.#deps.gateway;
    if (thread !== undefined) this.#tickDueAt = this.#messageTime + thread.tickMs;
  }

  #isStall({ from, to }: Span): boolean {
    return to - from >= stallShareMin * this.#liveness.intervalMs;
  }

  #noteStall(stalls: Span[], span: Span): void {
    if (this.#isStall(span)) append(stalls, span);
  }

  /**
   * A sample that follows another one closely must not count as its confirmation. But it may know more, as when a
   * thread's tick arrives just after the timer has read the finding of the previous tick. So it updates that finding. It
   * never fills a sample without one, because the finding would then seem to have lasted longer than it has.
   */
  #sampleOutage(at: number): void {
    const { confirmedAt, deadline, intervalMs } = this.#liveness;
    const isOverdue = at - confirmedAt >= overdueIntervals * intervalMs;
    if (!isOverdue || at >= deadline - intervalMs / 4) return;
    const last = this.#samples.at(-1);
    if (last === undefined || at - last.at >= intervalMs / 4) {
      append(this.#samples, { at, outage: this.#deps.outage?.() });
    } else if (last.outage !== undefined) {
      this.#samples.splice(-1, 1, { at: last.at, outage: this.#deps.outage?.() ?? last.outage });
    }
  }
}

function append<Entry>(list: Entry[], entry: Entry): void {
  list.push(entry);
  if (list.length > entriesMax) list.shift();
}
