import type { TurnLength } from '../turns.ts';

/**
 * Decides which pairs of some workers count, and their rate. Callers give it the time.
 *
 * The pairs of a slow service end in waves, of which a short window would catch one more or less. So each worker counts
 * the pairs that it begins within the window, and the whole time that these take. The window opens only when each worker
 * has made a pair, and the load goes on until the last counted pair has ended. Every counted pair thus meets the full load.
 */
export class WholePairs {
  readonly #workers: number;
  readonly #warmUntilMs: number;
  readonly #windowMs: number;
  readonly #started: Set<number> = new Set();
  readonly #finished: Set<number> = new Set();
  #fromMs = Number.POSITIVE_INFINITY;
  #pairs = 0;
  #spentMs = 0;

  constructor(workers: number, { warmMs, windowMs }: TurnLength, startedAtMs: number) {
    this.#workers = workers;
    this.#warmUntilMs = startedAtMs + warmMs;
    this.#windowMs = windowMs;
  }

  get hasOpened(): boolean {
    return Number.isFinite(this.#fromMs);
  }

  /** No worker needs to begin another pair. */
  get isOver(): boolean {
    return this.#finished.size === this.#workers;
  }

  /** By Little's law: the workers, divided by the mean time of a pair. */
  get perSecond(): number {
    return (1_000 * this.#workers * this.#pairs) / this.#spentMs;
  }

  /** Returns whether the pair counts. Each worker has at least one that does, even if it begins after the window. */
  ended(worker: number, askedAtMs: number, endedAtMs: number): boolean {
    if (!this.hasOpened) {
      this.#started.add(worker);
      if (this.#started.size === this.#workers && endedAtMs >= this.#warmUntilMs) this.#fromMs = endedAtMs;
      return false;
    }
    if (askedAtMs < this.#fromMs || this.#finished.has(worker)) return false;
    this.#pairs += 1;
    this.#spentMs += endedAtMs - askedAtMs;
    if (endedAtMs >= this.#fromMs + this.#windowMs) this.#finished.add(worker);
    return true;
  }
}
