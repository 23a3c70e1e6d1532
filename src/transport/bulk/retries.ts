import type { TransportTiming } from '../limits.ts';

const hourMs = 3_600_000;

/** After a connection broke in use: the growth of the delay, its maximum, and the time in use that resets it. */
const afterBreak = { factor: 10, waitMsMax: 24 * hourMs, provenAfterMs: hourMs };

/**
 * Decides when to open a bulk connection again that has failed. An attempt that fails during the handshake disturbs nothing,
 * so it is repeated soon. A connection that breaks in use delays log entries until that is noticed, and a firewall can do
 * this to each new one. gRPC is only a little slower, so it then carries the entries for much longer.
 *
 * All delays begin anew with another process of the peer.
 */
export class BulkRetries {
  readonly #timing: TransportTiming;
  #boot = '';
  #failures = 0;
  #breaks = 0;
  #retryAt = Number.NEGATIVE_INFINITY;

  constructor(timing: TransportTiming) {
    this.#timing = timing;
  }

  /** A connection to the process `boot` could not be opened. */
  failed(boot: string, now: number): void {
    const { bulkRetryMsMin, bulkRetryMsMax } = this.#timing;
    this.#follow(boot);
    this.#retryAt = now + Math.min(bulkRetryMsMin * 2 ** this.#failures, bulkRetryMsMax);
    this.#failures += 1;
  }

  /** A connection to the process `boot` broke after it had been open for `openMs`. */
  broke(boot: string, now: number, openMs: number): void {
    const { factor, waitMsMax, provenAfterMs } = afterBreak;
    this.#follow(boot);
    if (openMs >= provenAfterMs) this.#breaks = 0;
    this.#retryAt = now + Math.min(this.#timing.bulkRetryMsMax * factor ** this.#breaks, waitMsMax);
    this.#breaks += 1;
    this.#failures = 0;
  }

  /** Milliseconds until the next attempt; 0 if there is nothing to wait for. */
  waitFor(boot: string, now: number): number {
    return boot === this.#boot ? Math.max(0, this.#retryAt - now) : 0;
  }

  #follow(boot: string): void {
    if (boot === this.#boot) return;
    this.#boot = boot;
    this.#failures = 0;
    this.#breaks = 0;
  }
}
