import { setTimeout as pause } from 'node:timers/promises';
import { nowMs, sleepUntil } from '../clock.ts';
import { Schedule } from '../schedule.ts';
import { latencyOf } from '../statistics.ts';
import { FailureCounter } from './failure-counter.ts';
import type { LockClient } from './lock-client.ts';
import type { Commands, OpenReport } from './messages.ts';

/** Pairs under way at most: far beyond what a service that keeps up ever has, and far below what memory allows. */
const underWayMax = 9_000;

/** Names in use, again and again: more than can be under way, and few enough for services that keep each. */
const namesMax = 10_000;

/** Pairs that begin when they are due; latency counts from then. */
export async function openLoop(client: LockClient, command: Commands['open']): Promise<OpenReport> {
  const pairs = new OpenPairs(client, command.name);
  const schedule = new Schedule(command, command.ratePerS);
  await sleepUntil(command.fromMs);
  while (!schedule.isOver) {
    for (const dueAt of schedule.take(nowMs())) pairs.begin(dueAt);
    // One timer a millisecond, and all that came due in it at once; `late` tells what that costs.
    await pause(1);
  }
  return await pairs.finish();
}

class OpenPairs {
  readonly #client: LockClient;
  readonly #name: string;
  readonly #latencies: number[] = [];
  readonly #late: number[] = [];
  readonly #failures: FailureCounter = new FailureCounter();
  readonly #underWay: Set<Promise<void>> = new Set();
  #due = 0;
  #dropped = 0;

  constructor(client: LockClient, name: string) {
    this.#client = client;
    this.#name = name;
  }

  begin(dueAt: number): void {
    this.#due += 1;
    if (this.#underWay.size >= underWayMax) {
      this.#dropped += 1;
      return;
    }
    this.#late.push(nowMs() - dueAt);
    const pair = this.#pair(`${this.#name}/${this.#due % namesMax}`, dueAt).finally(() => this.#underWay.delete(pair));
    this.#underWay.add(pair);
  }

  async finish(): Promise<OpenReport> {
    await Promise.all(this.#underWay);
    return {
      due: this.#due,
      pair: latencyOf(this.#latencies),
      late: latencyOf(this.#late),
      dropped: this.#dropped,
      failures: this.#failures.count,
      firstFailure: this.#failures.first,
    };
  }

  async #pair(name: string, dueAt: number): Promise<void> {
    try {
      const held = await this.#client.acquire(name);
      await held.release();
      this.#latencies.push(nowMs() - dueAt);
    } catch (error) {
      this.#failures.add(error);
    }
  }
}
