import type { Clock, Timer } from '../platform/index.ts';

/**
 * Keeps the code of callers out of changes of state. A call, message or timer that can end a grant or a session runs as
 * one change. Its callbacks are deferred, and run in order when it is complete, before control returns to
 * the event loop. So a listener sees all holds of a lost session as lost, and can call anything. The callbacks that it causes run
 * when it has returned.
 */
export class StateChanges {
  readonly #clock: Clock;
  /** The first `#count` of them. The array is reused, because V8 gives an emptied one 17 new places at the next `push`. */
  readonly #deferred: ((() => void) | undefined)[] = [];
  #count = 0;
  /** How many changes are under way, one inside the other. Running the deferred calls counts as one. */
  #depth = 0;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Runs `change`, and then the calls that it has deferred, unless it is part of another change. */
  batch<T>(change: () => T): T {
    this.#depth += 1;
    try {
      return change();
    } finally {
      this.#depth -= 1;
      this.#runDeferred();
    }
  }

  /** Makes a change after `ms` milliseconds. */
  after(ms: number, change: () => void): Timer {
    return this.#clock.after(ms, () => this.batch(change));
  }

  /** Calls `call` when the current change is complete. */
  defer(call: () => void): void {
    this.#deferred[this.#count] = call;
    this.#count += 1;
    this.#runDeferred();
  }

  /** Returns a function that tells `done` the first outcome of a call. After `limitMs`, that is the one of `late`. */
  firstOutcome<T>(done: (outcome: T) => void, limitMs: number, late: () => NoInfer<T>): (outcome: T) => void {
    let isTold = false;
    const settle = (outcome: T): void => {
      if (isTold) return;
      isTold = true;
      timer.cancel();
      this.defer(() => done(outcome));
    };
    const timer = this.after(limitMs, () => settle(late()));
    return settle;
  }

  #runDeferred(): void {
    if (this.#depth > 0 || this.#count === 0) return;
    this.#depth += 1;
    let failure: { readonly error: unknown } | undefined;
    for (let at = 0; at < this.#count; at += 1) {
      const call = this.#deferred[at];
      this.#deferred[at] = undefined;
      try {
        call?.();
      } catch (error) {
        failure ??= { error };
      }
    }
    this.#count = 0;
    this.#depth -= 1;
    if (failure !== undefined) throw failure.error;
  }
}
