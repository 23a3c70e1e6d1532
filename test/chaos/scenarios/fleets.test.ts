import { type ChildProcess, fork } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { RandomStream } from '../../../src/testing/index.ts';
import { type JobEvent, violationsOfJobs } from '../../sim/fleet/job-oracle.ts';
import { freePorts } from '../../support/ports.ts';
import { monotonicNow, until } from '../../support/waiting.ts';

const program = new URL('../child/fleet-jobs.mjs', import.meta.url);

/** See test/README.md. */
const rounds = Number(process.env['HOLDFAST_TEST_ROUNDS'] ?? 1);
const names = ['a', 'b', 'c', 'd'];
const patienceMs = 120_000;

type Fault = 'kill' | 'pause' | 'empty disk' | 'kill all';

/** Real processes that run the same scheduled jobs. */
class Fleet implements AsyncDisposable {
  readonly #folder = mkdtempSync(join(tmpdir(), 'holdfast-fleets-'));
  readonly #journal = join(this.#folder, 'journal');
  readonly #children = new Map<string, ChildProcess>();
  readonly #roles = new Map<ChildProcess | undefined, unknown>();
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
    return names.filter((name) => ['host', 'voter'].includes(String(this.#roles.get(this.#children.get(name)))));
  }

  /** Waits until all voters run, and each process has completed a call for a new slot. */
  async recover(): Promise<void> {
    await until('all voters', () => this.voters.length === (this.#founders === undefined ? 1 : 3), patienceMs);
    const from = Date.now();
    const served = (): number =>
      new Set(this.events.flatMap(({ kind, slot, pid }) => (kind === 'returned' && slot > from ? [pid] : []))).size;
    await until('jobs in all processes', () => served() === names.length, patienceMs);
  }

  async inject(fault: Fault, victim: string): Promise<void> {
    await until('a job at work', () => this.events.at(-1)?.kind === 'began', patienceMs);
    if (fault === 'pause') {
      const from = monotonicNow();
      this.#children.get(victim)?.kill('SIGSTOP');
      await until('more than a session TTL', () => monotonicNow() - from > 3_000);
      return void this.#children.get(victim)?.kill('SIGCONT');
    }
    const victims = fault === 'kill all' ? names : [victim];
    await Promise.all(victims.map((name) => this.#kill(name)));
    if (fault === 'empty disk') rmSync(join(this.#folder, victim), { recursive: true });
    for (const name of victims) this.#start(name);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(names.map((name) => this.#kill(name)));
    rmSync(this.#folder, { recursive: true, force: true });
  }

  #start(nodeId: string): void {
    const founders = this.#founders;
    const dataDir = join(this.#folder, founders === undefined ? 'shared' : nodeId);
    const own = founders
      ? { join: 'auto', nodeId, founders, listen: founders[nodeId] ?? '127.0.0.1:0' }
      : { shared: true };
    const child = fork(program, [this.#journal, JSON.stringify({ ...own, dataDir })], { execArgv: [] });
    child.on('message', (role) => this.#roles.set(child, role));
    this.#children.set(nodeId, child);
  }

  async #kill(name: string): Promise<void> {
    const child = this.#children.get(name);
    if (child?.kill('SIGKILL') === true) await once(child, 'exit');
  }
}

it.each<[string, boolean, readonly Fault[]]>([
  ['share a node', false, ['kill', 'pause', 'kill all']],
  ['join by themselves', true, ['kill', 'pause', 'empty disk', 'kill all']],
])(
  'jobs of processes that %s violate no invariant, and resume after each fault',
  async (title, joins, faults) => {
    const stream = new RandomStream(rounds, title);
    const founders = Object.fromEntries((await freePorts(3)).map((port, at) => [names[at], `127.0.0.1:${port}`]));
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
