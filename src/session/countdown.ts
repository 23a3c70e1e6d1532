import type { Clock } from '../platform/index.ts';

/** Corrections of the wall clock change its rate by less than this. */
const slewMax = 0.001;

/** The clocks seem to differ by up to this much, because they count in steps. The margin of a lease covers it. */
const noiseMs = 20;

/** The monotonic clock is read before and after the others, so that a pause between two readings is no step. */
interface Reading {
  readonly before: number;
  readonly wall: number;
  readonly uptime: number;
  readonly after: number;
}

/**
 * Counts down the leases of a process. The monotonic clock stands still during a suspend, while the wall clock and the uptime
 * run on. So a *step* of these is time that may have passed, and is subtracted. A step beyond the margin of a session is a
 * *jump*, after which nothing remains, as with `maxHold`.
 */
export class Countdowns {
  readonly #clock: Clock;
  readonly #stepMsMax: number;
  /** Undefined until the first lease. */
  #latest: Reading | undefined;
  #jumps = 0;
  /** When the last countdown ends. */
  #endAt = 0;

  constructor(clock: Clock, stepMsMax: number) {
    this.#clock = clock;
    this.#stepMsMax = stepMsMax;
  }

  /** Returns a function that tells how much of `ms` is left. That never rises. */
  start(ms: number): () => number {
    const start = this.#read();
    const jumps = this.#jumps;
    this.#endAt = Math.max(this.#endAt, start.before + ms);
    let steppedMs = 0;
    return () => {
      const now = this.#read();
      if (this.#jumps !== jumps) return 0;
      const stepMs = stepMsBetween(start, now);
      if (stepMs > noiseMs) steppedMs = Math.max(steppedMs, stepMs);
      return Math.max(0, ms - (now.after - start.before) - steppedMs);
    };
  }

  /** Call it regularly, or several steps look like one jump. */
  compareClocks(): void {
    if (this.#latest !== undefined && this.#latest.after < this.#endAt) this.#read();
  }

  #read(): Reading {
    const clock = this.#clock;
    const now = { before: clock.now(), wall: clock.wall(), uptime: clock.uptime(), after: clock.now() };
    const former = this.#latest ?? now;
    if (stepMsBetween(former, now) > this.#stepMsMax + slewMax * (now.after - former.before)) this.#jumps += 1;
    this.#latest = now;
    return now;
  }
}

function stepMsBetween(from: Reading, to: Reading): number {
  // Some systems report the uptime in whole seconds.
  const rounding = Number.isInteger(from.uptime) && Number.isInteger(to.uptime) ? 1 : 0;
  const byUptimeMs = (to.uptime - from.uptime - rounding) * 1_000;
  return Math.max(to.wall - from.wall, byUptimeMs) - (to.after - from.before);
}
