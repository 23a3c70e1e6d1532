import {
  ChurnMap,
  type ConfirmBody,
  confirmedPerCommandMax,
  type RequestBody,
  type Sequence,
} from '../../commands/index.ts';

/** A stored answer takes about as much memory as this many characters of a value. */
const charactersPerAnswer = 256;

/**
 * Numbers the requests of a session, and knows which answers the cluster keeps for it.
 *
 * The cluster keeps an answer for as long as this process may repeat its request. Each request carries the *mark*, up to which
 * the process has all answers, and the cluster deletes those. So if request 1 waits for a lock while 2 to 200 are answered, the
 * mark stays at 0, and the wait *pins* 199 answers.
 *
 * A `Confirm` lets the mark pass such waits. The cluster then keeps their answers one by one, until a
 * later `Confirm` says that they have arrived.
 */
export class SequenceTracker {
  #last: Sequence = 0;
  #mark: Sequence = 0;
  /** The requests without a final outcome. */
  readonly #open = new ChurnMap<Sequence, RequestBody>();
  /** The total length of the values in all requests so far. */
  #characters = 0;
  /** The waits that no `Confirm` has named, each with `#characters` when it began. */
  readonly #queued = new ChurnMap<Sequence, number>();
  /** The waits that a `Confirm` has named. */
  readonly #passed = new Set<Sequence>();
  /** Those that have their final outcome by now, until a `Confirm` that says so is answered. */
  readonly #received: Sequence[] = [];
  #refusals = 0;
  #lastRefused: Sequence = 0;

  /** All requests up to this number have a final outcome, except for passed waits. Never falls. */
  get mark(): Sequence {
    return this.#mark;
  }

  /** The number of the newest request. */
  get last(): Sequence {
    return this.#last;
  }

  /** How many requests have no final outcome yet. */
  get open(): number {
    return this.#open.size;
  }

  /** The most answers that the cluster keeps once it has all requests and the mark. */
  get stored(): number {
    return this.storedUpTo(this.#last);
  }

  /** How many requests were answered `not-held` since a request confirmed all such answers. */
  get refusals(): number {
    return this.#refusals;
  }

  /** Whether the next request will confirm all those. */
  get areRefusalsBelowMark(): boolean {
    return this.#lastRefused <= this.#mark;
  }

  /** How many answers of finished calls the cluster keeps because the mark stands before a wait. Values count by their size. */
  get pinned(): number {
    const charactersBefore = this.#queued.get(this.#mark + 1);
    if (charactersBefore === undefined) return 0;
    const settled = this.#last - this.#mark - (this.#open.size - this.#passed.size);
    return settled + (this.#characters - charactersBefore) / charactersPerAnswer;
  }

  /** How many requests above the mark wait in the queue of a lock. */
  get queued(): number {
    return this.#queued.size;
  }

  /** How many answers of passed waits the cluster keeps although they have arrived. */
  get received(): number {
    return this.#received.length;
  }

  /** Like `stored`, without the requests after this one. */
  storedUpTo(sequence: Sequence): number {
    return sequence - this.#mark + this.#passed.size + this.#received.length;
  }

  /** Undefined unless the request is open. */
  bodyOf(sequence: Sequence): RequestBody | undefined {
    return this.#open.get(sequence);
  }

  next(body: RequestBody): Sequence {
    this.#characters += valueLengthOf(body);
    if (this.areRefusalsBelowMark) this.#refusals = 0;
    this.#last += 1;
    this.#open.set(this.#last, body);
    return this.#last;
  }

  /** An open request waits in the queue of a lock. */
  queue(sequence: Sequence): void {
    if (!this.#queued.has(sequence) && !this.#passed.has(sequence)) this.#queued.set(sequence, this.#characters);
  }

  /** The request has its final outcome. Repeated calls have no effect. */
  settle(sequence: Sequence, isRefused = false): void {
    if (!this.#open.delete(sequence)) return;
    this.#queued.delete(sequence);
    if (this.#passed.delete(sequence)) this.#received.push(sequence);
    this.#raiseMark(this.#mark);
    if (!isRefused) return;
    this.#lastRefused = Math.max(this.#lastRefused, sequence);
    this.#refusals += 1;
  }

  /**
   * The request that passes all waits before the first request without any answer. Send it, and ask for no other until it is
   * `confirmed`.
   */
  beginConfirm(): ConfirmBody {
    const waiting: Sequence[] = [];
    let upTo = this.#mark;
    for (; upTo < this.#last && waiting.length < confirmedPerCommandMax; upTo += 1) {
      if (this.#queued.delete(upTo + 1)) waiting.push(upTo + 1);
      else if (this.#open.has(upTo + 1)) break;
    }
    for (const sequence of waiting) this.#passed.add(sequence);
    return { kind: 'confirm', upTo, waiting, received: this.#received.slice(0, confirmedPerCommandMax) };
  }

  /** The cluster has executed the request. Only now may other requests carry a mark beyond its waits. */
  confirmed({ upTo, received }: ConfirmBody): void {
    this.#received.splice(0, received.length);
    this.#raiseMark(Math.max(this.#mark, upTo));
  }

  #raiseMark(from: Sequence): void {
    this.#mark = from;
    while (this.#mark < this.#last && !this.#open.has(this.#mark + 1)) this.#mark += 1;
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
