import type { Emit } from '../commands/index.ts';
import { LockDelay, type LockRecord } from './records.ts';
import type { TableState } from './state.ts';
import { startDelay } from './time-limit-starts.ts';

/** Starts and ends lock delays. */
export class LockDelays {
  readonly #state: TableState;

  constructor(state: TableState) {
    this.#state = state;
  }

  /**
   * Starts the delay after a hold was lost. Other holds of the lock may still exist. If the lock already has a delay,
   * it restarts with the longer of the two durations, because the table does not know exactly how much has passed.
   */
  begin({ lock, token, details }: LockRecord, emit: Emit): void {
    const ms = details?.options?.delayMs;
    if (ms === undefined) return;
    const { delayed, changes } = this.#state;
    const delay = lock.delay ?? new LockDelay(lock, token, ms);
    delay.token = token;
    delay.ms = Math.max(delay.ms, ms);
    lock.delay = delay;
    delayed.add(delay);
    startDelay(this.#state, delay);
    changes.delays.put(delay);
    emit({ kind: 'delayed', name: lock.name, token, delayMs: delay.ms });
  }

  /** The caller must then grant the lock to waiters or take it. */
  end(delay: LockDelay): void {
    delay.lock.delay = undefined;
    this.#state.delayed.delete(delay);
    this.#state.timeLimits.end(delay.timeLimit);
    this.#state.changes.delays.remove(delay);
  }
}
