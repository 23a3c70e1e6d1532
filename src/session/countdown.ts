import { unnoticedSuspendMs } from '../commands/index.ts';
import type { Clock } from '../platform/index.ts';

/** Corrections of the wall clock change its rate by less than this. */
const slewMax = 0.001;

/**
 * The time of a lease by the clocks of this process. The monotonic clock stands still during a suspend, while the wall
 * clock and the uptime run on. Unlike a session, a lease has no timer, so they are compared with their values at the start.
 */
export class Countdown {
  readonly #clock: Clock;
  readonly #startedAt: number;
  readonly #wallAtStart: number;
  readonly #uptimeAtStart: number;
  #ms: number;

  constructor(clock: Clock, ms: number) {
    this.#clock = clock;
    this.#ms = ms;
    this.#startedAt = clock.now();
    this.#wallAtStart = clock.wall();
    this.#uptimeAtStart = clock.uptime();
  }

  /** 0 for good once a suspend was detected. */
  get remainingMs(): number {
    // The monotonic clock is read first at the start and last here, so a pause between two readings is no suspend.
    const uptime = this.#clock.uptime();
    const byWallMs = this.#clock.wall() - this.#wallAtStart;
    const passedMs = this.#clock.now() - this.#startedAt;
    // Some systems report the uptime in whole seconds.
    const rounding = Number.isInteger(uptime) && Number.isInteger(this.#uptimeAtStart) ? 1 : 0;
    const byUptimeMs = (uptime - this.#uptimeAtStart - rounding) * 1_000;
    if (Math.max(byWallMs, byUptimeMs) - passedMs * (1 + slewMax) > unnoticedSuspendMs) this.#ms = 0;
    return Math.max(0, this.#ms - passedMs);
  }
}
