import { monitorEventLoopDelay } from 'node:perf_hooks';

/** Measures how much later than due the event loop turns, from now on. */
export class LoopDelay {
  readonly #gapMs: number;
  readonly #monitor: ReturnType<typeof monitorEventLoopDelay>;

  /** It looks at the loop every `gapMs`, and can miss a shorter delay. */
  constructor(gapMs: number) {
    this.#gapMs = gapMs;
    this.#monitor = monitorEventLoopDelay({ resolution: gapMs });
    this.#monitor.enable();
  }

  stop(): { readonly p99Ms: number } {
    const monitor = this.#monitor;
    monitor.disable();
    // What the monitor counts contains the gap.
    const delayMs = (ns: number): number => (monitor.count === 0 ? 0 : Math.max(0, ns / 1e6 - this.#gapMs));
    return { p99Ms: delayMs(monitor.percentile(99)) };
  }
}
