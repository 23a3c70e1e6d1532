import type { Clock } from '../platform/index.ts';

/** Long pages delay heartbeats by about twice this many milliseconds at most. */
const promptMs = 250;

/**
 * Sizes the pages of events on one connection. A reader gets one page per round trip, so a distant one needs long pages. But
 * heartbeats wait behind them. So each page that arrives promptly allows one of twice its size.
 */
export class PageGrowth {
  readonly #clock: Clock;
  #allowedBytes: number | undefined;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  answered(json: string, askedAt: number): void {
    this.#allowedBytes = this.#clock.now() - askedAt < promptMs ? 2 * json.length : undefined;
  }

  /** The size in bytes that the next query may ask for, if any. */
  take(): number | undefined {
    const bytes = this.#allowedBytes;
    this.#allowedBytes = undefined;
    return bytes;
  }
}
