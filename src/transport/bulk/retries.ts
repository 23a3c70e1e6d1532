import { Backoff } from '../../platform/index.ts';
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
  readonly #failurePause: Backoff;
  readonly #breakPause: Backoff;
  #boot = '';
  #retryAt = Number.NEGATIVE_INFINITY;

  constructor({ bulkRetryMsMin, bulkRetryMsMax }: TransportTiming) {
    this.#failurePause = new Backoff({ minMs: bulkRetryMsMin, maxMs: bulkRetryMsMax });
    this.#breakPause = new Backoff({ minMs: bulkRetryMsMax, maxMs: afterBreak.waitMsMax, factor: afterBreak.factor });
  }

  /** A connection to the process `boot` could not be opened. */
  failed(boot: string, now: number): void {
    this.#follow(boot);
    this.#retryAt = now + this.#failurePause.next();
  }

  /** A connection to the process `boot` broke after it had been open for `openMs`. */
  broke(boot: string, now: number, openMs: number): void {
    this.#follow(boot);
    if (openMs >= afterBreak.provenAfterMs) this.#breakPause.reset();
    this.#retryAt = now + this.#breakPause.next();
    this.#failurePause.reset();
  }

  /** Milliseconds until the next attempt; 0 if there is nothing to wait for. */
  waitFor(boot: string, now: number): number {
    return boot === this.#boot ? Math.max(0, this.#retryAt - now) : 0;
  }

  #follow(boot: string): void {
    if (boot === this.#boot) return;
    this.#boot = boot;
    this.#failurePause.reset();
    this.#breakPause.reset();
  }
}
