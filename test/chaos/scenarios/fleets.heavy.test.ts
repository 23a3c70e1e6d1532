import { readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect, it } from 'vitest';
import { RandomStream } from '../../../src/testing/index.ts';
import { type JobEvent, violationsOfJobs } from '../../sim/workloads/job-oracle.ts';
import { ProcessCluster } from '../../support/process-cluster.ts';
import { autoJoinOptions, type Launch } from '../../support/program.ts';
import { Subprocess } from '../../support/subprocess.ts';
import { monotonicNow, until } from '../../support/waiting.ts';

const script = fileURLToPath(new URL('../child/fleet-jobs.mjs', import.meta.url));

/** See test/README.md. */
const rounds = Number(process.env['HOLDFAST_TEST_ROUNDS'] ?? 1);
const names = ['a', 'b', 'c', 'd'];

type Fault = 'kill' | 'pause' | 'empty disk' | 'kill all';

/** The role that each process has reported last. */
const roles = new WeakMap<Subprocess, unknown>();

const journalIn = (folder: string): string => join(folder, 'journal');

/** A process that runs the same scheduled jobs as all others. Unless it joins, it shares their node. */
function runJobs(launch: Launch, joins: boolean): Subprocess {
  const folder = dirname(launch.dataDir);
  const options = joins ? autoJoinOptions(launch) : { shared: true, dataDir: join(folder, 'shared') };
  const args = [script, journalIn(folder), JSON.stringify(options)];
  const subprocess = new Subprocess(args, { stdio: ['ignore', 'inherit', 'inherit', 'ipc'] });
  subprocess.child.on('message', (role) => roles.set(subprocess, role));
  return subprocess;
}

function eventsOf({ folder }: ProcessCluster): readonly (JobEvent & { readonly pid: number })[] {
  const lines = readFileSync(journalIn(folder), 'utf8').split('\n').slice(0, -1);
  return lines.map((line) => JSON.parse(line));
}

const votersOf = (fleet: ProcessCluster): readonly string[] =>
  names.filter((name) => ['host', 'voter'].includes(String(roles.get(fleet.node(name)))));

/** Waits until all voters run, and each process has completed a call for a new slot. */
async function recover(fleet: ProcessCluster, joins: boolean): Promise<void> {
  await until('all voters', () => votersOf(fleet).length === (joins ? 3 : 1));
  const from = Date.now();
  const served = (): number =>
    new Set(eventsOf(fleet).flatMap(({ kind, slot, pid }) => (kind === 'returned' && slot > from ? [pid] : []))).size;
  await until('jobs in all processes', () => served() === names.length);
}

async function inject(fleet: ProcessCluster, fault: Fault, victim: string): Promise<void> {
  await until('a job at work', () => eventsOf(fleet).at(-1)?.kind === 'began');
  if (fault === 'pause') {
    const from = monotonicNow();
    fleet.node(victim).signal('SIGSTOP');
    await until('more than a session TTL', () => monotonicNow() - from > 3_000);
    return fleet.node(victim).signal('SIGCONT');
  }
  const victims = fault === 'kill all' ? names : [victim];
  await Promise.all(victims.map((name) => fleet.node(name).kill()));
  if (fault === 'empty disk') fleet.wipe(victim);
  for (const name of victims) fleet.start(name);
}

it.each<[string, boolean, readonly Fault[]]>([
  ['share a node', false, ['kill', 'pause', 'kill all']],
  ['join by themselves', true, ['kill', 'pause', 'empty disk', 'kill all']],
])(
  'jobs of processes that %s violate no invariant, and resume after each fault',
  async (title, joins, faults) => {
    const stream = new RandomStream(rounds, title);
    const program = (launch: Launch): Subprocess => runJobs(launch, joins);
    await using fleet = await ProcessCluster.prepare(names.slice(0, 3), { joining: names.slice(3), program });
    writeFileSync(journalIn(fleet.folder), '');
    for (const name of names) fleet.start(name);
    await recover(fleet, joins);
    const drawn = Array.from({ length: (rounds - 1) * faults.length }, () => stream.pick(faults));

    for (const fault of [...faults, ...drawn]) {
      await inject(fleet, fault, stream.pick(votersOf(fleet)));
      await recover(fleet, joins);
    }

    expect(violationsOfJobs(eventsOf(fleet))).toEqual([]);
  },
  rounds * 300_000,
);
