import type { Failure, Gateway, Query, QueryOutcome } from '../gateway/index.ts';
import type { Clock } from '../platform/index.ts';
import { type FrameBatcher, queryTimeoutMs, queuedReadsMax } from '../protocol/index.ts';

export interface ClientReadsDeps {
  readonly node: Pick<Gateway, 'query'>;
  readonly clock: Clock;
  readonly batcher: Pick<FrameBatcher, 'isSlow' | 'flush'>;
  readonly answer: (id: number, outcome: QueryOutcome) => void;
  /** Look-ups begin even while the client is behind, so that their answers are ready when there is room. */
  readonly isUrgent?: boolean;
}

interface Read {
  readonly id: number;
  readonly query: Query;
  /** Counts the reads of the queue, from 1 on. */
  readonly arrival: number;
  readonly arrivedAt: number;
}

/** The most reads of a queue that are looked up at a time, or whose answers wait. One answer can list 2,000 requests. */
export const lookUpsMax = 32;

/** After this many milliseconds the client is about to give up, and an answer would only delay those that it still wants. */
const waitMsMax = 0.8 * queryTimeoutMs;

const overdue: Failure = { code: 'CONNECTION', text: `the read waited behind earlier ones for ${waitMsMax} ms` };

/**
 * A queue for reads of one client. Thousands can wait here, but they are looked up a few in each turn, and only as fast as
 * the client takes the answers. So a burst neither blocks the node nor fills its memory.
 *
 * They still share one round to the quorum. Suppose that 2,000 reads have arrived when the look-up of a linearizable one
 * begins. Its success proves that this node's table has everything that was acknowledged before any of the 2,000. The table
 * only moves forward, so the others are looked up locally. Read 2,001 arrived after that round began, and needs another.
 */
export class ClientReads {
  readonly #deps: ClientReadsDeps;
  readonly #waiting: Read[] = [];
  readonly #answers: { readonly id: number; readonly outcome: QueryOutcome }[] = [];
  #arrivals = 0;
  /** The table is current for all reads up to this `arrival`. */
  #confirmed = 0;
  #lookUps = 0;
  #isScheduled = false;
  #isClosed = false;

  constructor(deps: ClientReadsDeps) {
    this.#deps = deps;
  }

  get isFull(): boolean {
    return this.#waiting.length >= queuedReadsMax;
  }

  add(id: number, query: Query): void {
    this.#arrivals += 1;
    this.#waiting.push({ id, query, arrival: this.#arrivals, arrivedAt: this.#deps.clock.now() });
    if (this.#isScheduled) return;
    // The first read of a turn begins at once. The others begin when all have arrived, and before the node starts its round.
    this.#schedule();
    this.#lookUpWaiting();
  }

  /** The client has read what was sent. */
  drained(): void {
    this.#sendAnswers();
  }

  /** Drops all reads and answers. */
  close(): void {
    this.#isClosed = true;
    this.#waiting.length = 0;
    this.#answers.length = 0;
  }

  #schedule(): void {
    if (this.#isScheduled) return;
    this.#isScheduled = true;
    this.#deps.clock.soon(() => {
      this.#isScheduled = false;
      this.#lookUpWaiting();
    });
  }

  #lookUpWaiting(): void {
    const { clock, batcher, answer, isUrgent = false } = this.#deps;
    while (this.#lookUps < lookUpsMax && (isUrgent || !batcher.isSlow)) {
      const read = this.#waiting.shift();
      if (read === undefined) return;
      if (clock.now() - read.arrivedAt > waitMsMax) answer(read.id, { ok: false, failure: overdue });
      else this.#lookUp(read);
    }
  }

  #lookUp({ id, query, arrival }: Read): void {
    const isLinearizable = 'consistency' in query && query.consistency === 'linearizable';
    const isConfirmed = arrival <= this.#confirmed;
    const asksQuorum = isLinearizable && !isConfirmed;
    const arrivedBefore = this.#arrivals;
    this.#lookUps += 1;
    this.#deps.node.query(isLinearizable && isConfirmed ? { ...query, consistency: 'local' } : query, (outcome) => {
      if (this.#isClosed) return;
      if (asksQuorum && outcome.ok) this.#confirmed = Math.max(this.#confirmed, arrivedBefore);
      this.#answers.push({ id, outcome });
      this.#sendAnswers();
    });
  }

  #sendAnswers(): void {
    const { batcher, answer } = this.#deps;
    while (!batcher.isSlow) {
      const next = this.#answers.shift();
      if (next === undefined) break;
      this.#lookUps -= 1;
      answer(next.id, next.outcome);
      // No further answer could join the frame.
      if (this.#lookUps === 0) batcher.flush();
    }
    if (this.#waiting.length > 0) this.#schedule();
  }
}
