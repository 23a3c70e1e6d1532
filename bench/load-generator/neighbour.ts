import { nowMs } from '../clock.ts';
import { type Latency, latencyOf } from '../statistics.ts';
import type { LockClient } from './lock-client.ts';
import type { Window } from './messages.ts';

/** Makes one pair at a time until it is stopped. */
export class Neighbour {
  readonly #pairs: Window[] = [];
  readonly #work: Promise<void>;
  #isStopped = false;

  constructor(client: LockClient, name: string) {
    this.#work = this.#makePairs(client, name);
    // `stop` reports the failure.
    this.#work.catch(() => undefined);
  }

  /** Returns the latency of the pairs that overlap `window`. Rejects if any pair has failed. */
  async stop(window: Window): Promise<Latency> {
    this.#isStopped = true;
    await this.#work;
    const overlapping = this.#pairs.filter((pair) => pair.untilMs > window.fromMs && pair.fromMs < window.untilMs);
    return latencyOf(overlapping.map(({ fromMs, untilMs }) => untilMs - fromMs));
  }

  async #makePairs(client: LockClient, name: string): Promise<void> {
    while (!this.#isStopped) {
      const fromMs = nowMs();
      await (await client.acquire(name)).release();
      this.#pairs.push({ fromMs, untilMs: nowMs() });
    }
  }
}
