/** The typical time is the median of this many samples. */
const samplesMax = 7;

/** The shortest time is that of two periods of at least this many milliseconds. */
const periodMs = 10_000;

/**
 * How long the cluster takes to give this process the first answer to a request, in milliseconds.
 *
 * A pause or an election delays all requests that are on their way. So a request is a sample only if it was sent after the
 * former sample was answered, and such an event spoils one sample, which the median ignores. A request that is known to have
 * spanned a change of the route is no sample at all.
 */
export class AnswerTimes {
  /** The newest comes last. */
  readonly #samples: number[] = [];
  #sampledAt = Number.NEGATIVE_INFINITY;
  #reroutedAt = Number.NEGATIVE_INFINITY;
  #medianMs: number | undefined;
  #periodBeganAt = Number.NEGATIVE_INFINITY;
  #shortestMs = Number.POSITIVE_INFINITY;
  #shortestBeforeMs = Number.POSITIVE_INFINITY;

  /** What a request takes if nothing is ahead of it. 0 before the first answer. */
  get shortestMs(): number {
    return this.#samples.length === 0 ? 0 : Math.min(this.#shortestMs, this.#shortestBeforeMs);
  }

  /**
   * 0 before the second sample, because the only one may have spanned a pause. It is never more than the newest sample, so it
   * falls at once when an overload is over.
   */
  get typicalMs(): number {
    const samples = this.#samples;
    if (samples.length < 2) return 0;
    this.#medianMs ??= [...samples].sort((one, other) => one - other)[(samples.length - 1) >> 1];
    return Math.min(this.#medianMs ?? 0, samples.at(-1) ?? 0);
  }

  get reroutedAt(): number {
    return this.#reroutedAt;
  }

  rerouted(now: number): void {
    this.#reroutedAt = now;
  }

  /** The request for a session does not wait for a route. It is sent anew on each one. */
  opened(askedAt: number, now: number): void {
    this.answered(Math.max(askedAt, this.#reroutedAt), now);
  }

  answered(sentAt: number, now: number): void {
    if (sentAt < this.#sampledAt || sentAt < this.#reroutedAt) return;
    const tookMs = now - sentAt;
    this.#sampledAt = now;
    this.#medianMs = undefined;
    if (this.#samples.push(tookMs) > samplesMax) this.#samples.shift();
    if (now - this.#periodBeganAt >= periodMs) {
      this.#periodBeganAt = now;
      this.#shortestBeforeMs = this.#shortestMs;
      this.#shortestMs = tookMs;
    }
    this.#shortestMs = Math.min(this.#shortestMs, tookMs);
  }
}
