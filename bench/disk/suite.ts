import { mkdtemp } from 'node:fs/promises';
import { join } from 'node:path';
import { defaultTableLimits as quotas } from '../../src/commands/index.ts';
import { until } from '../clock.ts';
import { positive } from '../options.ts';
import { HoldfastDeployment } from '../subjects/holdfast-deployment.ts';
import { attempt, chosenParts, type Part, type Report, type Run, reportFor, type Suite } from '../suite.ts';
import { type Contents, Filler } from './filler.ts';
import { SpaceWatch } from './space-watch.ts';

interface Settings {
  readonly percent: number;
}

interface DiskPart extends Part {
  readonly contents: Contents;
}

/** Of the quotas of locks and sessions, this much stays free for the benchmark's own calls. */
const spare = 1_000;

const nothing = { sessions: 0, holds: 0, stickyHolds: 0, leases: 0, registers: 0, results: 0 };

const parts: readonly DiskPart[] = [
  {
    name: 'ordinary',
    about: '1,000 sessions, and 10,000 each of holds, leases, registers and results',
    contents: {
      ...nothing,
      sessions: 1_000,
      holds: 10_000,
      leases: 10_000,
      registers: 10_000,
      results: 10_000,
      entryBytes: 200,
    },
  },
  {
    name: 'registers',
    about: 'the quota of registers, in values of 4 KiB',
    contents: { ...nothing, registers: quotas.registerBytesMax / 4_096 - 1, entryBytes: 4_096 },
  },
  {
    name: 'full',
    about: 'the quotas of sessions, locks, sticky holds, leases, registers and results',
    contents: {
      sessions: quotas.sessionsMax - spare,
      holds: quotas.locksMax - quotas.stickyMax - quotas.leasesMax - spare,
      stickyHolds: quotas.stickyMax,
      leases: quotas.leasesMax,
      registers: quotas.registersMax,
      results: quotas.resultsMax,
      entryBytes: Math.floor(quotas.registerBytesMax / quotas.registersMax),
    },
  },
];

export const diskSuite: Suite<Settings> = {
  name: 'disk',
  about: 'the space that a node takes on its disk',
  parts,
  takesCompare: false,
  needsLinux: true,
  options: {
    percent: positive('the share of the contents that is written'),
  },
  defaults: { percent: 100 },
  measure: async (run, settings) => {
    for (const part of chosenParts(run, parts)) await attempt(run, part.name, () => measure(run, part, settings));
  },
};

const rewrites = 3;

/** More than the 64 MiB that nodes keep for one that lags, and the 16 MiB between two checkpoints. */
const logBytes = 100 * 2 ** 20;

/** The nodes must be able to send and load the largest table in this time. */
const patienceMs = 600_000;

async function measure(run: Run, { name, contents }: DiskPart, { percent }: Settings): Promise<void> {
  const { root } = run;
  const folder = await mkdtemp(join(run.folder, 'cluster-'));
  const deployment = await HoldfastDeployment.start(root, folder, { countsSnapshots: true });
  try {
    using watch = new SpaceWatch(deployment.three.map((node) => deployment.dataDirOf(node.name)));
    await using filler = new Filler({ root, endpoints: deployment.endpoints, contents: shareOf(contents, percent) });
    await takeSteps({ deployment, filler, watch, report: reportFor(run, 'holdfast', 'disk', name) });
  } finally {
    await deployment.kill();
  }
}

interface Setup {
  readonly deployment: HoldfastDeployment;
  readonly filler: Filler;
  readonly watch: SpaceWatch;
  readonly report: Report;
}

async function takeSteps({ deployment, filler, watch, report }: Setup): Promise<void> {
  const step = async (name: string, work: () => Promise<unknown>): Promise<void> => {
    await work();
    await deployment.allCaughtUp();
    const { total, log, tables } = watch.takePeak();
    const figures = { peak: total, 'peak of the log': log, 'peak of tables': tables, afterwards: watch.sample().total };
    for (const [figure, bytes] of Object.entries(figures)) report(`${name}: ${figure}`, 'MiB', bytes / 2 ** 20);
  };
  await step('filling', () => filler.fill());
  // This node keeps its whole table, so it has two when the snapshot arrives.
  const leader = await deployment.leader();
  const away = deployment.living.find((node) => node !== leader) ?? leader;
  await away.kill();
  await step('quick writes', async () => {
    await filler.writeRegisters(rewrites);
    await filler.fillLog(logBytes);
  });
  await step('snapshot', async () => {
    const node = deployment.startNode(away.name, { options: { waitForLeader: false } });
    await Promise.all([node.ready(), filler.writeRegisters()]);
    await until('a snapshot', async () => ((await node.ask('status', {})).snapshots ?? 0) > 0, patienceMs);
  });
}

function shareOf(contents: Contents, percent: number): Contents {
  const share = (count: number): number => Math.ceil((count * percent) / 100);
  const { sessions, holds, stickyHolds, leases, registers, results, entryBytes } = contents;
  return {
    sessions: share(sessions),
    holds: share(holds),
    stickyHolds: share(stickyHolds),
    leases: share(leases),
    registers: share(registers),
    results: share(results),
    entryBytes,
  };
}
