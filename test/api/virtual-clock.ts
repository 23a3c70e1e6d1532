import type { Clock, Random, Timer } from '../../src/platform/index.ts';
import { VirtualTime } from '../../src/testing/virtual-time.ts';

const startMs = 1_000;

/** A clock that only tests advance. Timers fire in the order of their times, and then of their creation. */
export class VirtualClock implements Clock {
  readonly time: VirtualTime = new VirtualTime();
  /** The event loop is blocked until this time. The clock advances, but timers do not fire. */
  #blockedTo = 0;
  #wallLead = 1_700_000_000_000;
  #uptimeLead = 50_000;

  now(): number {
    return startMs + this.#elapsed;
  }

  wall(): number {
    return this.now() + this.#wallLead;
  }

  uptime(): number {
    // A fraction, so that it differs from a clock with whole seconds.
    return (this.now() + this.#uptimeLead + 0.5) / 1_000;
  }

  after(ms: number, fire: () => void): Timer {
    return this.time.at(this.#elapsed + Math.max(0, ms) - this.time.now, fire);
  }

  soon(run: () => void): void {
    this.after(0, run);
  }

  /** Advances the clock by `ms`, and fires all timers that are due. */
  pass(ms: number): void {
    this.time.runTo(this.#elapsed + ms);
  }

  /** Advances the clock while the event loop is blocked. Timers fire at the next `pass`. */
  block(ms: number): void {
    this.#blockedTo = this.#elapsed + ms;
  }

  /** Moves the clocks that continue during a suspension, or the wall clock. */
  jump(step: { readonly wallMs?: number; readonly uptimeMs?: number }): void {
    this.#wallLead += step.wallMs ?? 0;
    this.#uptimeLead += step.uptimeMs ?? 0;
  }

  get #elapsed(): number {
    return Math.max(this.time.now, this.#blockedTo);
  }
}

/** The clock of another machine, which runs `rate` times as fast as `base`. */
export const drifting = (base: VirtualClock, rate: number): Clock => ({
  now: () => base.now() * rate,
  wall: () => base.wall(),
  uptime: () => base.uptime() - base.now() / 1_000 + (base.now() * rate) / 1_000,
  after: (ms, fire) => base.after(ms / rate, fire),
  soon: (run) => base.soon(run),
});

/** Deterministic numbers that are random enough for nonces. */
export const countingRandom = (): Random => {
  let count = 0;
  return {
    u32: () => {
      count += 1;
      return (count * 2_654_435_761) % 2 ** 32;
    },
    hex: (bytes) => {
      count += 1;
      return count.toString(16).padStart(2 * bytes, '0');
    },
  };
};
