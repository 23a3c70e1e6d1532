import type { Clock } from '../platform/index.ts';

/** On a link with a steady rate, long pages delay heartbeats by about twice this many milliseconds at most. */
const promptMs = 250;

/**
 * Sizes the pages of events on one connection. A reader gets one page per round trip, so a distant one needs long pages. But
 * heartbeats wait behind them. So each page that arrives promptly allows one of twice its size, to a reader of the same
 * prefix or with a backlog. Readers without events poll often, and would otherwise use that up.
 */
export class PageGrowth {
  readonly #clock: Clock;
  #allowedBytes: number | undefined;
  #prefix = '';
  #answeredAt = 0;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** A page with events has arrived. */
  answered(prefix: string, json: string, askedAt: number): void {
    this.#prefix = prefix;
    this.#answeredAt = this.#clock.now();
    this.#allowedBytes = this.#answeredAt - askedAt < promptMs ? 2 * json.length : undefined;
  }

  /** The size in bytes that the next query may ask for, if any. An old page says nothing about the link now. */
  take(prefix: string, hasBacklog: boolean): number | undefined {
    if (prefix !== this.#prefix && !hasBacklog) return undefined;
    const bytes = this.#allowedBytes;
    this.#allowedBytes = undefined;
    return this.#clock.now() - this.#answeredAt < promptMs ? bytes : undefined;
  }
}
