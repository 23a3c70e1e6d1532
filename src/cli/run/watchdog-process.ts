import { type ChildProcess, spawn } from 'node:child_process';
import { createInterface } from 'node:readline';
import { Readable, Writable } from 'node:stream';
import { packageFile } from '../../platform/index.ts';
import { watchdogEnvironment } from '../watchdog/environment.ts';
import {
  controlPipe,
  lineOf,
  reportIn,
  reportsPipe,
  type WatchdogCommand,
  type WatchdogReport,
} from '../watchdog/protocol.ts';

/** Time for reading the reports of a watchdog that has ended. */
const lastReportMs = 20;

/**
 * A watchdog, as its parent sees it. It runs in a session of its own, so that signals from the terminal and the end of this
 * process do not affect it. Until it is given a command, it ends as soon as this process does.
 */
export class WatchdogProcess {
  /** Resolves when the watchdog has answered for the first time, or has ended. */
  readonly ready: Promise<void>;
  /** Resolves after the last report. The exit of the process would not do: that report may still be in the pipe then. */
  readonly closed: Promise<void>;
  onReport: (report: WatchdogReport) => void = () => undefined;
  readonly #child: ChildProcess;
  readonly #control: Writable;
  readonly #reports: Readable;

  constructor() {
    this.#child = spawn(process.execPath, [packageFile('dist/src/cli/watchdog/main.js')], {
      detached: true,
      stdio: ['inherit', 'inherit', 'inherit', 'pipe', 'pipe'],
      env: watchdogEnvironment(process.env),
    });
    this.#control = controlPipeOf(this.#child);
    this.#reports = reportsOf(this.#child);
    const lines = createInterface({ input: this.#reports });
    // The first line answers the question below. The owner counts the answers to its own.
    lines.once('line', () => lines.on('line', (line) => this.onReport(reportIn(line))));
    this.closed = new Promise((resolve) => this.#reports.once('close', () => resolve()));
    this.ready = Promise.race([this.closed, new Promise<void>((resolve) => lines.once('line', () => resolve()))]);
    void this.closed.then(() => this.#control.destroy());
    this.send({ kind: 'clock' });
  }

  get hasEnded(): boolean {
    return this.#reports.destroyed;
  }

  send(message: WatchdogCommand): void {
    if (this.#control.writable) this.#control.write(lineOf(message));
  }

  /** Only for a watchdog that was given no command. It may still be starting, and would notice a closed pipe late. */
  kill(): Promise<void> {
    if (this.#child.pid !== undefined) this.#child.kill('SIGKILL');
    return this.closed;
  }
}

/** Keeps a watchdog ready for the next grant, so that no lock is held during the start of a Node.js process. */
export class SpareWatchdog {
  #spare: WatchdogProcess | undefined;

  /** Resolves when the watchdog is ready, or has ended. Never rejects. */
  start(): Promise<void> {
    this.#spare ??= new WatchdogProcess();
    return this.#spare.ready;
  }

  /** The caller owns the result. It is a new one if somebody has killed the spare during the wait for the lock. */
  take(): WatchdogProcess {
    const spare = this.#spare;
    this.#spare = undefined;
    return spare === undefined || spare.hasEnded ? new WatchdogProcess() : spare;
  }

  /** Ends a watchdog that was not taken. */
  async close(): Promise<void> {
    await this.#spare?.kill();
  }
}

function controlPipeOf(watchdog: ChildProcess): Writable {
  const control = watchdog.stdio[controlPipe];
  if (!(control instanceof Writable)) throw new Error('there is no pipe to the watchdog');
  // The watchdog has ended. The end of its reports is handled elsewhere.
  control.on('error', () => control.destroy());
  return control;
}

function reportsOf(watchdog: ChildProcess): Readable {
  const reports = watchdog.stdio[reportsPipe];
  if (!(reports instanceof Readable)) throw new Error('there is no pipe from the watchdog');
  reports.on('error', () => reports.destroy());
  watchdog.on('error', () => reports.destroy());
  // On Deno, the command inherits the pipe, and keeps it open after the watchdog was killed.
  watchdog.once('exit', (code) => {
    if (code !== 0) setTimeout(() => setImmediate(() => reports.destroy()), lastReportMs);
  });
  return reports;
}
