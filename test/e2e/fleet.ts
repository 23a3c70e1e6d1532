import { rm } from 'node:fs/promises';
import { fileURLToPath } from 'node:url';
import { freePorts } from '../support/ports.ts';
import { ProcessGroup } from '../support/process-group.ts';
import { Subprocess } from '../support/subprocess.ts';
import { until } from '../support/waiting.ts';
import { FleetRecord } from './fleet-record.ts';

const program = fileURLToPath(new URL('./programs/joining.mjs', import.meta.url));

/** What the callers of one process do. The processes compete for the same locks. */
export interface Work {
  readonly callers: number;
  readonly locks: number;
  readonly holdMs: number;
  /** A caller rests for a random time up to this after each release. */
  readonly restMsMax: number;
  /** The pause between two requests for a free lock, which measure outages. */
  readonly probeRestMs: number;
}

export interface FleetOptions {
  /** The number of processes, which are called p0, p1 and so on. The first ones are the founders. */
  readonly size: number;
  readonly founders: number;
  readonly work: Work;
  readonly sessionTtl?: number;
  /** The limit of each wait, in milliseconds. */
  readonly timeoutMs: number;
}

/** The body of `/readyz`. */
interface Readiness {
  readonly role: string;
  readonly checks: readonly { readonly ok: boolean; readonly text?: string }[];
}

/** Real processes with `join: 'auto'`, which have the same options but for their names, ports and directories. */
export class Fleet implements AsyncDisposable {
  readonly names: readonly string[];
  readonly record: FleetRecord = new FleetRecord();
  readonly #options: FleetOptions;
  readonly #processes = new ProcessGroup();
  readonly #founders: Readonly<Record<string, string>>;
  readonly #health: Readonly<Record<string, string>>;
  /** The processes whose output is not complete yet. */
  readonly #running = new Set<string>();

  private constructor(options: FleetOptions, ports: readonly number[]) {
    const addresses = (some: readonly number[]): Record<string, string> =>
      Object.fromEntries(some.map((port, at) => [`p${at}`, `127.0.0.1:${port}`]));
    this.#options = options;
    this.#founders = addresses(ports.slice(0, options.founders));
    this.#health = addresses(ports.slice(options.founders));
    this.names = Object.keys(this.#health);
  }

  /** Starts all processes, and does not wait for them. */
  static async start(options: FleetOptions): Promise<Fleet> {
    const fleet = new Fleet(options, await freePorts(options.founders + options.size));
    for (const name of fleet.names) fleet.launch(name);
    return fleet;
  }

  launch(name: string): void {
    const options = {
      nodeId: name,
      founders: this.#founders,
      listen: this.#founders[name] ?? '127.0.0.1:0',
      healthListen: this.#health[name],
      dataDir: this.#processes.pathOf(name),
      sessionTtl: this.#options.sessionTtl,
    };
    this.#spawn(name, options, this.#options.work);
  }

  /** Starts a process that is no part of the fleet, and knows only the addresses of the founders. */
  launchClient(name: string, work: Work): void {
    this.#spawn(name, { endpoints: Object.values(this.#founders) }, work);
  }

  /** Sends the signal, and waits for the end of the process. After SIGTERM, its exit code must be 0. */
  async end(name: string, signal: 'SIGTERM' | 'SIGKILL'): Promise<void> {
    if (!this.#running.has(name)) throw new Error(`${name} does not run`);
    const subprocess = this.#processes.get(name);
    this.record.ending(name);
    this.record.note(name, `gets ${signal}`);
    subprocess.signal(signal);
    await this.until(`the end of ${name}`, () => !this.#running.has(name));
    if (signal === 'SIGTERM' && subprocess.ending !== 0) {
      throw new Error(`${name} ended with ${subprocess.ending}${this.record.log}`);
    }
  }

  async emptyDisk(name: string): Promise<void> {
    await rm(this.#processes.pathOf(name), { recursive: true, force: true });
  }

  /** Waits until `/readyz` answers 200, and for nothing else. */
  async untilReady(name: string): Promise<void> {
    let last = '';
    const isReady = async (): Promise<boolean> => {
      const response = await fetch(`http://${this.#health[name]}/readyz`);
      const { role, checks }: Readiness = JSON.parse(await response.text());
      const reasons = checks.flatMap(({ ok, text }) => (ok ? [] : [text]));
      // The details after a colon change too often for a log.
      const answer = `/readyz: ${response.status} as ${role} ${reasons.join('; ').split(':')[0]}`;
      if (answer !== last) this.record.note(name, answer);
      last = answer;
      return response.status === 200;
    };
    // The port is closed until the process has started.
    await this.until(`/readyz of ${name}`, () => isReady().catch(() => false));
  }

  with(role: string): readonly string[] {
    return this.names.filter((name) => this.record.roles.get(name) === role);
  }

  /** Waits until this many running processes are voters, and returns how long that took, in milliseconds. */
  async untilVoters(count: number): Promise<number> {
    const from = performance.now();
    await this.until(`${count} voters`, () => this.with('voter').length >= count);
    return Math.round(performance.now() - from);
  }

  /** Waits for this many further grants. */
  async untilGranted(count: number): Promise<void> {
    const wanted = this.record.holds.length + count;
    await this.until(`${count} grants`, () => this.record.holds.length >= wanted);
  }

  /** A failure includes the logs of all processes. */
  async until(what: string, check: () => boolean | Promise<boolean>): Promise<void> {
    try {
      await until(what, check, this.#options.timeoutMs);
    } catch (error) {
      throw new Error(`${error instanceof Error ? error.message : error}${this.record.log}`);
    }
  }

  /** Kills all processes. The record is complete afterwards. */
  async killAll(): Promise<void> {
    await Promise.all([...this.#running].map((name) => this.end(name, 'SIGKILL')));
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.killAll();
    await this.#processes[Symbol.asyncDispose]();
  }

  #spawn(name: string, options: object, work: Work): void {
    const args = [program, JSON.stringify(options), JSON.stringify(work), name];
    const onLine = (text: string): void => this.record.add(name, JSON.parse(text));
    const subprocess = this.#processes.add(name, new Subprocess(args, { stdio: ['pipe', 'pipe', 'inherit'], onLine }));
    this.#running.add(name);
    this.record.started(name);
    this.record.note(name, 'starts');
    void subprocess.end().then((ending) => {
      this.#running.delete(name);
      if (subprocess.child.killed) this.record.note(name, 'has ended');
      else this.record.add(name, { kind: 'error', text: `ended by itself with ${ending}` });
    });
  }
}
