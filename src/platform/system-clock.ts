import { randomBytes, randomInt } from 'node:crypto';
import { uptime } from 'node:os';
import { performance } from 'node:perf_hooks';
import { outsideCallers } from './async-context.ts';
import { readBootTime } from './boot-clock.ts';
import type { Clock, Random, Timer } from './clock.ts';
import { type Timers, unpatchedTimers } from './unpatched-timers.ts';

/**
 * Node's timers accept at most a signed 32-bit number of milliseconds. Longer delays would fire immediately, so they
 * are split.
 */
const timerMsMax = 2 ** 31 - 1;

const loopTiming: { readonly idleTime?: number } | undefined = performance.nodeTiming;

class SystemTimer implements Timer {
  readonly #timers: Timers;
  #timeout: NodeJS.Timeout | undefined;
  readonly #due: number;
  readonly #fire: () => void;

  constructor(timers: Timers, ms: number, fire: () => void) {
    this.#timers = timers;
    this.#due = timers.performanceNow() + ms;
    this.#fire = fire;
    this.#arm();
  }

  cancel(): void {
    this.#timers.clearTimeout(this.#timeout);
    this.#timeout = undefined;
  }

  #arm(): void {
    const { setTimeout, performanceNow } = this.#timers;
    const left = Math.max(0, this.#due - performanceNow());
    // Node truncates the delay and counts from the start of the current event loop iteration, so a timer for 4.7 ms can
    // fire after 3.8 ms. A deadline must not fire early. One extra millisecond costs less than a second wake-up.
    const ms = Math.min(Math.ceil(left) + 1, timerMsMax);
    this.#timeout = setTimeout(() => (performanceNow() >= this.#due ? this.#fire() : this.#arm()), ms);
    this.#timeout.unref();
  }
}

/** Makes a clock from the given timers. Its callbacks run outside the async context of the caller. */
export const clockOf = (timers: Timers): Clock => ({
  now: timers.performanceNow,
  wall: timers.dateNow,
  uptime: () => uptime(),
  sinceBoot: readBootTime,
  // Runtimes that do not measure it report a constant of 0 or 1.
  idleMs: () => {
    const ms = loopTiming?.idleTime ?? 0;
    return ms > 1 ? ms : undefined;
  },
  after: (ms, fire) => outsideCallers(() => new SystemTimer(timers, ms, fire)),
  soon: (run) => void outsideCallers(() => timers.setImmediate(run)),
});

/** The real clock of this process. Fake timers of test frameworks do not affect it. */
export const systemClock: Clock = clockOf(unpatchedTimers);

export const systemRandom: Random = {
  u32: () => randomInt(2 ** 32),
  hex: (bytes) => randomBytes(bytes).toString('hex'),
};
