import { closeSync, openSync, readFileSync } from 'node:fs';
import { setTimeout as pause } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { Subprocess } from '../support/subprocess.ts';
import type { Answer, HostSettings, Order, Question, Report } from './messages.ts';

/** The options to start a process. */
export interface LaunchOptions {
  readonly settings: HostSettings;
  /**
   * The command line before `node`. The command must replace itself by the program, so that the process id is the same.
   */
  readonly commandPrefix: readonly string[];
  readonly environment: Readonly<Record<string, string>>;
  /** The file for all output of the process. */
  readonly outputPath: string;
}

/** A process of the run, from its start to its end. */
export class HostProcess {
  readonly #subprocess: Subprocess;
  readonly #asked: Map<number, (answer: Answer | undefined) => void> = new Map();
  readonly #exited: Promise<void>;
  #asks = 0;

  /** `hear` receives all messages that are not answers. */
  constructor({ settings, commandPrefix, environment, outputPath }: LaunchOptions, hear: (report: Report) => void) {
    const output = openSync(outputPath, 'a');
    const main = fileURLToPath(new URL('./child/main.js', import.meta.url));
    const [program = process.execPath, ...args] = [...commandPrefix, process.execPath, main, JSON.stringify(settings)];
    this.#subprocess = new Subprocess(args, {
      program,
      stdio: ['ignore', output, output, 'ipc'],
      env: { ...process.env, ...environment },
    });
    closeSync(output);
    this.#subprocess.child.on('message', (report: Report) => {
      if (report.kind === 'answer') this.#answered(report.id, report.answer);
      else hear(report);
    });
    this.#exited = this.#subprocess.end().then(() => this.#ended());
  }

  /** Resolves when the process has ended. */
  get exited(): Promise<void> {
    return this.#exited;
  }

  /** Describes how the process ended. */
  get ending(): string {
    const { ending } = this.#subprocess;
    return typeof ending === 'string' ? `signal ${ending}` : `exit code ${ending}`;
  }

  get endedWell(): boolean {
    return this.#subprocess.ending === 0;
  }

  /** The number of the next request. It also identifies a hold that the request acquires. */
  get nextId(): number {
    return this.#asks + 1;
  }

  /** Returns undefined if the process ended before its answer. */
  ask(question: Question): Promise<Answer | undefined> {
    this.#asks += 1;
    const id = this.#asks;
    if (!this.isRunning) return Promise.resolve(undefined);
    return new Promise((resolve) => {
      this.#asked.set(id, resolve);
      this.#send({ kind: 'ask', id, question });
    });
  }

  async kill(): Promise<void> {
    this.#subprocess.signal('SIGKILL');
    await this.#exited;
  }

  /** Stops the process with SIGSTOP. Returns true when the system reports it as stopped. */
  async freeze(): Promise<boolean> {
    this.#subprocess.signal('SIGSTOP');
    for (let polls = 0; polls < 50 && this.isRunning; polls += 1) {
      if (stateOf(this.#subprocess.pid) === 'T') return true;
      await pause(10);
    }
    return false;
  }

  thaw(): void {
    this.#subprocess.signal('SIGCONT');
  }

  /** Asks the process to close, and kills it after `timeoutMs`. */
  async stop(timeoutMs: number): Promise<void> {
    this.#send({ kind: 'stop' });
    const timer = setTimeout(() => this.#subprocess.signal('SIGKILL'), timeoutMs);
    await this.#exited;
    clearTimeout(timer);
  }

  get isRunning(): boolean {
    return this.#subprocess.isRunning;
  }

  #send(order: Order): void {
    this.#subprocess.send(order);
  }

  #answered(id: number, answer: Answer): void {
    this.#asked.get(id)?.(answer);
    this.#asked.delete(id);
  }

  #ended(): void {
    for (const resolve of this.#asked.values()) resolve(undefined);
    this.#asked.clear();
  }
}

/** The state of a process in `/proc`, for example `T` for stopped. */
function stateOf(pid: number): string | undefined {
  try {
    const stat = readFileSync(`/proc/${pid}/stat`, 'utf8');
    return stat.slice(stat.lastIndexOf(')') + 2).charAt(0);
  } catch {
    return undefined;
  }
}
