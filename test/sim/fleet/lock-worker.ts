import { LockError } from '../../../src/errors.ts';
import type { AcquireOutcome } from '../../../src/session/acquire/acquisition.ts';
import type { Hold } from '../../../src/session/holds/hold.ts';
import type { SessionPool } from '../../../src/session/session-pool.ts';
import type { NodeClock } from '../../../src/testing/index.ts';
import { acquireParams } from '../../acquire-params.ts';

/** A process that uses locks: one of the fleet, or a remote client. */
export interface LockUser {
  readonly name: string;
  readonly clock: NodeClock;
  readonly pool: SessionPool;
  readonly isAlive: boolean;
  /** The cluster that serves it, or has served it last. */
  readonly clusterId: string | undefined;
}

/** How a worker behaves. Times are in milliseconds. */
export interface Habits {
  readonly lock: () => string;
  readonly thinkMs: () => number;
  readonly holdMs: () => number;
  /** Undefined: it waits for ever. */
  readonly limitMs: number | undefined;
}

/** Acquires a lock, holds it for a while and releases it, until its process ends. */
export class LockWorker {
  readonly user: LockUser;
  readonly #habits: Habits;
  readonly #granted: (hold: Hold) => void;
  grants = 0;
  /** How its last acquire has ended, for failure reports. */
  lastOutcome = 'none';
  /** Set once two acquires in a row have failed with an error that is not retryable. One can be the end of a session. */
  refusal: LockError | undefined;
  #wasRefused = false;

  constructor(user: LockUser, habits: Habits, granted: (hold: Hold) => void) {
    this.user = user;
    this.#habits = habits;
    this.#granted = granted;
    this.#think();
  }

  #think(): void {
    const { lock, thinkMs, limitMs } = this.#habits;
    const name = lock();
    this.user.clock.after(thinkMs(), () => {
      this.user.pool.acquire(acquireParams({ name, waits: true, limitMs }), (outcome) => this.#ended(outcome));
    });
  }

  #ended(outcome: AcquireOutcome): void {
    const error = outcome.kind === 'failed' ? outcome.error : undefined;
    const refusal = error instanceof LockError && !error.retryable ? error : undefined;
    this.refusal = this.#wasRefused ? refusal : undefined;
    this.#wasRefused = refusal !== undefined;
    this.lastOutcome = error?.message ?? outcome.kind;
    if (outcome.kind !== 'granted') return this.#think();
    const { hold } = outcome;
    this.grants += 1;
    this.#granted(hold);
    this.user.clock.after(this.#habits.holdMs(), () => hold.release(() => this.#think()));
  }
}
