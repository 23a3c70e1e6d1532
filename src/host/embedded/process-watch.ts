import { Histogram } from '../../metrics/index.ts';
import type { Clock, Logger, Timer } from '../../platform/index.ts';

interface ProcessWatchOptions {
  readonly clock: Clock;
  readonly logger: Logger;
  /** A pause from this length on is logged, in milliseconds. */
  readonly pauseMs: number;
  /** Called twice a second. */
  readonly checkMemory?: (() => void) | undefined;
}

const sampleMs = 500;

/**
 * Measures how late timers of this process fire, because it was paused or its event loop was blocked. Everything that the
 * node does is then late as well, and others may have replaced it as leader.
 */
export class ProcessWatch {
  readonly delays: Histogram = new Histogram();
  readonly #options: ProcessWatchOptions;
  #timer: Timer;

  constructor(options: ProcessWatchOptions) {
    this.#options = options;
    this.#timer = this.#next();
  }

  close(): void {
    this.#timer.cancel();
  }

  #next(): Timer {
    const { clock, logger, pauseMs, checkMemory } = this.#options;
    const dueAt = clock.now() + sampleMs;
    return clock.after(sampleMs, () => {
      const ms = Math.max(0, Math.round(clock.now() - dueAt));
      this.delays.observe(ms);
      if (ms >= pauseMs) {
        logger.warn({ ms }, `this process did not run for ${ms} ms: it was paused, or its event loop was blocked`);
      }
      checkMemory?.();
      this.#timer = this.#next();
    });
  }
}
