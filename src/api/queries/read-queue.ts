import { ChurnSet } from '../../commands/index.ts';
import { type Clock, RecentAmounts, whenAborted } from '../../platform/index.ts';

/** This many reads may always be open. */
const openMin = 256;

/** Leaves most of the queries that a node or client accepts to the application. */
const openMax = 4_096;

/** Answers are counted in periods of this many milliseconds. */
const periodMs = 1_000;

/**
 * Paces the reads of the single flights and scheduled jobs of one node or client. If thousands were open on a slow connection,
 * they would time out before their turn and queue again, without end. So beyond a minimum, only as many are open as were
 * answered in this period and the one before. The others wait here, in order and without a time limit.
 */
export class ReadQueue {
  readonly #answers: RecentAmounts;
  readonly #waiting = new ChurnSet<() => void>();
  #open = 0;

  constructor(clock: Clock) {
    this.#answers = new RecentAmounts(clock, periodMs);
  }

  /** Calls `read` when it is its turn. Rejects without calling it if the signal aborts while it waits. */
  run<T>(read: () => Promise<T>, signal: AbortSignal): Promise<T> {
    if (signal.aborted || (this.#waiting.size === 0 && this.#hasRoom())) return this.#begin(read);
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

  async #begin<T>(read: () => Promise<T>): Promise<T> {
    this.#open += 1;
    try {
      const answer = await read();
      this.#answers.add(1);
      return answer;
    } finally {
      this.#open -= 1;
      for (const next of this.#waiting) {
        if (!this.#hasRoom()) break;
        this.#waiting.delete(next);
        next();
      }
    }
  }

  #hasRoom(): boolean {
    return this.#open < Math.min(openMax, openMin + this.#answers.sum);
  }
}
