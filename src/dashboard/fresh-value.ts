import type { Clock } from '../platform/index.ts';

/** The share of time that may be spent on reading a value again and again. */
const dutyMax = 0.05;

/** For how many milliseconds a value is shared: one that is quick to read, and one that is slow. */
interface Ages {
  readonly usualMs: number;
  readonly longestMs: number;
}

/**
 * A value that is read when it is needed, and shared by all who need it at about the same time. So the cost of reading
 * does not depend on the number of viewers, and a value that is expensive to read is read less often.
 */
export class FreshValue<T> {
  readonly #clock: Clock;
  readonly #ages: Ages;
  readonly #read: () => Promise<T>;
  #value: Promise<T> | undefined;
  #goodUntil = 0;

  constructor(clock: Clock, ages: Ages, read: () => Promise<T>) {
    this.#clock = clock;
    this.#ages = ages;
    this.#read = read;
  }

  /** The next `get` reads the value anew. */
  expire(): void {
    this.#value = undefined;
  }

  get(): Promise<T> {
    const startedAt = this.#clock.now();
    if (this.#value !== undefined && startedAt < this.#goodUntil) return this.#value;
    const reading = this.#read();
    this.#value = reading;
    this.#goodUntil = Number.POSITIVE_INFINITY;
    reading.then(
      () => {
        if (this.#value !== reading) return;
        const now = this.#clock.now();
        const { usualMs, longestMs } = this.#ages;
        this.#goodUntil = now + Math.max(usualMs, Math.min((now - startedAt) / dutyMax, longestMs));
      },
      () => {
        if (this.#value === reading) this.#value = undefined;
      },
    );
    return reading;
  }
}
