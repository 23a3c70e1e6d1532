/** Timers may fire a little early, so a step that failed after this part of its limit has timed out. */
const timedOutShare = 0.9;

/**
 * A time limit that doubles after each timeout. It begins short, so that a dead machine is given up soon, and grows until
 * a distant or overloaded one answers within it.
 */
export class GrowingLimit {
  readonly #firstMs: number;
  readonly #msMax: number;
  #ms: number;

  constructor(firstMs: number, factorMax: number) {
    this.#firstMs = firstMs;
    this.#msMax = firstMs * factorMax;
    this.#ms = firstMs;
  }

  get ms(): number {
    return this.#ms;
  }

  isUsedUpBy(elapsedMs: number): boolean {
    return elapsedMs >= this.#ms * timedOutShare;
  }

  /** Something that this limit applies to has taken so long. Doubles the limit if that has used it up. */
  took(elapsedMs: number): void {
    if (this.isUsedUpBy(elapsedMs)) this.#ms = Math.min(2 * this.#ms, this.#msMax);
  }

  reset(): void {
    this.#ms = this.#firstMs;
  }
}
