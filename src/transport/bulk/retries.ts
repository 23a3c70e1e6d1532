import type { TransportTiming } from '../limits.ts';

/**
 * Decides when to open a bulk connection again that has failed although the peer was running, for example because a
 * firewall allows only HTTP/2. The delay doubles with each failure. It begins anew with another process of the peer, and
 * after a time without failures.
 */
export class BulkRetries {
  readonly #timing: TransportTiming;
  #boot = '';
  #waitMs = 0;
  #failedAt = Number.NEGATIVE_INFINITY;

  constructor(timing: TransportTiming) {
    this.#timing = timing;
  }

  /** The process `boot` of the peer was running when its bulk connection failed. */
  failed(boot: string, now: number): void {
    const { bulkRetryMin, bulkRetryMax } = this.#timing;
    const isFirst = boot !== this.#boot || now - this.#failedAt > 2 * bulkRetryMax;
    this.#waitMs = isFirst ? bulkRetryMin : Math.min(2 * this.#waitMs, bulkRetryMax);
    this.#boot = boot;
    this.#failedAt = now;
  }

  /** Milliseconds until the next attempt; 0 if there is nothing to wait for. */
  waitFor(boot: string, now: number): number {
    return boot === this.#boot ? Math.max(0, this.#failedAt + this.#waitMs - now) : 0;
  }
}
