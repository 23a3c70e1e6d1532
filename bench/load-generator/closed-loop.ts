import { setTimeout as pause } from 'node:timers/promises';
import { nowMs, sleepUntil } from '../clock.ts';
import { latencyOf } from '../statistics.ts';
import { FailureCounter } from './failure-counter.ts';
import type { Held, LockClient } from './lock-client.ts';
import { LoopDelay } from './loop-delay.ts';
import type { Commands, LoadReport, Window } from './messages.ts';

/** So that a service that is away is not asked as fast as the processor allows. */
export const failurePauseMs = 20;

/** How often the event loop is looked at. A shorter gap would itself show in the processor time of a pair. */
export const watchGapMs = 10;

/** Workers that acquire and release until the window ends; what lies within the window counts. */
export async function closedLoop(client: LockClient, command: Commands['load']): Promise<LoadReport> {
  const tally = new Tally(command, command.workers);
  const delay = loopDelay(command);
  const names = Array.from({ length: command.workers }, (_, worker) =>
    command.naming === 'shared' ? command.name : `${command.name}/${worker}`,
  );
  const acquire = (name: string): Promise<Held> =>
    command.isLocal === true && client.acquireLocally !== undefined
      ? client.acquireLocally(name)
      : client.acquire(name);
  await Promise.all(names.map((name, worker) => work(acquire, { name, worker, tally })));
  return { ...tally.report(), loopDelayMs: await delay };
}

async function work(
  acquire: (name: string) => Promise<Held>,
  { name, worker, tally }: { readonly name: string; readonly worker: number; readonly tally: Tally },
): Promise<void> {
  for (let askedAt = nowMs(); askedAt < tally.window.untilMs; askedAt = nowMs()) {
    try {
      const held = await acquire(name);
      const grantedAt = nowMs();
      tally.granted(worker, askedAt, grantedAt);
      await held.release();
      tally.released(askedAt, nowMs());
    } catch (error) {
      tally.failures.add(error);
      await pause(failurePauseMs);
    }
  }
}

async function loopDelay({ fromMs, untilMs }: Window): Promise<number> {
  await sleepUntil(fromMs);
  const delay = new LoopDelay(watchGapMs);
  await sleepUntil(untilMs);
  return delay.stop().p99Ms;
}

/** Counts what lies within the window. */
class Tally {
  readonly window: Window;
  readonly failures: FailureCounter = new FailureCounter();
  readonly #grants: number[];
  readonly #acquires: number[] = [];
  readonly #pairs: number[] = [];
  #longestWaitMs = 0;
  #allPairs = 0;

  constructor(window: Window, workers: number) {
    this.window = window;
    this.#grants = Array.from({ length: workers }, () => 0);
  }

  granted(worker: number, askedAt: number, grantedAt: number): void {
    const { fromMs, untilMs } = this.window;
    if (grantedAt >= fromMs)
      this.#longestWaitMs = Math.max(this.#longestWaitMs, Math.min(grantedAt, untilMs) - askedAt);
    if (grantedAt < fromMs || grantedAt > untilMs) return;
    this.#grants[worker] = (this.#grants[worker] ?? 0) + 1;
    this.#acquires.push(grantedAt - askedAt);
  }

  released(askedAt: number, releasedAt: number): void {
    const { fromMs, untilMs } = this.window;
    this.#allPairs += 1;
    if (releasedAt >= fromMs && releasedAt <= untilMs) this.#pairs.push(releasedAt - askedAt);
  }

  report(): Omit<LoadReport, 'loopDelayMs'> {
    return {
      grants: this.#grants,
      pairs: this.#pairs.length,
      allPairs: this.#allPairs,
      acquire: latencyOf(this.#acquires),
      pair: latencyOf(this.#pairs),
      longestWaitMs: this.#longestWaitMs,
      failures: this.failures.count,
      firstFailure: this.failures.first,
    };
  }
}
