import type { Clock } from '../platform/index.ts';

/** Like `soon` of the clock, with one callback for all callers of a turn. A node answers hundreds of clients in one. */
export class TurnEnd {
  readonly #clock: Clock;
  readonly #waiting: (() => void)[] = [];

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  soon(run: () => void): void {
    if (this.#waiting.push(run) === 1) this.#clock.soon(this.#runAll);
  }

  readonly #runAll = (): void => {
    for (const run of this.#waiting.splice(0)) run();
  };
}
