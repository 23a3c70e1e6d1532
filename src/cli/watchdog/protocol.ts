import { uptime } from 'node:os';
import type { TerminalCommand } from './job-processes.ts';

/**
 * The time at which a lock counts as lost unless it is extended. It is given on two clocks that all processes of a host
 * share; the earlier one counts.
 */
export interface Deadline {
  /** Milliseconds of the monotonic clock, which stops while the host is suspended. */
  readonly monotonicMs: number;
  /** Milliseconds since boot, including the time for which the host was suspended. */
  readonly uptimeMs: number;
}

/** Messages from the parent to its watchdog. */
export type WatchdogCommand =
  /** The first message: start this command as the leader of a new process group. */
  | {
      readonly kind: 'run';
      readonly command: string;
      readonly args: readonly string[];
      readonly environment: NodeJS.ProcessEnv;
      readonly deadline: Deadline;
      /** Milliseconds before the deadline at which the group gets SIGTERM. It gets SIGKILL at the deadline. */
      readonly graceMs: number;
    }
  /**
   * The first message, as an alternative to `run`: watch the group `pid` and its jobs. Its leader is a child of the
   * parent, and waits for the report `started` before it runs the command.
   */
  | ({ readonly kind: 'guard'; readonly deadline: Deadline; readonly graceMs: number } & TerminalCommand)
  /** The leader of a group that the parent has started has ended. */
  | { readonly kind: 'exited'; readonly code: number | undefined; readonly signal: NodeJS.Signals | undefined }
  /** A heartbeat was acknowledged, so the lock is held for longer. */
  | { readonly kind: 'extend'; readonly deadline: Deadline }
  /** The lock is lost. Another process may already hold it. */
  | { readonly kind: 'lost' }
  | { readonly kind: 'signal'; readonly signal: ForwardedSignal };

/** Messages from the watchdog to its parent. */
export type WatchdogReport =
  | { readonly kind: 'started'; readonly pid: number }
  /** The command could not be started. `code` is the system's error code, such as ENOENT. This is the last report. */
  | { readonly kind: 'failed'; readonly code: string; readonly text: string }
  /** All processes of the group have ended. This is the last report. */
  | {
      readonly kind: 'exited';
      readonly code: number | undefined;
      readonly signal: NodeJS.Signals | undefined;
      readonly cause: EndCause;
    };

/** Why a command ended: by itself, or because the watchdog ended it. */
export type EndCause = 'itself' | 'deadline' | 'lost' | 'orphaned';

export type ForwardedSignal = (typeof forwardedSignals)[number];

/** Signals to `holdfast lock` that are passed on to its command. */
export const forwardedSignals = ['SIGINT', 'SIGTERM', 'SIGHUP'] as const;

/**
 * File descriptors of the watchdog. Each direction has its own pipe, so that the parent can read the last report even
 * after a write to an ended watchdog has failed.
 */
export const controlPipe = 3;
export const reportsPipe = 4;

/** The uptime has a resolution of 10 ms. This margin prevents that rounding from shortening a deadline. */
const uptimeSlackMs = 50;

/**
 * Returns the deadline of a lock that is held for `remainingMs()` from now. The clocks are read first, so that a pause
 * between the readings makes the deadline too early and never too late.
 */
export function deadlineIn(remainingMs: () => number): Deadline {
  const monotonicMs = monotonicNow();
  const uptimeMs = uptimeNow();
  const leftMs = remainingMs();
  return { monotonicMs: monotonicMs + leftMs, uptimeMs: uptimeMs + leftMs + uptimeSlackMs };
}

/** Milliseconds until the deadline; 0 or less if it has passed. */
export const msUntil = (deadline: Deadline): number =>
  Math.min(deadline.monotonicMs - monotonicNow(), deadline.uptimeMs - uptimeNow());

/** Milliseconds of the monotonic clock, which is the same for all processes of a host. */
export const monotonicNow = (): number => Number(process.hrtime.bigint()) / 1e6;

const uptimeNow = (): number => uptime() * 1_000;

/** Encodes a message as one line. */
export const lineOf = (message: WatchdogCommand | WatchdogReport): string => `${JSON.stringify(message)}\n`;

/** Decodes a command. It is not validated, because both programs are from the same version of this package. */
export const commandIn = (line: string): WatchdogCommand => JSON.parse(line) as WatchdogCommand;

/** Decodes a report, without validation as well. */
export const reportIn = (line: string): WatchdogReport => JSON.parse(line) as WatchdogReport;
