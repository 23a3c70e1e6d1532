import type { Query } from '../gateway/index.ts';
import { type Clock, RecentAmounts } from '../platform/index.ts';
import { extraReadsMax } from '../protocol/index.ts';

/** Extra reads delay other messages by about two of these periods at most. */
const periodMs = 125;

/** About what a query takes besides its name. */
const envelopeBytes = 32;

/** Answers of one kind differ a little, for example in the digits of their tokens. */
const answerSlack = 1.1;

const bytesOf = (query: Query): number => envelopeBytes + ('name' in query ? Buffer.byteLength(query.name) : 0);

/**
 * Admits *extra reads*, which are sent beyond the fixed window of a connection. Heartbeats wait behind them, so they may take
 * only as many bytes as the reads that were answered lately.
 *
 * The size of an answer is not known beforehand. An extra read reserves room for the largest recent one, and the node refuses
 * to send more. Otherwise, a thousand small answers would admit a thousand large ones.
 */
export class ReadBudget {
  readonly #queries: RecentAmounts;
  readonly #answers: RecentAmounts;
  readonly #reservations = new Map<number, number>();
  #reservedBytes = 0;

  constructor(clock: Clock) {
    this.#queries = new RecentAmounts(clock, periodMs);
    this.#answers = new RecentAmounts(clock, periodMs);
  }

  get hasRoom(): boolean {
    return this.#reservations.size < extraReadsMax && this.#reservedBytes < this.#queries.sum + this.#answers.sum;
  }

  /** Returns how many bytes the answer may have. */
  reserve(id: number, query: Query): number {
    const answerBytesMax = Math.ceil(answerSlack * this.#answers.largest);
    const bytes = bytesOf(query) + answerBytesMax;
    this.#reservations.set(id, bytes);
    this.#reservedBytes += bytes;
    return answerBytesMax;
  }

  /** Returns false if this was not an extra read. */
  release(id: number): boolean {
    this.#reservedBytes -= this.#reservations.get(id) ?? 0;
    return this.#reservations.delete(id);
  }

  answered(query: Query, json: string): void {
    this.#queries.add(bytesOf(query));
    this.#answers.add(Buffer.byteLength(json));
  }
}
