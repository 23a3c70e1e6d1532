import type { Clock } from '../platform/index.ts';

/** On a link with a steady rate, long pages delay heartbeats by about twice this many milliseconds at most. */
const promptMs = 250;

/**
 * Sizes the pages of events, or of backups, on one connection. A reader gets one page per round trip, so a distant one needs long
 * pages. But heartbeats wait behind them. So each page that arrives promptly allows one of twice its size, to a reader with the
 * same `topic` or with a backlog. The topic is the prefix of the events, or the id of the backup. Readers without events poll
 * often, and would otherwise use that up.
 */
export class PageGrowth {
  readonly #clock: Clock;
  #allowedBytes: number | undefined;
  #topic = '';
  #answeredAt = 0;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** A page has arrived that is not empty. */
  answered(topic: string, bytes: number, askedAt: number): void {
    this.#topic = topic;
    this.#answeredAt = this.#clock.now();
    this.#allowedBytes = this.#answeredAt - askedAt < promptMs ? 2 * bytes : undefined;
  }

  /** The size in bytes that the next query may ask for, if any. An old page says nothing about the link now. */
  take(topic: string, hasBacklog: boolean): number | undefined {
    if (topic !== this.#topic && !hasBacklog) return undefined;
    const bytes = this.#allowedBytes;
    this.#allowedBytes = undefined;
    return this.#clock.now() - this.#answeredAt < promptMs ? bytes : undefined;
  }
}
