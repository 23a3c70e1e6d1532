import { setTimeout as pause } from 'node:timers/promises';
import { nowMs } from '../../clock.ts';
import type { BenchClient } from './client.ts';
import type { Activity } from './messages.ts';
import { retryMs } from './waiting.ts';

/** The mean pause between two pairs of a client. */
const pauseMs = 1_000;

/** Lets clients acquire and release until the process ends, and records how long that takes. */
export class PairMaker {
  /** For each name that is being acquired, the time of the first attempt. */
  readonly #waitingSince = new Map<string, number>();
  #pairsMs: number[] = [];
  #longestWaitMs = 0;
  #failures = 0;

  /** `user.client` may be replaced at any time. */
  async run(user: { readonly client: BenchClient }, name: string): Promise<never> {
    await pause(Math.random() * pauseMs);
    for (;;) {
      const isDone = await this.#pair(user.client, name);
      await pause(isDone ? (0.5 + Math.random()) * pauseMs : retryMs);
    }
  }

  /** What has happened since the previous call. Waits that have not ended begin anew. */
  take(): Activity {
    const now = nowMs();
    const longestWaitMs = Math.max(this.#longestWaitMs, ...[...this.#waitingSince.values()].map((at) => now - at));
    const activity = { pairsMs: this.#pairsMs, longestWaitMs, failures: this.#failures };
    for (const name of this.#waitingSince.keys()) this.#waitingSince.set(name, now);
    this.#pairsMs = [];
    this.#longestWaitMs = 0;
    this.#failures = 0;
    return activity;
  }

  async #pair(client: BenchClient, name: string): Promise<boolean> {
    const startedAt = nowMs();
    if (!this.#waitingSince.has(name)) this.#waitingSince.set(name, startedAt);
    try {
      const lock = await client.acquire(name);
      this.#longestWaitMs = Math.max(this.#longestWaitMs, nowMs() - (this.#waitingSince.get(name) ?? startedAt));
      this.#waitingSince.delete(name);
      await lock.release();
      this.#pairsMs.push(nowMs() - startedAt);
      return true;
    } catch {
      this.#failures += 1;
      return false;
    }
  }
}
