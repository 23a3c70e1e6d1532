import type { Clock, Timer } from '../platform/index.ts';

/**
 * Keeps the code of callers out of changes of state. Whatever enters this folder (a call, a message, a timer) runs as one
 * change. What the change has to tell is collected, and told in order when it is complete, before control returns to the
 * event loop. So a listener sees all holds of a lost session as lost, and can call anything.
 */
export class StateChanges {
  readonly #clock: Clock;
  readonly #untold: (() => void)[] = [];
  /** How many changes are under way, one inside the other. Telling counts as one. */
  #depth = 0;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  make<T>(change: () => T): T {
    this.#depth += 1;
    try {
      return change();
    } finally {
      this.#depth -= 1;
      this.#tellAll();
    }
  }

  /** Makes a change after `ms` milliseconds. */
  after(ms: number, change: () => void): Timer {
    return this.#clock.after(ms, () => this.make(change));
  }

  /** Calls `call` when the current change is complete. */
  tell(call: () => void): void {
    this.#untold.push(call);
    this.#tellAll();
  }

  #tellAll(): void {
    if (this.#depth > 0 || this.#untold.length === 0) return;
    this.#depth += 1;
    try {
      for (const call of this.#untold) call();
    } finally {
      this.#untold.length = 0;
      this.#depth -= 1;
    }
  }
}
