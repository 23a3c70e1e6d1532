import { foregroundStopSignals, type StopSignal } from '../common/stop-signals.ts';
import type { TerminalCommand } from './job-processes.ts';

/** The time at which a lock counts as lost unless it is extended. `Countdown` decides which clock counts. */
export interface Deadline {
  /** Milliseconds of the watchdog's monotonic clock, which may stop while the host is suspended. */
  readonly monotonicMs: number;
  /** Milliseconds since boot, including the time for which the host was suspended. */
  readonly uptimeMs: number;
  /** Milliseconds since 1970. */
  readonly wallMs: number;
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
  /** Asks for the time of the watchdog. It may come before the first message. */
  | { readonly kind: 'clock' }
  /** The lock is lost. Another process may already hold it. */
  | { readonly kind: 'lost' }
  | { readonly kind: 'signal'; readonly signal: ForwardedSignal };

/**
 * Messages from the watchdog to its parent. After an upgrade in place, the parent can be of an earlier release, and takes any
 * report that it does not know for the last one.
 */
export type WatchdogReport =
  /** The answer to `clock`. */
  | { readonly kind: 'clock'; readonly monotonicMs: number }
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

export type ForwardedSignal = StopSignal;

/** Signals to `holdfast lock` that are passed on to its command. */
export const forwardedSignals: readonly ForwardedSignal[] = foregroundStopSignals();

/**
 * File descriptors of the watchdog. Each direction has its own pipe, so that the parent can read the last report even
 * after a write to an ended watchdog has failed.
 */
export const controlPipe = 3;
export const reportsPipe = 4;

/** Milliseconds of the monotonic clock. Only on Node.js is it the same for all processes of a host. */
export const monotonicNow = (): number => Number(process.hrtime.bigint()) / 1e6;

/** Encodes a message as one line. */
export const lineOf = (message: WatchdogCommand | WatchdogReport): string =>
  // JSON leaves these two as they are, but `readline` ends a line at them.
  `${JSON.stringify(message).replaceAll('\u2028', '\\u2028').replaceAll('\u2029', '\\u2029')}\n`;

/** Decodes a command. It is not validated, because both programs are from this package. */
export const commandIn = (line: string): WatchdogCommand => JSON.parse(line) as WatchdogCommand;

/** Decodes a report, without validation as well. */
export const reportIn = (line: string): WatchdogReport => JSON.parse(line) as WatchdogReport;
