import type { Query } from '../../gateway/index.ts';
import type { Clock, Timer } from '../../platform/index.ts';
import type { Steps } from '../../table/index.ts';

export interface QuerySlicesDeps {
  readonly clock: Clock;
  readonly sliceMs: number;
  /** Whether a pause is likely to be used. If not, it lasts only until the event loop has read its input. */
  readonly expectsRequests: () => boolean;
  /** Asks for a call of `advance`. */
  readonly wake: () => void;
}

/** Long enough for a request to be committed and answered, in milliseconds. */
const pauseMs = 5;

/** A query is interrupted after this many slices. */
const slicesPerQueryMax = 3;

/**
 * That number doubles while a query lasts, because clients wait only 10 s for a list. With long
 * turns from early on, a leader that is short of CPU time would count as sick.
 */
const lateQuery = { doublesAfterMs: 2_000, doublingsMax: 4 };

const aboutOneName: ReadonlySet<Query['kind']> = new Set([
  'inspect',
  'register',
  'result',
  'verify',
  'position',
] as const);

/** Whether the work for this query of the table can grow with the number of locks or sessions. */
export const isExpensive = (query: Query): boolean =>
  query.kind === 'list' ? query.limit !== 0 || query.prefix === '' : !aboutOneName.has(query.kind);

/**
 * Keeps expensive queries, such as lists of locks, from occupying the event loop. They are executed in order of arrival. When
 * they have taken a slice of time, the rest wait for a short pause, in which the node serves requests and heartbeats. A
 * connection has one such query here at a time (see `ClientQueries`), so connections take turns.
 */
export class QuerySlices {
  readonly #deps: QuerySlicesDeps;
  readonly #waiting: Steps<void>[] = [];
  /** The time that queries have taken since the last pause, in milliseconds. */
  #spentMs = 0;
  /** When the first step of the unfinished query began. */
  #beganAt: number | undefined;
  #isPaused = false;
  #pauseTimer: Timer | undefined;

  constructor(deps: QuerySlicesDeps) {
    this.#deps = deps;
  }

  /** How many queries wait. */
  get backlog(): number {
    return this.#waiting.length;
  }

  /** Runs the steps now or within later calls of `advance`. */
  add(query: Steps<void>): void {
    this.#waiting.push(query);
    this.advance();
  }

  advance(): void {
    const { clock, sliceMs } = this.#deps;
    while (!this.#isPaused) {
      const query = this.#waiting.shift();
      if (query === undefined) return;
      const startedAt = clock.now();
      const isDone = query.next().done === true;
      if (!isDone) this.#waiting.unshift(query);
      this.#spentMs += clock.now() - startedAt;
      const beganAt = this.#beganAt ?? startedAt;
      this.#beganAt = isDone ? undefined : beganAt;
      const doublings = Math.min(lateQuery.doublingsMax, Math.floor((startedAt - beganAt) / lateQuery.doublesAfterMs));
      const slicesMax = slicesPerQueryMax * 2 ** doublings;
      if (this.#spentMs >= (isDone ? sliceMs : slicesMax * sliceMs)) this.#beginPause();
    }
  }

  /** Drops the queries that wait. */
  close(): void {
    this.#waiting.length = 0;
    this.#pauseTimer?.cancel();
  }

  #beginPause(): void {
    const { clock, expectsRequests } = this.#deps;
    this.#isPaused = true;
    if (expectsRequests()) this.#pauseTimer = clock.after(pauseMs, () => this.#onPauseEnd());
    else clock.soon(() => this.#onPauseEnd());
  }

  #onPauseEnd(): void {
    this.#isPaused = false;
    this.#spentMs = 0;
    if (this.#waiting.length > 0) this.#deps.wake();
  }
}
