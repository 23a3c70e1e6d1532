import { type Clock, invariant } from '../../platform/index.ts';
import { type RunningLimits, SerialMap, type TimeLimit, type TimeLimitWatcher } from '../../table/index.ts';

/** When an earlier run of this node has applied a part of the log at the latest, by the clock of this run. See `TimeMarks`. */
export interface EarlierRun {
  /** The last start or extension of a limit in that part. */
  readonly changedAt: number;
  /** The last time record in that part. */
  readonly recordedAt: number;
  /** Whether the entry that is being applied belongs to that part. The loaded table always does. */
  hasAppliedNextEntry(): boolean;
}

/**
 * Counts the time limits of one table by the clock of this node, in every role. So a new leader goes on counting.
 *
 * A node can tell in two ways that a limit has passed, and takes the earlier one:
 *
 *   - The whole limit has passed since this node applied its start.
 *   - What remained at the latest time record has passed since this node applied that time record. This is the earlier one
 *     after a restart or a snapshot.
 *
 * In both ways, the extensions that the limit or the time record does not include must have passed too.
 *
 * Neither is early. An entry is applied only after it was proposed, so each way adds up periods that lie after the start
 * and do not overlap. Each period is measured by one clock, and the clocks of two nodes are never compared.
 * `LimitDeadlines.logBeforeStop` says why that also holds for the two time records of a stop.
 *
 * An entry that an `EarlierRun` has applied counts from then, and not from when this run applies it again.
 */
export class LimitClock implements TimeLimitWatcher {
  /** When this node loaded the table. Without an earlier run, whatever the table had then counts as applied at this time. */
  readonly loadedAt: number;
  readonly #earlier: EarlierRun | undefined;
  readonly #limits: RunningLimits;
  readonly #clock: Pick<Clock, 'now'>;
  /** Without the limits that were loaded with the table. */
  readonly #startedAt = new SerialMap<Readonly<TimeLimit>, number>();
  /** When this node applied the latest extension of a limit, and when all that it has applied will have passed. */
  readonly #extensions = new SerialMap<Readonly<TimeLimit>, { readonly latestAt: number; readonly endAt: number }>();
  #recordedAt: number;
  #changedAt: number;
  #leader: TimeLimitWatcher | undefined;

  constructor(limits: RunningLimits, clock: Pick<Clock, 'now'>, earlier?: EarlierRun) {
    this.#limits = limits;
    this.#clock = clock;
    this.loadedAt = clock.now();
    this.#earlier = earlier;
    this.#recordedAt = earlier?.recordedAt ?? this.loadedAt;
    this.#changedAt = earlier?.changedAt ?? this.loadedAt;
    limits.watch(this);
  }

  /** When this node applied the latest time record. */
  get recordedAt(): number {
    return this.#recordedAt;
  }

  /** When this node last applied a start or an extension. Unlike `latestChangeAt`, it includes limits that have ended. */
  get changedAt(): number {
    return this.#changedAt;
  }

  /** Whether no limit runs. */
  get isIdle(): boolean {
    return this.#limits.running[Symbol.iterator]().next().done === true;
  }

  isRunning(limit: Readonly<TimeLimit>): boolean {
    return this.#limits.isRunning(limit);
  }

  /** When this node applied the start of a running limit. */
  startOf(limit: Readonly<TimeLimit>): number {
    const startedAt = this.#startedAt.get(limit);
    invariant(startedAt !== undefined || this.isRunning(limit), 'only a running time limit is counted');
    return startedAt ?? this.#earlier?.changedAt ?? this.loadedAt;
  }

  /** When a running limit will certainly have passed. */
  deadlineOf(limit: Readonly<TimeLimit>): number {
    const remainingMs = this.#limits.remainingMsOf(limit) ?? Number.POSITIVE_INFINITY;
    const startedAt = this.startOf(limit);
    const { latestAt = startedAt, endAt = startedAt } = this.#extensions.get(limit) ?? {};
    const byStart = Math.max(startedAt + limit.ms, endAt);
    const byTimeRecord = Math.max(this.#recordedAt + remainingMs, latestAt + limit.extensionMs);
    return Math.min(byStart, byTimeRecord);
  }

  /** Whole milliseconds until `deadlineOf`; 0 after it. */
  leftMsOf(limit: Readonly<TimeLimit>): number {
    return Math.max(0, Math.min(limit.ms, Math.ceil(this.deadlineOf(limit) - this.#clock.now())));
  }

  /** When this node last applied the start or an extension of a limit that still runs. Undefined if none runs. */
  latestChangeAt(): number | undefined {
    let latestAt: number | undefined;
    for (const limit of this.#limits.running) {
      const startedAt = this.startOf(limit);
      const changedAt = this.#extensions.get(limit)?.latestAt ?? startedAt;
      latestAt = Math.max(latestAt ?? changedAt, changedAt);
    }
    return latestAt;
  }

  /** Tells `leader` of each change until `unwatch`. */
  watch(leader: TimeLimitWatcher): void {
    this.#leader = leader;
  }

  unwatch(): void {
    this.#leader = undefined;
  }

  started(limit: Readonly<TimeLimit>): void {
    this.#changedAt = this.#appliedAt('changedAt');
    this.#startedAt.set(limit, this.#changedAt);
    this.#leader?.started(limit);
  }

  renamed(limit: Readonly<TimeLimit>): void {
    this.#leader?.renamed(limit);
  }

  extended(limit: Readonly<TimeLimit>, ms: number): void {
    const now = this.#appliedAt('changedAt');
    this.#changedAt = now;
    this.#extensions.set(limit, {
      latestAt: now,
      endAt: Math.max(now + ms, this.#extensions.get(limit)?.endAt ?? now),
    });
    this.#leader?.extended(limit, ms);
  }

  ended(limit: Readonly<TimeLimit>): void {
    this.#startedAt.delete(limit);
    this.#extensions.delete(limit);
    this.#leader?.ended(limit);
  }

  timeLogged(): void {
    this.#recordedAt = this.#appliedAt('recordedAt');
    this.#leader?.timeLogged();
  }

  #appliedAt(kind: 'changedAt' | 'recordedAt'): number {
    return this.#earlier?.hasAppliedNextEntry() === true ? this.#earlier[kind] : this.#clock.now();
  }
}
