import { ChurnSet } from '../../commands/index.ts';
import { whenAborted } from '../../platform/index.ts';

/** A client needs eight round trips for this many reads. Fewer would slow down a node, which confirms them all in one. */
const openMax = 256;

/**
 * Limits how many reads the flights of one node or client have open. The others wait here, in order and without a time limit.
 * In a client's own queue they would time out before their turn and queue again, so that thousands of flights never got an answer.
 */
export class ReadQueue {
  readonly #waiting = new ChurnSet<() => void>();
  #open = 0;

  /** Calls `read` when it is its turn. Rejects without calling it if the signal aborts while it waits. */
  run<T>(read: () => Promise<T>, signal: AbortSignal): Promise<T> {
    if (this.#open < openMax) return this.#begin(read);
    return new Promise((resolve, reject) => {
      const begin = (): void => {
        forget();
        resolve(this.#begin(read));
      };
      const forget = whenAborted(signal, () => {
        this.#waiting.delete(begin);
        reject(signal.reason);
      });
      this.#waiting.add(begin);
    });
  }

  #begin<T>(read: () => Promise<T>): Promise<T> {
    this.#open += 1;
    return read().finally(() => {
      this.#open -= 1;
      const [next] = this.#waiting;
      if (next === undefined) return;
      this.#waiting.delete(next);
      next();
    });
  }
}
