import type { Sequence } from '../../commands/index.ts';

/**
 * Numbers the requests of a session, and tracks up to which number all of them have a final outcome: the `mark`. The
 * cluster keeps its answers to all later requests, because this process may send those again.
 */
export class SequenceTracker {
  #last: Sequence = 0;
  #mark: Sequence = 0;
  /** Requests with a final outcome above the mark, because an older one is still open. */
  readonly #settledAbove = new Set<Sequence>();
  /** How many requests were answered `not-held` since a request confirmed all such answers, and the newest of those. */
  #refusals = 0;
  #lastRefused: Sequence = 0;

  /** All requests up to this number have a final outcome. Never falls. */
  get mark(): Sequence {
    return this.#mark;
  }

  /** The number of the newest request. */
  get last(): Sequence {
    return this.#last;
  }

  /** Whether the cluster keeps many refusals only because no request has carried the mark since. */
  get isMarkDue(): boolean {
    return this.#refusals >= 100 && this.#lastRefused <= this.#mark;
  }

  /** How many requests have no final outcome yet. */
  get open(): number {
    return this.#last - this.#mark - this.#settledAbove.size;
  }

  /**
   * How many answers the cluster has to keep: those to all requests from the oldest open one on. A refusal counts 16
   * times, because a session with 1,000 of them cannot reconnect (decision 31).
   */
  get span(): number {
    return this.#last - this.#mark + 15 * this.#refusals;
  }

  next(): Sequence {
    if (this.#lastRefused <= this.#mark) this.#refusals = 0;
    this.#last += 1;
    return this.#last;
  }

  /** The request has its final outcome. Repeated calls have no effect. */
  settle(sequence: Sequence, isRefused = false): void {
    if (sequence <= this.#mark || sequence > this.#last) return;
    if (sequence === this.#mark + 1) this.#mark = sequence;
    else this.#settledAbove.add(sequence);
    while (this.#settledAbove.delete(this.#mark + 1)) this.#mark += 1;
    if (!isRefused) return;
    this.#lastRefused = Math.max(this.#lastRefused, sequence);
    this.#refusals += 1;
  }
}
