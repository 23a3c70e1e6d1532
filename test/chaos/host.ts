import { rmSync } from 'node:fs';
import type { ProcessCluster } from '../support/process-cluster.ts';
import { HostProcess, type LaunchOptions } from './host-process.ts';
import type { Answer, Question } from './messages.ts';
import type { DiskImage } from './power/disk-image.ts';
import type { Problems } from './problems.ts';
import type { FaultControl } from './shim.ts';

/** The options that stay the same when the process is restarted. */
export interface HostParts extends LaunchOptions {
  readonly cluster: ProcessCluster;
  readonly name: string;
  readonly isNode: boolean;
  /** The number of its workers. */
  readonly seats: number;
  /** Undefined if the shim could not be compiled. */
  readonly orders: FaultControl | undefined;
  /** Only a node has one, and only in a run with power losses. */
  readonly disk: DiskImage | undefined;
}

/** A node or client process that can be killed and restarted under the same name. */
export class Host {
  readonly name: string;
  readonly isNode: boolean;
  readonly seats: number;
  readonly orders: FaultControl | undefined;
  readonly disk: DiskImage | undefined;
  /** True while its disk fails, because its node has to stop then. */
  mayFail = false;
  readonly #launch: HostParts;
  readonly #problems: Problems;
  #process: HostProcess | undefined;
  #isReady = false;
  #hasFailed = false;
  #waiting: (() => void)[] = [];

  constructor(parts: HostParts, problems: Problems) {
    this.name = parts.name;
    this.isNode = parts.isNode;
    this.seats = parts.seats;
    this.orders = parts.orders;
    this.disk = parts.disk;
    this.#launch = parts;
    this.#problems = problems;
  }

  /** The running process once it is ready, or undefined. */
  get process(): HostProcess | undefined {
    return this.#isReady && !this.#hasFailed ? this.#process : undefined;
  }

  get hasThread(): boolean {
    return this.#launch.settings.threadOptions.thread;
  }

  /** The node has stopped by itself, but its process still runs. */
  get hasFailed(): boolean {
    return this.#hasFailed;
  }

  /** `library`: the URL of another build, for this process only. */
  start(library: string = this.#launch.settings.library): void {
    this.#hasFailed = false;
    this.mayFail = false;
    const launch = { ...this.#launch, settings: { ...this.#launch.settings, library } };
    const process = new HostProcess(launch, (report) => {
      if (this.#process !== process) return;
      switch (report.kind) {
        case 'ready':
          return this.#ready();
        case 'failed':
          return this.#failed(report.text, report.isQuarantined);
        case 'early-loss': {
          const { name, token, leftMs } = report;
          const text = `${this.name} lost ${name} (token ${token}) ${Math.round(leftMs)} ms before its own deadline`;
          return this.#problems.add('a session ended too early', text);
        }
        case 'answer':
          return;
        default:
          report satisfies never;
      }
    });
    this.#process = this.#launch.cluster.add(this.name, process);
    void process.end().then((ending) => {
      // An expected exit has already cleared this field.
      if (this.#process !== process) return;
      this.#isReady = false;
      this.#problems.add(
        'a process ended by itself',
        `${this.name}: ${typeof ending === 'string' ? 'signal' : 'exit code'} ${ending}`,
      );
    });
  }

  /** Resolves when a process of this host is ready. */
  async joined(): Promise<void> {
    if (this.process !== undefined) return;
    await new Promise<void>((resolve) => this.#waiting.push(resolve));
  }

  /** Returns undefined if there is no process or it ended before its answer. */
  async ask(question: Question): Promise<Answer | undefined> {
    return await this.process?.ask(question);
  }

  /** Kills the process with SIGKILL. Returns whether there was one. */
  async kill(): Promise<boolean> {
    const process = this.expectEnd();
    await process?.kill();
    return process !== undefined;
  }

  /** Deletes the data of this node, which must not run. Its debug trace ends with them. */
  wipe(): void {
    const { role } = this.#launch.settings;
    if (role.kind !== 'node') return;
    rmSync(role.dataDir, { recursive: true, force: true });
    rmSync(role.journal, { force: true });
  }

  /** Returns whether the process is stopped. */
  async freeze(): Promise<boolean> {
    return (await this.#process?.freeze()) ?? false;
  }

  thaw(): void {
    this.#process?.signal('SIGCONT');
  }

  /** Closes the process. Returns whether it exited with code 0. */
  async stop(timeoutMs: number): Promise<boolean> {
    const process = this.expectEnd();
    await process?.stop(timeoutMs);
    return process === undefined || process.ending === 0;
  }

  /** From now on, the end of its process is no problem. Returns that process. */
  expectEnd(): HostProcess | undefined {
    const process = this.#process;
    this.#process = undefined;
    this.#isReady = false;
    return process;
  }

  #ready(): void {
    this.#isReady = true;
    const waiting = this.#waiting;
    this.#waiting = [];
    for (const resolve of waiting) resolve();
  }

  #failed(text: string, isQuarantined: boolean): void {
    this.#hasFailed = true;
    if (this.mayFail) return;
    this.#problems.add(isQuarantined ? 'a node was quarantined' : 'a node stopped by itself', `${this.name}: ${text}`);
  }
}
