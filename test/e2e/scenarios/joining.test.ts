import { type ChildProcess, execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { setTimeout as pause } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { expect, it } from 'vitest';
import { freePorts } from '../../../src/cli/demo/free-ports.ts';
import { until } from '../waiting.ts';

const program = fileURLToPath(new URL('../programs/joining.mjs', import.meta.url));

/** See test/README.md. */
const size = Number(process.env['HOLDFAST_TEST_PROCESSES'] ?? 6);
const isSizeGiven = process.env['HOLDFAST_TEST_PROCESSES'] !== undefined;
/** With five, any two voters can be replaced. */
const founderCount = isSizeGiven ? 5 : 3;
const sessionTtl = 2_000;

interface Grant {
  readonly at: number;
  readonly token: number;
  readonly clusterId: string;
}

/** Real processes with the same options but for their names and directories. */
class Fleet implements AsyncDisposable {
  readonly folder: string;
  readonly #founders: Readonly<Record<string, string>>;
  readonly #children = new Map<string, ChildProcess>();
  readonly roles: Map<string, string> = new Map();
  readonly grants: Grant[] = [];
  /** The last log lines of each process, for the message of a failure. */
  readonly #logs = new Map<string, readonly string[]>();
  readonly names = Array.from({ length: size }, (_, at) => `p${at}`);

  private constructor(folder: string, ports: readonly number[]) {
    this.folder = folder;
    this.#founders = Object.fromEntries(ports.map((port, at) => [`p${at}`, `127.0.0.1:${port}`]));
  }

  static async start(): Promise<Fleet> {
    const fleet = new Fleet(await mkdtemp(join(tmpdir(), 'holdfast-fleet-')), await freePorts(founderCount));
    for (const name of fleet.names) fleet.launch(name);
    return fleet;
  }

  launch(name: string): void {
    const options = {
      ...{ nodeId: name, founders: this.#founders, sessionTtl, dataDir: join(this.folder, name) },
      listen: this.#founders[name] ?? '127.0.0.1:0',
    };
    // About twenty requests a second from all together, so that a large fleet does not use up the processors.
    const args = [program, JSON.stringify(options), String(size * 100)];
    const child = spawn(process.execPath, args, { stdio: ['ignore', 'pipe', 'inherit'] });
    this.#children.set(name, child);
    createInterface({ input: child.stdout }).on('line', (text) => this.#heard(name, JSON.parse(text)));
  }

  /** Ends a process at once. */
  async kill(name: string): Promise<void> {
    const child = this.#children.get(name);
    this.#children.delete(name);
    this.roles.delete(name);
    if (child === undefined || child.exitCode !== null) return;
    const gone = once(child, 'exit');
    child.kill('SIGKILL');
    await gone;
  }

  with(role: string): readonly string[] {
    return this.names.filter((name) => this.roles.get(name) === role);
  }

  /** Waits until so many processes are voters, and returns how long that took, in milliseconds. */
  async untilVoters(count: number): Promise<number> {
    const from = Date.now();
    while (this.with('voter').length < count) {
      if (Date.now() - from > 600_000) throw new Error(`too few voters: ${this.#report}`);
      await pause(100);
    }
    return Date.now() - from;
  }

  /** Restarts all processes, one second apart, and returns the grants from the last one before. */
  async restartAll(emptiesDisks: boolean): Promise<readonly Grant[]> {
    await this.untilGranted();
    // The time without a grant may begin with the first restart.
    this.grants.splice(0, this.grants.length - 1);
    for (const name of this.names) {
      await this.kill(name);
      if (emptiesDisks) await rm(join(this.folder, name), { recursive: true, force: true });
      this.launch(name);
      await pause(1_000);
    }
    if (emptiesDisks) await this.#startAnewIfMajorityIsLost();
    await this.untilVoters(Math.min(5, size));
    await this.untilGranted();
    return [...this.grants];
  }

  /**
   * On a slow machine, disks are lost faster than they are replaced. If a founder has joined the old cluster again by then,
   * no new one is founded, and its log tells the operator to empty all data directories.
   */
  async #startAnewIfMajorityIsLost(): Promise<void> {
    const granted = this.grants.length;
    const isToldTo = () =>
      [...this.#logs.values()].flat().some((line) => line.includes('start all others with empty data directories'));
    await until('grants, or the advice to start anew', () => this.grants.length >= granted + 10 || isToldTo(), 300_000);
    if (!isToldTo()) return;
    for (const name of this.names) await this.kill(name);
    for (const name of this.names) {
      await rm(join(this.folder, name), { recursive: true, force: true });
      this.launch(name);
    }
  }

  get #report(): string {
    const lines = this.names.flatMap((name) => [`${name} ${this.roles.get(name)}`, ...(this.#logs.get(name) ?? [])]);
    return `\n${lines.join('\n')}`;
  }

  /** Waits for ten more grants, so that the time before them counts. */
  async untilGranted(): Promise<void> {
    const wanted = this.grants.length + 10;
    const from = Date.now();
    while (this.grants.length < wanted) {
      if (Date.now() - from > 300_000) throw new Error(`nobody gets the lock: ${this.#report}`);
      await pause(100);
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(this.names.map((name) => this.kill(name)));
    await rm(this.folder, { recursive: true, force: true });
  }

  #heard(name: string, line: Readonly<Record<string, unknown>>): void {
    if (typeof line['role'] === 'string') this.roles.set(name, line['role']);
    const { at, token, clusterId, log } = line;
    if (typeof log === 'string') this.#logs.set(name, [...(this.#logs.get(name) ?? []).slice(-14), `  ${at} ${log}`]);
    if (typeof at === 'number' && typeof token === 'number')
      this.grants.push({ at, token, clusterId: String(clusterId) });
  }
}

/** The clusters in the order of their grants, and the longest time between two grants. */
function judged(grants: readonly Grant[]): { readonly clusters: readonly string[]; readonly longestGapMs: number } {
  const sorted = grants.toSorted((one, other) => one.at - other.at || one.token - other.token);
  const clusters = sorted.map(({ clusterId }) => clusterId).filter((id, at, all) => id !== all[at - 1]);
  const times = grants.map(({ at }) => at).sort((one, other) => one - other);
  return { clusters, longestGapMs: Math.max(...times.map((at, index) => at - (times[index - 1] ?? at))) };
}

it('processes with the same options become voters, standbys and clients of one cluster, also with new disks', async () => {
  await using fleet = await Fleet.start();
  const voters = Math.min(5, size);
  const formedMs = await fleet.untilVoters(voters);
  if (isSizeGiven) {
    await until('the standbys', () => fleet.with('standby').length >= Math.min(2, size - 5), 600_000);
    await until('all processes', () => fleet.roles.size === size, 600_000);
    // A process too many would have asked for a place by then.
    await pause(10_000);
    const roles = ['voter', 'standby', 'client'].map((role) => `${fleet.with(role).length} ${role}s`);
    console.log(`${size} processes: ${roles.join(', ')}; five voters after ${formedMs} ms`);
    for (const name of fleet.with('voter').slice(0, 2)) await fleet.kill(name);
    console.log(`two voters killed: five again after ${await fleet.untilVoters(5)} ms`);
  }

  const kept = isSizeGiven ? await fleet.restartAll(false) : [];
  const emptied = await fleet.restartAll(true);

  for (const grants of [kept, emptied]) {
    const { clusters, longestGapMs } = judged(grants);
    const times = grants.toSorted((one, other) => one.token - other.token).map(({ at }) => at);
    // Each cluster occurs once: none grants beside another one, and tokens rise from one to the next.
    expect(new Set(clusters).size).toBe(clusters.length);
    expect(times).toEqual(times.toSorted((one, other) => one - other));
    const disks = grants === kept ? 'their' : 'empty';
    if (isSizeGiven)
      console.log(`restarted with ${disks} disks: ${clusters.length} clusters, ${longestGapMs} ms without a grant`);
  }
  expect(emptied.length).toBeGreaterThan(0);
}, 1_800_000);

it('the example examples/joining.mjs works as described and exits by itself', async () => {
  const root = fileURLToPath(new URL('../../..', import.meta.url));
  const { stdout, stderr } = await promisify(execFile)(process.execPath, ['examples/joining.mjs'], { cwd: root });

  expect(stdout).toContain('the last one has the lock: true');
  expect(stderr).toBe('');
});
