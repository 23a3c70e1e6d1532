import { ChurnSet, FieldError, field, type TimePassed } from '../commands/index.ts';

/** A time that is running: the `maxHold` of a hold, a lock delay, or the `keepFor` of a result. */
export interface TimeLimit {
  /** With `name` and `token`, the command by which the leader ends it. */
  readonly endedBy: 'overdue' | 'delay-over' | 'result-over';
  readonly name: string;
  token: number;
  readonly ms: number;
  /** The logged time at the first checkpoint after its start; undefined before that. */
  loggedFromMs: number | undefined;
}

/** Is told of each change while the table applies a command. It must not use the table. */
export interface TimeLimitWatcher {
  started(limit: Readonly<TimeLimit>): void;
  /** The limit goes on under another token, so a command with the former one will not end it. */
  renamed(limit: Readonly<TimeLimit>): void;
  /** The limit does not run any more, whether its time had passed or not. */
  ended(limit: Readonly<TimeLimit>): void;
  /** A checkpoint was accepted. */
  timeLogged(): void;
}

/** What a node needs to count the limits of its table. */
export type RunningLimits = Pick<TimeLimits, 'running' | 'loggedMs' | 'remainingMsOf' | 'watch'>;

/**
 * The time limits that are running, and how much of each has certainly passed.
 *
 * The table has no clock. It has the *logged time*, a counter that the leader advances with checkpoints (`TimePassed`).
 * One counter serves all limits. For example:
 *
 *   1. The logged time is 50 s, and a limit of 60 s starts.
 *   2. A checkpoint adds 10 s. Some of them were before the start, so none counts: the limit runs from 60 s to 120 s.
 *   3. Further checkpoints add 45 s. A node that loads the table now knows that at most 15 s remain.
 */
export class TimeLimits {
  readonly #running = new ChurnSet<TimeLimit>();
  /** The limits that await their first checkpoint, each with a function that marks its row as changed. */
  readonly #unlogged = new Map<TimeLimit, () => void>();
  #loggedMs = 0;
  #watcher: TimeLimitWatcher | undefined;

  get running(): Iterable<Readonly<TimeLimit>> {
    return this.#running;
  }

  /** The sum of all checkpoints. */
  get loggedMs(): number {
    return this.#loggedMs;
  }

  /** At most this much of the limit remained at the latest checkpoint. Undefined if it has started since. */
  remainingMsOf({ ms, loggedFromMs }: Readonly<TimeLimit>): number | undefined {
    return loggedFromMs === undefined ? undefined : ms - (this.#loggedMs - loggedFromMs);
  }

  /** Replaces the watcher. It is not told of the limits that are running already. */
  watch(watcher: TimeLimitWatcher): void {
    this.#watcher = watcher;
  }

  /** Starts a limit, or goes on with a stored one. `rowChanged` is called when it gets its `loggedFromMs`. */
  start(limit: TimeLimit, rowChanged: () => void): TimeLimit {
    this.#running.add(limit);
    if (limit.loggedFromMs === undefined) this.#unlogged.set(limit, rowChanged);
    this.#watcher?.started(limit);
    return limit;
  }

  rename(limit: TimeLimit, token: number): void {
    limit.token = token;
    this.#watcher?.renamed(limit);
  }

  end(limit: TimeLimit | undefined): void {
    if (limit === undefined || !this.#running.delete(limit)) return;
    this.#unlogged.delete(limit);
    this.#watcher?.ended(limit);
  }

  /** Of two checkpoints that were measured from the same one, only the first counts: they cover the same time. */
  log({ fromMs, ms }: TimePassed): void {
    if (fromMs !== this.#loggedMs) return;
    this.#loggedMs += ms;
    for (const [limit, rowChanged] of this.#unlogged) {
      limit.loggedFromMs = this.#loggedMs;
      rowChanged();
    }
    this.#unlogged.clear();
    this.#watcher?.timeLogged();
  }

  /** Sets the stored logged time, before any limit is loaded. */
  load(loggedMs: number): void {
    this.#loggedMs = loggedMs;
  }

  /** The inverse of `loggedFromCells`. Throws a `FieldError` if the cell is invalid. */
  loggedFromField(cell: unknown): number | undefined {
    if (cell === undefined) return undefined;
    const ms = field.positive(cell, 'the start of its time');
    if (ms > this.#loggedMs) throw new FieldError(`its time starts at ${ms}, but the logged time is ${this.#loggedMs}`);
    return ms;
  }
}

/** What a limit adds at the end of its row: nothing before its first checkpoint, and so nothing below level 6. */
export const loggedFromCells = (limit: TimeLimit | undefined): readonly number[] =>
  limit?.loggedFromMs === undefined ? [] : [limit.loggedFromMs];
