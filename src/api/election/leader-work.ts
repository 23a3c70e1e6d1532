import { BoundAbortController, isAbortOf } from '../../platform/index.ts';
import { checkWorkResult } from '../locks/index.ts';
import type { Leadership } from './leadership.ts';

/** The function that does the work of a leader. `stop` aborts when the work must end, and when it has ended. */
export type Lead = (leadership: Leadership, stop: AbortSignal) => Promise<unknown> | unknown;

/** One term of leadership: runs the work, and tells it when to end. */
export class LeaderWork {
  readonly #leadership: Leadership;
  readonly #lead: Lead;
  readonly #stop = new BoundAbortController();

  constructor(leadership: Leadership, lead: Lead) {
    this.#leadership = leadership;
    this.#lead = lead;
  }

  get loss(): Leadership['loss'] {
    return this.#leadership.loss;
  }

  /**
   * Runs the work. Calls `ended` once, asynchronously, when the work has ended and `stop` has aborted. The error of the work
   * is passed on, except one that `stop` itself caused.
   */
  run(ended: (failure?: { readonly error: unknown }) => void): void {
    const { signal } = this.#leadership;
    const stop = (): void => this.stop(signal.reason);
    if (signal.aborted) stop();
    else signal.addEventListener('abort', stop, { once: true });
    // The work is not started if the term was lost or stopped in the meantime.
    const work = async (): Promise<unknown> => {
      const isOver = this.#leadership.loss !== undefined || this.#stop.signal.aborted;
      return isOver ? undefined : checkWorkResult(await this.#lead(this.#leadership, this.#stop.signal), 'lead');
    };
    Promise.resolve()
      .then(work)
      .then(
        () => {
          // Whatever `lead` has left running must not go on without the lock.
          this.stop(undefined);
          ended();
        },
        (error: unknown) => {
          const isStopped = isAbortOf(this.#stop.signal, error);
          this.#leadership.abortWork({ error });
          ended(isStopped ? undefined : { error });
        },
      );
  }

  /** Tells the work to end. Only the reason of the first call counts. */
  stop(reason: unknown): void {
    this.#stop.abort(reason);
  }
}
