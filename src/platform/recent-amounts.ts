import type { Clock } from './clock.ts';

/** The amounts that were added in the current period of time and in the one before. */
export class RecentAmounts {
  readonly #clock: Clock;
  readonly #periodMs: number;
  #period = 0;
  #current = { sum: 0, largest: 0 };
  #previous = { sum: 0, largest: 0 };

  constructor(clock: Clock, periodMs: number) {
    this.#clock = clock;
    this.#periodMs = periodMs;
  }

  get sum(): number {
    this.#advance();
    return this.#current.sum + this.#previous.sum;
  }

  get largest(): number {
    this.#advance();
    return Math.max(this.#current.largest, this.#previous.largest);
  }

  add(amount: number): void {
    this.#advance();
    this.#current.sum += amount;
    this.#current.largest = Math.max(this.#current.largest, amount);
  }

  #advance(): void {
    const period = Math.floor(this.#clock.now() / this.#periodMs);
    if (period === this.#period) return;
    this.#previous = period === this.#period + 1 ? this.#current : { sum: 0, largest: 0 };
    this.#current = { sum: 0, largest: 0 };
    this.#period = period;
  }
}
