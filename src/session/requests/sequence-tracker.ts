import { ChurnMap, type RequestBody, type Sequence } from '../../commands/index.ts';

/** A stored answer takes about as much memory as this many characters of a value. */
const charactersPerAnswer = 256;

/**
 * Numbers the requests of a session, and tracks up to which number all of them have a final outcome: the `mark`. The
 * cluster keeps its answers to all later requests, because this process may send those again.
 */
export class SequenceTracker {
  #last: Sequence = 0;
  #mark: Sequence = 0;
  /** Requests with a final outcome above the mark, because an older one is still open. */
  readonly #settledAbove = new Set<Sequence>();
  /** The total length of the values in all requests so far. */
  #characters = 0;
  /** The requests that wait in the queue of a lock, each with `#characters` when it began to. */
  readonly #queued = new ChurnMap<Sequence, number>();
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

  /**
   * How many answers of finished calls the cluster keeps because the oldest open request waits in a queue. Values count by their
   * size. Two answers for each waiter do not count: callers that take turns at one lock leave that many, and only briefly.
   */
  get pinned(): number {
    const charactersBefore = this.#queued.get(this.#mark + 1);
    if (charactersBefore === undefined) return 0;
    const values = (this.#characters - charactersBefore) / charactersPerAnswer;
    return this.#settledAbove.size + values - 2 * this.#queued.size;
  }

  /** An open request waits in the queue of a lock. */
  queue(sequence: Sequence): void {
    if (!this.#queued.has(sequence)) this.#queued.set(sequence, this.#characters);
  }

  next(body?: RequestBody): Sequence {
    if (body !== undefined) this.#characters += valueLengthOf(body);
    if (this.#lastRefused <= this.#mark) this.#refusals = 0;
    this.#last += 1;
    return this.#last;
  }

  /** The request has its final outcome. Repeated calls have no effect. */
  settle(sequence: Sequence, isRefused = false): void {
    if (sequence <= this.#mark || sequence > this.#last) return;
    this.#queued.delete(sequence);
    if (sequence === this.#mark + 1) this.#mark = sequence;
    else this.#settledAbove.add(sequence);
    while (this.#settledAbove.delete(this.#mark + 1)) this.#mark += 1;
    if (!isRefused) return;
    this.#lastRefused = Math.max(this.#lastRefused, sequence);
    this.#refusals += 1;
  }
}

function valueLengthOf(body: RequestBody): number {
  const request = body.kind === 'guarded' ? body.request : body;
  switch (request.kind) {
    case 'write':
    case 'publish':
      return request.value?.length ?? 0;
    case 'proclaim':
      return request.metadata.length;
    case 'acquire-all':
      return request.options?.metadata?.length ?? 0;
    default:
      return 0;
  }
}
