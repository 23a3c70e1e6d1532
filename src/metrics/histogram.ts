/** Upper limits of the buckets for waits and holds, in milliseconds. */
const bucketsMs: readonly number[] = [
  1, 2.5, 5, 10, 25, 50, 100, 250, 500, 1_000, 2_500, 5_000, 10_000, 30_000, 60_000, 300_000, 3_600_000,
];

/** Upper limits of the buckets in seconds, without the last one, which has no limit. */
export const bucketSeconds: readonly number[] = bucketsMs.map((ms) => ms / 1_000);

/** The content of a histogram, for its copy in another thread. */
export interface HistogramCounts {
  readonly counts: Float64Array;
  readonly sumMs: number;
}

/** Counts durations in fixed buckets. `observe` allocates nothing. */
export class Histogram {
  readonly #counts = new Float64Array(bucketsMs.length + 1);
  readonly #listeners = new Set<(ms: number) => void>();
  #sumMs = 0;

  observe(ms: number): void {
    let bucket = 0;
    while (ms > (bucketsMs[bucket] ?? Number.POSITIVE_INFINITY)) bucket += 1;
    this.#counts[bucket] = (this.#counts[bucket] ?? 0) + 1;
    this.#sumMs += ms;
    if (this.#listeners.size > 0) this.announce(ms);
  }

  /** Calls the listeners, and does not count the duration. For a copy, which gets its counts as a whole. */
  announce(ms: number): void {
    for (const listener of this.#listeners) listener(ms);
  }

  get counts(): HistogramCounts {
    return { counts: this.#counts.slice(), sumMs: this.#sumMs };
  }

  set counts({ counts, sumMs }: HistogramCounts) {
    this.#counts.set(counts);
    this.#sumMs = sumMs;
  }

  /** Calls `listener` for all later durations. The returned function ends that. */
  listen(listener: (ms: number) => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  /** The number of durations up to each limit of `bucketSeconds`, and at the end the number of all. */
  get cumulative(): readonly number[] {
    let count = 0;
    return Array.from(this.#counts, (own) => {
      count += own;
      return count;
    });
  }

  get sumSeconds(): number {
    return this.#sumMs / 1_000;
  }
}
