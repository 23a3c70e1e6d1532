import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { expect, it } from 'vitest';
import { RandomStream } from '../../../src/testing/index.ts';
import { type JobEvent, violationsOfJobs } from '../../sim/fleet/job-oracle.ts';
import { freeAddresses } from '../../support/ports.ts';
import { ProcessGroup } from '../../support/process-group.ts';
import { Subprocess } from '../../support/subprocess.ts';
import { monotonicNow, until } from '../../support/waiting.ts';

const program = fileURLToPath(new URL('../child/fleet-jobs.mjs', import.meta.url));

/** See test/README.md. */
const rounds = Number(process.env['HOLDFAST_TEST_ROUNDS'] ?? 1);
const names = ['a', 'b', 'c', 'd'];
const timeoutMs = 120_000;

type Fault = 'kill' | 'pause' | 'empty disk' | 'kill all';

/** Real processes that run the same scheduled jobs. */
class Fleet implements AsyncDisposable {
  readonly #processes = new ProcessGroup();
  readonly #journal = this.#processes.pathOf('journal');
  readonly #roles = new Map<Subprocess, unknown>();
  /** Undefined if the processes share a node. */
  readonly #founders: Readonly<Record<string, string>> | undefined;

  constructor(founders: Readonly<Record<string, string>> | undefined) {
    this.#founders = founders;
    writeFileSync(this.#journal, '');
    for (const name of names) this.#start(name);
  }

  get events(): readonly (JobEvent & { readonly pid: number })[] {
    const lines = readFileSync(this.#journal, 'utf8').split('\n').slice(0, -1);
    return lines.map((line) => JSON.parse(line));
  }

  /** The processes whose nodes vote. */
  get voters(): readonly string[] {
    return names.filter((name) => ['host', 'voter'].includes(String(this.#roles.get(this.#processes.get(name)))));
  }

  /** Waits until all voters run, and each process has completed a call for a new slot. */
  async recover(): Promise<void> {
    await until('all voters', () => this.voters.length === (this.#founders === undefined ? 1 : 3), timeoutMs);
    const from = Date.now();
    const served = (): number =>
      new Set(this.events.flatMap(({ kind, slot, pid }) => (kind === 'returned' && slot > from ? [pid] : []))).size;
    await until('jobs in all processes', () => served() === names.length, timeoutMs);
  }

  async inject(fault: Fault, victim: string): Promise<void> {
    await until('a job at work', () => this.events.at(-1)?.kind === 'began', timeoutMs);
    if (fault === 'pause') {
      const from = monotonicNow();
      this.#processes.get(victim).signal('SIGSTOP');
      await until('more than a session TTL', () => monotonicNow() - from > 3_000);
      return this.#processes.get(victim).signal('SIGCONT');
    }
    const victims = fault === 'kill all' ? names : [victim];
    await Promise.all(victims.map((name) => this.#processes.get(name).kill()));
    if (fault === 'empty disk') rmSync(this.#processes.pathOf(victim), { recursive: true });
    for (const name of victims) this.#start(name);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#processes[Symbol.asyncDispose]();
  }

  #start(nodeId: string): void {
    const founders = this.#founders;
    const dataDir = this.#processes.pathOf(founders === undefined ? 'shared' : nodeId);
    const own = founders
      ? { join: 'auto', nodeId, founders, listen: founders[nodeId] ?? '127.0.0.1:0' }
      : { shared: true };
    const args = [program, this.#journal, JSON.stringify({ ...own, dataDir })];
    const subprocess = this.#processes.add(
      nodeId,
      new Subprocess(args, { stdio: ['ignore', 'inherit', 'inherit', 'ipc'] }),
    );
    subprocess.child.on('message', (role) => this.#roles.set(subprocess, role));
  }
}

it.each<[string, boolean, readonly Fault[]]>([
  ['share a node', false, ['kill', 'pause', 'kill all']],
  ['join by themselves', true, ['kill', 'pause', 'empty disk', 'kill all']],
])(
  'jobs of processes that %s violate no invariant, and resume after each fault',
  async (title, joins, faults) => {
    const stream = new RandomStream(rounds, title);
    const founders = await freeAddresses(names.slice(0, 3));
    await using fleet = new Fleet(joins ? founders : undefined);
    await fleet.recover();
    const drawn = Array.from({ length: (rounds - 1) * faults.length }, () => stream.pick(faults));

    for (const fault of [...faults, ...drawn]) {
      await fleet.inject(fault, stream.pick(fleet.voters));
      await fleet.recover();
    }

    expect(violationsOfJobs(fleet.events)).toEqual([]);
  },
  rounds * 300_000,
);
