import { type Command, timeLimitsLevel } from '../../commands/index.ts';
import type { TimeLimit, TimeLimitWatcher } from '../../table/index.ts';
import type { Duty, DutyDeps } from '../duty.ts';
import { CheckpointSchedule } from '../time-limits/checkpoint-schedule.ts';
import { DeadlineQueue } from '../time-limits/deadline-queue.ts';
import type { LimitClock } from '../time-limits/limit-clock.ts';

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
 * checkpoints while they run.
 */
export class LimitDeadlines implements Duty, TimeLimitWatcher {
  readonly #deps: LimitDeadlinesDeps;
  /** The running limits, except those whose end is proposed. */
  readonly #deadlines = new DeadlineQueue<Readonly<TimeLimit>>();
  readonly #schedule = new CheckpointSchedule();
  #isCheckpointProposed = false;

  constructor(deps: LimitDeadlinesDeps) {
    this.#deps = deps;
  }

  caughtUp(): void {
    this.#deps.limitClock().watch(this);
  }

  close(): void {
    this.#deps.limitClock().unwatch();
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
    this.#isCheckpointProposed = false;
  }

  sweep(now: number): void {
    const { table, propose } = this.#deps;
    // The holds of a restore get their full time when the cluster is unsealed.
    if (table().isSealed) return;
    for (const limit of this.#deadlines.takeDue(now, endsPerSweepMax)) {
      this.#schedule.delete(limit);
      propose(endOf(limit), () => this.#enqueue(limit));
    }
    if (table().level >= timeLimitsLevel && !this.#isCheckpointProposed) this.#logTimeIfDue(now);
  }

  #enqueue(limit: Readonly<TimeLimit>): void {
    const clock = this.#deps.limitClock();
    if (clock.isRunning(limit)) this.#deadlines.set(limit, clock.deadlineOf(limit));
  }

  #logTimeIfDue(now: number): void {
    const clock = this.#deps.limitClock();
    if (!this.#schedule.isDue(clock, now)) return;
    const fromMs = this.#deps.table().timeLimits.loggedMs;
    this.#isCheckpointProposed = true;
    this.#deps.propose({ kind: 'time-passed', fromMs, ms: Math.floor(now - clock.checkpointAt) }, () => {
      this.#isCheckpointProposed = false;
    });
  }
}
