import { type Command, type TableEvent, timeLimitsLevel, withoutGuard } from '../../commands/index.ts';
import type { TimeLimit, TimeLimitWatcher } from '../../table/index.ts';
import type { Duty, DutyDeps } from '../duty.ts';
import { DeadlineQueue } from '../time-limits/deadline-queue.ts';
import type { LimitClock } from '../time-limits/limit-clock.ts';
import { TimeRecordSchedule } from '../time-limits/time-record-schedule.ts';

export interface LimitDeadlinesDeps extends Pick<DutyDeps, 'table' | 'propose' | 'wake'> {
  /** That of the present table. */
  readonly limitClock: () => LimitClock;
  /** See `NodeLimits`. */
  readonly timeLimitsPerStep: number;
  readonly timeLimitsPerRead: number;
}

/** The most limits that are ended in one sweep, so that many that are due at once do not block the event loop. */
const endsPerSweepMax = 4_096;

/** A time record changes the row of each limit that has started since the last one. So it is due when this many steps of them have. */
const unloggedStepsMax = 8;

const endOf = ({ endedBy: kind, name, token, extensions }: Readonly<TimeLimit>): Command =>
  kind === 'overdue' && extensions > 0 ? { kind, name, token, extensions } : { kind, name, token };

/**
 * Ends holds with `maxHold`, leases, lock delays and kept results when `LimitClock` says that their time has passed, and logs
 * time records while they run.
 *
 * The leases of a batch job can expire together, and nobody waits for most of them. What a sweep leaves of those ends in
 * small steps, each after the last was applied. A lease that a request names does not wait for its step.
 */
export class LimitDeadlines implements Duty, TimeLimitWatcher {
  readonly #deps: LimitDeadlinesDeps;
  /** The running limits are in one of these two queues, except those whose end is proposed. */
  readonly #unawaitedLeases = new DeadlineQueue<Readonly<TimeLimit>>();
  readonly #deadlines = new DeadlineQueue<Readonly<TimeLimit>>();
  /** The limits whose end is proposed. */
  readonly #ending = new Set<Readonly<TimeLimit>>();
  readonly #schedule = new TimeRecordSchedule();
  readonly #whenLogged: (() => void)[] = [];
  #proposedTimeRecords = 0;
  #isCaughtUp = false;
  /** The running limits that a new leader has yet to read. Until it has, only reading adds to the schedule, which keeps that in order. */
  #unread: Iterator<Readonly<TimeLimit>> | undefined;
  /** Waiters are usually far fewer than limits. Reading both at the same pace finds the leases that have waiters early. */
  #unreadWaiters: Iterator<string> | undefined;
  /** Whether the last step has left expired leases. */
  #isBehind = false;
  /** Each limit that starts makes the next step larger, so that the steps keep up with any rate of calls. */
  #startsSinceStep = 0;
  #endsSinceSweep = 0;

  constructor(deps: LimitDeadlinesDeps) {
    this.#deps = deps;
  }

  caughtUp(): void {
    this.#deps.limitClock().watch(this);
    this.#isCaughtUp = true;
    this.#unread = this.#deps.table().timeLimits.running[Symbol.iterator]();
    this.#unreadWaiters = this.#deps.table().views.awaitedNames();
    this.#read(this.#deps.timeLimitsPerRead);
  }

  close(): void {
    this.#deps.limitClock().unwatch();
    for (const done of this.#whenLogged.splice(0)) done();
  }

  started(limit: Readonly<TimeLimit>): void {
    if (this.#hasBacklog) this.#startsSinceStep += 1;
    this.#add(limit);
  }

  renamed(limit: Readonly<TimeLimit>): void {
    this.#enqueue(limit);
  }

  /** Its end may have been proposed, which has no effect now. */
  extended(limit: Readonly<TimeLimit>): void {
    this.#add(limit);
  }

  ended(limit: Readonly<TimeLimit>): void {
    this.#schedule.delete(limit);
    this.#dequeue(limit);
    if (this.#isBehind) this.#deps.wake();
  }

  timeLogged(): void {
    this.#recordSettled();
  }

  onEvent(event: TableEvent): void {
    if (event.kind !== 'answered' || event.answer.kind !== 'queued') return;
    const { views } = this.#deps.table();
    for (const { name } of views.waitsAt(event.session, event.sequence)) this.#enqueueLeaseAt(name);
  }

  /** Call it before these commands are proposed. It ends the expired leases that they name, ahead of them in the log. */
  beforeProposing(commands: readonly Command[]): void {
    if (!this.#hasBacklog || this.#deps.table().isSealed) return;
    const [{ views }, clock] = [this.#deps.table(), this.#deps.limitClock()];
    for (const name of commands.flatMap(namesIn)) {
      const lease = views.leaseAt(name);
      if (lease !== undefined && !this.#ending.has(lease) && clock.leftMsOf(lease) === 0) this.#end(lease);
    }
  }

  flush(now: number): void {
    if (!this.#hasBacklog) return;
    const starts = Math.min(endsPerSweepMax, this.#startsSinceStep);
    this.#startsSinceStep = 0;
    const wasReading = this.#unread !== undefined;
    this.#read(this.#deps.timeLimitsPerRead + starts);
    if (this.#deps.table().isSealed) return;
    if (wasReading && this.#ending.size < endsPerSweepMax) this.#endDue(now);
    this.#endLeases(now, this.#room + starts);
  }

  sweep(now: number): void {
    const { table, limitClock } = this.#deps;
    // The holds of a restore get their full time when the cluster is unsealed.
    if (table().isSealed) return;
    this.#endDue(now);
    // One step for each sweep, however long a commit takes. More could exceed what a busy node applies, and delay all calls.
    this.#endLeases(now, Math.max(this.#room, this.#deps.timeLimitsPerStep - this.#endsSinceSweep));
    this.#endsSinceSweep = 0;
    const mayLog = table().level >= timeLimitsLevel && this.#proposedTimeRecords === 0;
    const ms = Math.floor(now - limitClock().recordedAt);
    const areManyUnlogged = ms >= 1 && table().timeLimits.unlogged >= unloggedStepsMax * this.#deps.timeLimitsPerStep;
    if (mayLog && (areManyUnlogged || this.#schedule.isDue(limitClock(), now))) this.#log([ms]);
  }

  /**
   * Logs the time up to now and ends what is due, because no other node goes on counting. Returns whether there is something to
   * wait for. `done` is then called within a turn. A start that counts the time since the last run does the same.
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
    this.#read(Number.POSITIVE_INFINITY);
    // After the time records, because the end of a hold can start a lock delay.
    this.#endDue(now);
    this.#endLeases(now, endsPerSweepMax);
    this.#whenLogged.push(done);
    return true;
  }

  get #hasBacklog(): boolean {
    return this.#isBehind || this.#unread !== undefined;
  }

  get #room(): number {
    return Math.max(0, this.#deps.timeLimitsPerStep - this.#ending.size);
  }

  #read(count: number): void {
    for (let left = count; left > 0 && this.#unread !== undefined; left -= 1) {
      const next = this.#unread.next();
      if (next.done === true) this.#unread = undefined;
      else {
        this.#schedule.add(next.value);
        if (!this.#ending.has(next.value)) this.#enqueue(next.value);
      }
    }
    if (this.#unread === undefined) this.#unreadWaiters = undefined;
    else {
      this.#readWaiters(count);
      this.#deps.wake();
    }
  }

  #readWaiters(count: number): void {
    for (let left = count; left > 0 && this.#unreadWaiters !== undefined; left -= 1) {
      const next = this.#unreadWaiters.next();
      if (next.done === true) this.#unreadWaiters = undefined;
      else this.#enqueueLeaseAt(next.value);
    }
  }

  #enqueueLeaseAt(name: string): void {
    const lease = this.#deps.table().views.leaseAt(name);
    if (lease !== undefined && !this.#ending.has(lease)) this.#enqueue(lease);
  }

  #endDue(now: number): void {
    for (const limit of this.#deadlines.takeDue(now, endsPerSweepMax)) this.#end(limit);
  }

  #endLeases(now: number, countMax: number): void {
    const due = this.#unawaitedLeases.takeDue(now, countMax);
    this.#isBehind = this.#unawaitedLeases.hasDue(now);
    this.#endsSinceSweep += due.length;
    for (const limit of due) this.#end(limit);
  }

  #end(limit: Readonly<TimeLimit>): void {
    if (this.#unread === undefined) this.#schedule.delete(limit);
    this.#dequeue(limit);
    this.#ending.add(limit);
    this.#deps.propose(endOf(limit), () => this.#enqueue(limit));
  }

  #add(limit: Readonly<TimeLimit>): void {
    if (this.#unread === undefined) this.#schedule.add(limit);
    this.#enqueue(limit);
  }

  #enqueue(limit: Readonly<TimeLimit>): void {
    const clock = this.#deps.limitClock();
    if (!clock.isRunning(limit)) return;
    this.#dequeue(limit);
    const queue = this.#deps.table().views.isUnawaitedLease(limit) ? this.#unawaitedLeases : this.#deadlines;
    queue.set(limit, clock.deadlineOf(limit));
  }

  #dequeue(limit: Readonly<TimeLimit>): void {
    this.#ending.delete(limit);
    this.#unawaitedLeases.delete(limit);
    this.#deadlines.delete(limit);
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

function namesIn(whole: Command): readonly string[] {
  const command = withoutGuard(whole);
  const guards = whole.kind === 'guarded' ? [whole.guard.name] : [];
  if (command.kind === 'acquire-all') return [...guards, ...command.parts.map(({ name }) => name)];
  return 'name' in command ? [...guards, command.name] : guards;
}
