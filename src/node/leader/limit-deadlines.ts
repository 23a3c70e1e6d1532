import { type Command, timeLimitsLevel } from '../../commands/index.ts';
import type { TimeLimit, TimeLimitWatcher } from '../../table/index.ts';
import type { Duty, DutyDeps } from '../duty.ts';
import { DeadlineQueue } from '../time-limits/deadline-queue.ts';
import type { LimitClock } from '../time-limits/limit-clock.ts';
import { TimeRecordSchedule } from '../time-limits/time-record-schedule.ts';

export interface LimitDeadlinesDeps extends Pick<DutyDeps, 'table' | 'propose'> {
  /** That of the present table. */
  readonly limitClock: () => LimitClock;
}

/** The most limits that are ended in one sweep, so that many that are due at once do not block the event loop. */
const endsPerSweepMax = 4_096;

const endOf = ({ endedBy: kind, name, token, extensions }: Readonly<TimeLimit>): Command =>
  kind === 'overdue' && extensions > 0 ? { kind, name, token, extensions } : { kind, name, token };

/**
 * Ends holds with `maxHold`, leases, lock delays and kept results when `LimitClock` says that their time has passed, and logs
 * time records while they run.
 */
export class LimitDeadlines implements Duty, TimeLimitWatcher {
  readonly #deps: LimitDeadlinesDeps;
  /** The running limits, except those whose end is proposed. */
  readonly #deadlines = new DeadlineQueue<Readonly<TimeLimit>>();
  readonly #schedule = new TimeRecordSchedule();
  readonly #whenLogged: (() => void)[] = [];
  #proposedTimeRecords = 0;
  #isCaughtUp = false;

  constructor(deps: LimitDeadlinesDeps) {
    this.#deps = deps;
  }

  caughtUp(): void {
    this.#deps.limitClock().watch(this);
    this.#isCaughtUp = true;
  }

  close(): void {
    this.#deps.limitClock().unwatch();
    for (const done of this.#whenLogged.splice(0)) done();
  }

  started(limit: Readonly<TimeLimit>): void {
    this.#schedule.add(limit);
    this.#enqueue(limit);
  }

  renamed(limit: Readonly<TimeLimit>): void {
    this.#enqueue(limit);
  }

  /** Its end may have been proposed, which has no effect now. */
  extended(limit: Readonly<TimeLimit>): void {
    this.started(limit);
  }

  ended(limit: Readonly<TimeLimit>): void {
    this.#schedule.delete(limit);
    this.#deadlines.delete(limit);
  }

  timeLogged(): void {
    this.#recordSettled();
  }

  sweep(now: number): void {
    const { table, limitClock } = this.#deps;
    // The holds of a restore get their full time when the cluster is unsealed.
    if (table().isSealed) return;
    this.#endDue(now);
    const mayLog = table().level >= timeLimitsLevel && this.#proposedTimeRecords === 0;
    if (mayLog && this.#schedule.isDue(limitClock(), now)) this.#log([Math.floor(now - limitClock().recordedAt)]);
  }

  /**
   * Logs the time up to now and ends what is due, because no other node goes on counting. Returns whether there is something to
   * wait for. `done` is then called within a turn.
   *
   * The first time record after a start counts nothing for that limit. So one reaches up to the latest start, and a second one has
   * the rest. That needs `isAllApplied`: a limit that starts ahead of them in the log would get time from before its start.
   */
  logBeforeStop(now: number, isAllApplied: boolean, done: () => void): boolean {
    const [table, clock] = [this.#deps.table(), this.#deps.limitClock()];
    const changedAt = clock.latestChangeAt();
    if (!this.#isCaughtUp || changedAt === undefined || table.isSealed || table.level < timeLimitsLevel) return false;
    const ms = Math.floor(now - clock.recordedAt);
    const firstMs = Math.max(1, Math.ceil(changedAt - clock.recordedAt));
    if (this.#proposedTimeRecords === 0) {
      if (ms < 1) return false;
      this.#log(isAllApplied && firstMs < ms ? [firstMs, ms - firstMs] : [ms]);
    }
    // After the time records, because the end of a hold can start a lock delay.
    this.#endDue(now);
    this.#whenLogged.push(done);
    return true;
  }

  #endDue(now: number): void {
    for (const limit of this.#deadlines.takeDue(now, endsPerSweepMax)) {
      this.#schedule.delete(limit);
      this.#deps.propose(endOf(limit), () => this.#enqueue(limit));
    }
  }

  #enqueue(limit: Readonly<TimeLimit>): void {
    const clock = this.#deps.limitClock();
    if (clock.isRunning(limit)) this.#deadlines.set(limit, clock.deadlineOf(limit));
  }

  /** Proposes a time record for each of these consecutive periods. */
  #log(periodsMs: readonly number[]): void {
    let fromMs = this.#deps.table().timeLimits.loggedMs;
    this.#proposedTimeRecords = periodsMs.length;
    for (const ms of periodsMs) {
      this.#deps.propose({ kind: 'time-passed', fromMs, ms }, () => this.#recordSettled());
      fromMs += ms;
    }
  }

  #recordSettled(): void {
    this.#proposedTimeRecords = Math.max(0, this.#proposedTimeRecords - 1);
    if (this.#proposedTimeRecords === 0) for (const done of this.#whenLogged.splice(0)) done();
  }
}
