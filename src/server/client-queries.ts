import { listMax, validateName } from '../commands/index.ts';
import { type Failure, type Gateway, lossesListedMax, type Query, type QueryOutcome } from '../gateway/index.ts';
import type { Clock } from '../platform/index.ts';
import { type FrameBatcher, hasLongAnswer, needsQuorum, type ServerMessage } from '../protocol/index.ts';
import { ClientReads } from './client-reads.ts';

export interface ClientQueriesDeps {
  readonly node: Pick<Gateway, 'query'>;
  readonly clock: Clock;
  readonly batcher: Pick<FrameBatcher, 'isSlow' | 'flush'>;
  readonly send: (message: ServerMessage) => void;
}

type ReadKind = 'urgent' | 'local' | 'linearizable';

interface PendingQuery {
  readonly id: number;
  readonly query: Query;
}

/** The most unanswered queries of one stream, other than its reads. More are refused. */
const openMax = 64;

/** Larger answers do not fit into one message. */
const resultBytesMax = 3.5 * 1024 * 1024;

const tooLarge = (bytes: number): Failure => ({
  code: 'LIMIT_EXCEEDED',
  text:
    `the answer is too large: it has ${bytes} bytes, and a client can get at most ${resultBytesMax} at once. Ask for fewer ` +
    'rows, for example by passing a lower limit to list, or make the call in a process that embeds a node',
});

/** Short, because it takes the place of a small answer. The client asks again. */
const aboveLimit: Failure = { code: 'LIMIT_EXCEEDED', text: 'too large' };

/**
 * The queries of one remote client. Answers are sent only as fast as the client reads them, and queries with long
 * answers are executed one at a time. Together, their answers would overflow the send queue. That closes the
 * connection, and the client would reconnect and ask again. They would also block the event loop of this node.
 */
export class ClientQueries {
  readonly #deps: ClientQueriesDeps;
  /** Separate queues, so that neither a burst nor a missing quorum delays the reads of another kind. */
  readonly #reads: Readonly<Record<ReadKind, ClientReads>>;
  /** The unanswered queries that are not in `#reads`. */
  #open = 0;
  /** Queries with long answers that wait for their turn. */
  readonly #waiting: PendingQuery[] = [];
  /** The sizes in bytes to which the client has limited answers, by id. */
  readonly #answerLimits = new Map<number, number>();
  #isListing = false;
  #isClosed = false;
  readonly #answers: { readonly pending: PendingQuery; readonly outcome: QueryOutcome }[] = [];

  constructor(deps: ClientQueriesDeps) {
    this.#deps = deps;
    const answer = (id: number, outcome: QueryOutcome): void => this.#answer(id, outcome);
    this.#reads = {
      urgent: new ClientReads({ ...deps, answer, isUrgent: true }),
      local: new ClientReads({ ...deps, answer }),
      linearizable: new ClientReads({ ...deps, answer }),
    };
  }

  ask(id: number, query: Query, answerBytesMax?: number): void {
    // A page of events ends at that size, so it need not be refused.
    if (answerBytesMax !== undefined && query.kind === 'events')
      return this.ask(id, { ...query, pageBytes: answerBytesMax });
    if (answerBytesMax !== undefined) this.#answerLimits.set(id, answerBytesMax);
    const bad = whyInvalid(query);
    if (bad !== undefined) return this.#fail(id, { code: 'INVALID_ARGUMENT', text: bad });
    const reads = isQueuedRead(query) ? this.#reads[readKindOf(query)] : undefined;
    if (reads?.isFull ?? this.#open >= openMax) {
      return this.#fail(id, {
        code: 'OVERLOADED',
        text: 'this client sends queries faster than it reads their answers',
      });
    }
    if (reads !== undefined) return reads.add(id, query);
    this.#open += 1;
    if (!hasLongAnswer(query)) return this.#lookUp({ id, query });
    this.#waiting.push({ id, query });
    this.#listNext();
  }

  /** The client has read what was sent. */
  drained(): void {
    this.#reads.urgent.drained();
    this.#answerOn();
    this.#reads.local.drained();
    this.#reads.linearizable.drained();
  }

  /** The stream has ended. Answers to open queries are dropped. */
  close(): void {
    this.#isClosed = true;
    for (const reads of Object.values(this.#reads)) reads.close();
    this.#waiting.length = 0;
    this.#answers.length = 0;
  }

  #listNext(): void {
    if (this.#isListing || this.#deps.batcher.isSlow) return;
    const next = this.#waiting.shift();
    if (next === undefined) return;
    this.#isListing = true;
    this.#lookUp(next);
  }

  #lookUp(pending: PendingQuery): void {
    this.#deps.node.query(pending.query, (outcome) => {
      if (this.#isClosed) return;
      this.#answers.push({ pending, outcome });
      this.#answerOn();
    });
  }

  #answerOn(): void {
    while (!this.#deps.batcher.isSlow) {
      const next = this.#answers.shift();
      if (next === undefined) break;
      this.#open -= 1;
      if (hasLongAnswer(next.pending.query)) this.#isListing = false;
      this.#answer(next.pending.id, next.outcome);
      this.#deps.batcher.flush();
    }
    this.#listNext();
  }

  #answer(id: number, outcome: QueryOutcome): void {
    if (!outcome.ok) return this.#fail(id, outcome.failure);
    const json = JSON.stringify(outcome.value);
    const bytes = Buffer.byteLength(json);
    if (bytes > resultBytesMax) return this.#fail(id, tooLarge(bytes));
    if (bytes > (this.#answerLimits.get(id) ?? bytes)) return this.#fail(id, aboveLimit);
    this.#answerLimits.delete(id);
    this.#deps.send({ kind: 'result', id, json, appliedIndex: outcome.appliedIndex });
  }

  #fail(id: number, failure: Failure): void {
    this.#answerLimits.delete(id);
    this.#deps.send({ kind: 'failed', id, failure });
  }
}

/**
 * Two short queries must not wait behind reads. The start of a reader of events would miss or delay later requests. And by
 * the position of session 0, a client measures whether this node is sick.
 */
function isQueuedRead(query: Query): boolean {
  if (query.kind === 'events' || hasLongAnswer(query)) return false;
  return query.kind !== 'position' || query.session !== 0;
}

function readKindOf(query: Query): ReadKind {
  if (!needsQuorum(query)) return 'local';
  return query.kind === 'result' && query.isUrgent === true ? 'urgent' : 'linearizable';
}

const whyInvalid = (query: Query): string | undefined => {
  if (query.kind === 'inspect' || query.kind === 'verify' || query.kind === 'register' || query.kind === 'result') {
    const bad = validateName(query.name);
    return bad === undefined ? undefined : `the name is ${bad}`;
  }
  if (query.kind === 'losses' && query.limit > lossesListedMax) return `limit must be at most ${lossesListedMax}`;
  if (query.kind !== 'list' || (query.limit >= 0 && query.limit <= listMax)) return undefined;
  return `limit must be at most ${listMax}`;
};
