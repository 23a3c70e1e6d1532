import { backoffMs } from '../../platform/index.ts';

/** The first pause between two ownerships or memberships, in milliseconds. It doubles with each consecutive failure. */
export const retryDelayMs = 1_000;

const backoff = { minMs: retryDelayMs, maxMs: 30_000 };

/** After this many milliseconds of work, the pause is short, and just leaves a stand-in the time to take the partition. */
const [longWorkMs, pauseAfterLongWorkMsMax] = [10_000, 2_000];

/** An error after this many milliseconds of work counts as a first one. An attempt to connect times out sooner. */
const soundMs = 180_000;

/** How long a worker keeps away from a partition on which it has failed, unless it is its own and has no owner. */
const keepAway = { minMs: 10_000, maxMs: 300_000 };

interface LastAttempt {
  /** Consecutive failures. */
  readonly failures: number;
  /** The time of the first of them. */
  readonly failingSince: number;
  readonly retryAt: number;
  readonly takeOverAt: number;
}

/** When a run may ask for each partition again. Times are those of the monotonic clock. */
export class Retries {
  readonly #attempts = new Map<number, LastAttempt>();

  noteSuccess(index: number, startedAt: number): void {
    const retryAt = startedAt + retryDelayMs;
    this.#attempts.set(index, { failures: 0, failingSince: 0, retryAt, takeOverAt: retryAt });
  }

  noteFailure(index: number, startedAt: number, now: number): void {
    const last = this.#attempts.get(index);
    const workedMs = now - startedAt;
    const isFirst = last === undefined || last.failures === 0 || workedMs >= soundMs;
    const failures = isFirst ? 1 : last.failures + 1;
    const failingSince = isFirst ? now : last.failingSince;
    const pauseMs = Math.min(
      backoffMs(backoff, failures - 1),
      workedMs >= longWorkMs ? pauseAfterLongWorkMsMax : backoff.maxMs,
    );
    const awayMs = Math.min(Math.max(now - failingSince, pauseMs, keepAway.minMs), keepAway.maxMs);
    this.#attempts.set(index, { failures, failingSince, retryAt: now + pauseMs, takeOverAt: now + awayMs });
  }

  /** Whether the last two attempts have failed. */
  keepsFailing(index: number): boolean {
    return (this.#attempts.get(index)?.failures ?? 0) >= 2;
  }

  /** When the worker may ask for a partition of its share that has no owner. */
  retryAt(index: number): number {
    return this.#attempts.get(index)?.retryAt ?? Number.NEGATIVE_INFINITY;
  }

  /** When it may take the partition from its owner, or stand in on it. It waits for as long as it has been failing. */
  takeOverAt(index: number): number {
    return this.#attempts.get(index)?.takeOverAt ?? Number.NEGATIVE_INFINITY;
  }
}
