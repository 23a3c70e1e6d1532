import { randomUUID } from 'node:crypto';
import { setTimeout as pause } from 'node:timers/promises';
import { WatchdogClock } from '../watchdog/deadline.ts';
import { jobVariable } from '../watchdog/job-processes.ts';
import type { Deadline, ForwardedSignal, WatchdogCommand, WatchdogReport } from '../watchdog/protocol.ts';
import { ForeignGroup } from '../watchdog/supervised-group.ts';
import { hasProcessGroups } from '../watchdog/windows-tree.ts';
import type { TerminalUse } from './terminal.ts';
import { TerminalJob } from './terminal-job.ts';
import type { WatchdogProcess } from './watchdog-process.ts';

/** The state of the lock that a command runs under. A `LockHandle` has these members. */
export interface HeldLock {
  /** False while the lock is lost or in doubt. The deadline is not extended then. */
  readonly isHeld: boolean;
  /** Aborts when the lock is lost. */
  readonly signal: AbortSignal;
  /** Milliseconds for which the lock remains held if no further heartbeat is acknowledged. */
  remaining(): number;
}

export interface SupervisedRun {
  readonly command: string;
  readonly args: readonly string[];
  /** The complete environment of the command. */
  readonly environment: NodeJS.ProcessEnv;
  /** Milliseconds before the deadline at which the process group gets SIGTERM. It gets SIGKILL at the deadline. */
  readonly graceMs: number;
  /** Interval in milliseconds at which the deadline of the watchdog is extended. */
  readonly pollIntervalMs: number;
  /** How the command uses the terminal. Undefined: it runs in a session of its own, without a terminal. */
  readonly terminal?: TerminalUse | undefined;
}

export type SupervisedEnd =
  | Exclude<WatchdogReport, { kind: 'started' | 'clock' }>
  /** The watchdog ended unexpectedly, so the command was killed; on Windows without its descendants. */
  | { readonly kind: 'unguarded' };

/** The message for the end `unguarded`. */
export function unguardedText(): string {
  const text = 'the watchdog of the command ended first; the command was killed';
  return hasProcessGroups() ? text : `${text}, but processes that it started may still run`;
}

/** Time limit for the helper process to return the terminal. */
const terminalBackMs = 500;

type FirstMessage = (deadline: Deadline) => WatchdogCommand & { kind: 'run' | 'guard' };

const startCommandFor = (run: SupervisedRun, deadline: Deadline): WatchdogCommand & { kind: 'run' } => {
  const { command, args, environment, graceMs } = run;
  return { kind: 'run', command, args, environment, graceMs, deadline };
};

/** A command that runs under a lock. A watchdog process ends it before the lock can be granted to another process. */
export class SupervisedCommand {
  /** Resolves when the whole process group has ended. Never rejects. */
  readonly ended: Promise<SupervisedEnd>;
  readonly #lock: HeldLock;
  readonly #watchdog: WatchdogProcess;
  readonly #interval: NodeJS.Timeout;
  readonly #job: TerminalJob | undefined;
  readonly #jobId: string = randomUUID();
  /** Commands for the watchdog that wait until it has a process group to watch. */
  readonly #early: WatchdogCommand[] = [];
  readonly #clock = new WatchdogClock();
  #clockReports = 0;
  #firstMessage: FirstMessage | undefined;
  /** The last one that the watchdog was given. Undefined before the first message. */
  #deadline: Deadline | undefined;
  #pid: number | undefined;
  #end: SupervisedEnd | undefined;

  constructor(lock: HeldLock, run: SupervisedRun, watchdog: WatchdogProcess) {
    this.#lock = lock;
    this.#watchdog = watchdog;
    watchdog.onReport = (report) => this.#take(report);
    this.#send({ kind: 'clock' });
    this.#job = run.terminal === undefined ? undefined : this.#onTerminal(run, run.terminal);
    if (this.#job === undefined) this.#begin((deadline) => startCommandFor(run, deadline));
    this.#interval = setInterval(this.#extend, run.pollIntervalMs);
    lock.signal.addEventListener('abort', this.#lose, { once: true });
    if (lock.signal.aborted) this.#lose();
    this.ended = watchdog.closed.then(() => this.#concluded());
  }

  /** Passes a signal to the command. Ignored if the command has ended. */
  forward(signal: ForwardedSignal): void {
    this.#toWatchdog({ kind: 'signal', signal });
  }

  /**
   * Starts the command as a child of this process. The watchdog cannot start it, because it runs in another session,
   * and a process group cannot change its session.
   */
  #onTerminal(run: SupervisedRun, use: TerminalUse): TerminalJob {
    const job = this.#jobId;
    return new TerminalJob(
      use,
      { ...run, environment: { ...run.environment, [jobVariable]: job } },
      {
        waits: (pid) => this.#begin((deadline) => ({ kind: 'guard', pid, job, graceMs: run.graceMs, deadline })),
        exited: ({ code, signal }) => this.#toWatchdog({ kind: 'exited', code, signal }),
        failed: (code, text) => {
          this.#end = { kind: 'failed', code, text };
          this.#toWatchdog({ kind: 'exited', code: undefined, signal: undefined });
        },
        unavailable: () => this.#begin((deadline) => startCommandFor(run, deadline)),
      },
    );
  }

  #begin(message: FirstMessage): void {
    this.#firstMessage = message;
    this.#beginIfReady();
  }

  /** The first report of the clock may have waited while this process was paused or busy, so a second one is awaited. */
  #onClock(monotonicMs: number): void {
    this.#clock.observe(monotonicMs);
    this.#clockReports += 1;
    if (this.#clockReports === 1) this.#send({ kind: 'clock' });
    this.#beginIfReady();
  }

  /** While the lock is in doubt, the command waits. If it is lost, the watchdog gets a deadline that has passed. */
  #beginIfReady(): void {
    if (this.#deadline !== undefined || this.#firstMessage === undefined || this.#clockReports < 2) return;
    const isOver = this.#lock.signal.aborted || this.#lock.remaining() <= 0;
    this.#deadline = isOver ? this.#clock.deadlineIn(() => 0) : this.#certainDeadline();
    if (this.#deadline === undefined) return;
    for (const each of [this.#firstMessage(this.#deadline), ...this.#early]) this.#send(each);
  }

  /** The lock is checked last, so that a suspend just before the reading of the clocks is noticed. */
  #certainDeadline(): Deadline | undefined {
    const deadline = this.#clock.deadlineIn(() => this.#lock.remaining());
    return this.#lock.isHeld ? deadline : undefined;
  }

  #toWatchdog(message: WatchdogCommand): void {
    if (this.#deadline !== undefined) this.#send(message);
    else this.#early.push(message);
  }

  readonly #extend = (): void => {
    if (this.#deadline === undefined) return this.#beginIfReady();
    const deadline = this.#certainDeadline();
    if (deadline === undefined || deadline.monotonicMs <= this.#deadline.monotonicMs + 1) return;
    this.#deadline = deadline;
    this.#send({ kind: 'extend', deadline });
    this.#send({ kind: 'clock' });
  };

  readonly #lose = (): void => this.#toWatchdog({ kind: 'lost' });

  #send(message: WatchdogCommand): void {
    this.#watchdog.send(message);
  }

  #take(report: WatchdogReport): void {
    if (report.kind === 'clock') this.#onClock(report.monotonicMs);
    else if (report.kind === 'started') {
      this.#pid = report.pid;
      if (!this.#lock.signal.aborted) this.#job?.startCommand();
    } else if (this.#end === undefined || report.kind !== 'exited') this.#end = report;
  }

  async #concluded(): Promise<SupervisedEnd> {
    const end = this.#conclude();
    this.#job?.close();
    // Wait until the terminal is returned, so that later messages can be printed.
    if (this.#job !== undefined) await Promise.race([this.#job.over, pause(terminalBackMs)]);
    return end;
  }

  #conclude(): SupervisedEnd {
    clearInterval(this.#interval);
    this.#lock.signal.removeEventListener('abort', this.#lose);
    if (this.#end !== undefined) return this.#end;
    // Windows has killed the watchdog's own child with it. The descendants of that child run on, and cannot be found.
    if (this.#pid !== undefined && hasProcessGroups())
      new ForeignGroup({ pid: this.#pid, job: this.#jobId }).signal('SIGKILL');
    return { kind: 'unguarded' };
  }
}
