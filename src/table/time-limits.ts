import { FieldError, field, type RowCell, type TimePassed } from '../commands/index.ts';
import { SerialMap } from './collections/serial-map.ts';

/** A time that is running: the `maxHold` of a hold, a lease, a lock delay, or the `keepFor` of a result. */
export interface TimeLimit {
  /** Only for `SerialMap`. It is not stored, and differs between nodes. */
  readonly serial: number;
  /** With `name` and `token`, the command by which the leader ends it. */
  readonly endedBy: 'overdue' | 'delay-over' | 'result-over';
  readonly name: string;
  token: number;
  readonly ms: number;
  /** The logged time at the first time record after its start; undefined before that. An extension can move it. */
  loggedFromMs: number | undefined;
  /** How often its hold was extended. The command that ends it must have this number. */
  extensions: number;
  /** The longest extension since the latest time record, which is less than `ms`; 0 if there was none. */
  extensionMs: number;
}

/** How long a limit is, and how far it has come. */
export type LimitCount = Pick<TimeLimit, 'ms' | 'loggedFromMs' | 'extensions' | 'extensionMs'>;

/** The count of a limit that was never extended. */
export const countOf = (ms: number, loggedFromMs?: number): LimitCount => ({
  ms,
  loggedFromMs,
  extensions: 0,
  extensionMs: 0,
});

/** Is told of each change while the table applies a command. It must not change the table. */
export interface TimeLimitWatcher {
  started(limit: Readonly<TimeLimit>): void;
  /** The limit goes on under another token, so a command with the former one will not end it. */
  renamed(limit: Readonly<TimeLimit>): void;
  /** The limit must also last for `ms` from now. */
  extended(limit: Readonly<TimeLimit>, ms: number): void;
  /** The limit does not run any more, whether its time had passed or not. */
  ended(limit: Readonly<TimeLimit>): void;
  /** A time record was accepted. */
  timeLogged(): void;
}

/** What a node needs to count the limits of its table. */
export type RunningLimits = Pick<
  TimeLimits,
  'running' | 'isRunning' | 'unlogged' | 'loggedMs' | 'remainingMsOf' | 'watch'
>;

/**
 * The time limits that are running, and how much of each has certainly passed.
 *
 * The table has no clock. It has the *logged time*, a counter that the leader advances with time records (`TimePassed`).
 * One counter serves all limits. For example:
 *
 *   1. The logged time is 50 s, and a limit of 60 s starts.
 *   2. A time record adds 10 s. Some of them were before the start, so none counts: the limit runs from 60 s to 120 s.
 *   3. Further time records add 45 s. A node that loads the table now knows that at most 15 s remain.
 *   4. The hold is extended to 12 s. The table cannot tell which ends later, so it keeps both. A node with a clock can.
 *   5. A time record adds 10 s. At most 5 s remain of the limit and 12 s of the extension, so the limit now runs to 127 s.
 */
export class TimeLimits {
  readonly #running = new SerialMap<TimeLimit, undefined>();
  /** The limits that were started or extended since the latest time record, each with a function that marks its row as changed. */
  readonly #unlogged = new Map<TimeLimit, () => void>();
  #lastSerial = 0;
  #loggedMs = 0;
  #watcher: TimeLimitWatcher | undefined;

  /** The oldest first. An iteration also finds the limits that start meanwhile. */
  get running(): Iterable<Readonly<TimeLimit>> {
    return this.#running.keys();
  }

  isRunning(limit: Readonly<TimeLimit>): boolean {
    return this.#running.has(limit);
  }

  /** How many rows the next time record will change. */
  get unlogged(): number {
    return this.#unlogged.size;
  }

  /** The sum of all time records. */
  get loggedMs(): number {
    return this.#loggedMs;
  }

  /** At most this much of the limit remained at the latest time record. Undefined if it has started since. */
  remainingMsOf({ ms, loggedFromMs }: Readonly<TimeLimit>): number | undefined {
    return loggedFromMs === undefined ? undefined : ms - (this.#loggedMs - loggedFromMs);
  }

  /** Replaces the watcher. It is not told of the limits that are running already. */
  watch(watcher: TimeLimitWatcher): void {
    this.#watcher = watcher;
  }

  /** Starts a limit, or goes on with a stored one. `rowChanged` is called when it gets its `loggedFromMs`. */
  start(given: Omit<TimeLimit, 'serial'>, rowChanged: () => void): TimeLimit {
    const { endedBy, name, token, ms, loggedFromMs, extensions, extensionMs } = given;
    this.#lastSerial += 1;
    const limit = { serial: this.#lastSerial, endedBy, name, token, ms, loggedFromMs, extensions, extensionMs };
    this.#running.set(limit, undefined);
    if (limit.loggedFromMs === undefined || limit.extensionMs > 0) this.#unlogged.set(limit, rowChanged);
    this.#watcher?.started(limit);
    return limit;
  }

  /** Lets a limit last for at least `ms` from now. Returns it, or a new one in its place if no more than that remained. */
  extend(limit: TimeLimit, ms: number, rowChanged: () => void): TimeLimit {
    limit.extensions += 1;
    if (ms >= Math.max(this.remainingMsOf(limit) ?? limit.ms, limit.extensionMs)) {
      this.end(limit);
      return this.start({ ...limit, ms, loggedFromMs: undefined, extensionMs: 0 }, rowChanged);
    }
    limit.extensionMs = Math.max(limit.extensionMs, ms);
    this.#unlogged.set(limit, rowChanged);
    this.#watcher?.extended(limit, ms);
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

  /** Of two time records that were measured from the same one, only the first counts: they cover the same time. */
  log({ fromMs, ms }: TimePassed): void {
    if (fromMs !== this.#loggedMs) return;
    this.#loggedMs += ms;
    for (const [limit, rowChanged] of this.#unlogged) {
      const fromMsOfExtension = this.#loggedMs - (limit.ms - limit.extensionMs);
      limit.loggedFromMs = Math.max(limit.loggedFromMs ?? this.#loggedMs, fromMsOfExtension);
      limit.extensionMs = 0;
      rowChanged();
    }
    this.#unlogged.clear();
    this.#watcher?.timeLogged();
  }

  /** Sets the stored logged time, before any limit is loaded. */
  load(loggedMs: number): void {
    this.#loggedMs = loggedMs;
  }

  /** The inverse of `countCells`. Throws a `FieldError` if the cells are invalid. */
  countField(value: unknown): LimitCount {
    const [ms, loggedFrom, extensions, extensionMs] = field.tupleOf(value, 'its time limit', 4);
    const count: LimitCount = {
      ms: field.positive(ms, 'its time'),
      loggedFromMs: this.loggedFromField(loggedFrom ?? undefined),
      extensions: field.nonNegative(extensions, 'its extensions'),
      extensionMs: field.nonNegative(extensionMs, 'its extension'),
    };
    if (count.extensionMs >= count.ms) throw new FieldError('its extension is not shorter than its time');
    return count;
  }

  /** The inverse of `loggedFromCells`. Throws a `FieldError` if the cell is invalid. */
  loggedFromField(cell: unknown): number | undefined {
    if (cell === undefined) return undefined;
    const ms = field.positive(cell, 'the start of its time');
    if (ms > this.#loggedMs) throw new FieldError(`its time starts at ${ms}, but the logged time is ${this.#loggedMs}`);
    return ms;
  }
}

/** The limit of a lease or an extended hold in its row. */
export const countCells = ({ ms, loggedFromMs, extensions, extensionMs }: LimitCount): readonly RowCell[] => [
  ms,
  loggedFromMs ?? null,
  extensions,
  extensionMs,
];

/** What any other limit adds at the end of its row: nothing before its first time record, and so nothing below level 6. */
export const loggedFromCells = (limit: TimeLimit | undefined): readonly number[] =>
  limit?.loggedFromMs === undefined ? [] : [limit.loggedFromMs];
