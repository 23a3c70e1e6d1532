import { mkdtemp } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { nowMs } from '../clock.ts';
import type { Metric } from '../figures.ts';
import { bytesBelow, foldersIn } from '../processes/disk.ts';
import type { LoadProcess } from '../processes/load-process.ts';
import type { HoldfastDeployment } from '../subjects/holdfast-deployment.ts';
import { runLoad } from './load.ts';
import { note, type Round, type Workload } from './round.ts';

/** What the cluster allows one session. */
const holdsPerSession = 10_000;

/** Gathered by one command, so that each has its own timeout. */
const gatheredAtOnce = 20_000;

/** A short log, so that memory shows the table and a node that was away needs a snapshot. */
const limits = { checkpointEntries: 64, keptEntries: 16 } as const;

/** Many locks that are held and rest: what they cost in memory, at a restart, and when a node has to catch up. */
export const held: Workload = {
  name: 'held',
  about: 'memory per held lock, restart of a node and its catching up by snapshot, with --locks held',
  run: (round) =>
    withCluster(round, async (deployment) => {
      await measurePairs(round, deployment, 'with none held');
      await measureMemory(round, deployment);
      await measurePairs(round, deployment, 'with all held');
      await measureRestart(round, deployment);
      await measureCatchUp(round, deployment);
    }),
};

/** Runs `work` with a separate cluster in which `--locks` are held. */
export const withHeldLocks = (round: Round, work: ClusterWork): Promise<void> =>
  withCluster(round, async (deployment) => {
    await holdLocks(round, deployment);
    await work(deployment);
  });

type ClusterWork = (deployment: HoldfastDeployment) => Promise<void>;

async function withCluster({ subject, settings, folder, round }: Round, work: ClusterWork): Promise<void> {
  const remoteSessions = Math.ceil(settings.locks / holdsPerSession);
  const place = await mkdtemp(join(folder, `${subject.name}-held-${round}-`));
  const deployment = await subject.startWith?.(place, { limits, remoteSessions });
  if (deployment === undefined) return;
  try {
    await work(deployment);
  } finally {
    await deployment.close();
  }
}

/** Returns the seconds that the acquires took. */
async function holdLocks({ settings: { locks } }: Round, deployment: HoldfastDeployment): Promise<number> {
  const remote = await deployment.at('remote');
  let seconds = 0;
  for (let from = 0; from < locks; from += gatheredAtOnce) {
    const count = Math.min(gatheredAtOnce, locks - from);
    seconds += (await remote.ask('hold', { name: `bench/held/${from}`, count })).seconds;
  }
  // The last checkpoint and what it leaves behind.
  await pause(2_000);
  return seconds;
}

const metricOf =
  ({ settings }: Round) =>
  (figure: string, unit: string, better: Metric['better'] = 'lower'): Metric => ({
    workload: 'held',
    point: `${settings.locks} locks`,
    figure,
    unit,
    better,
  });

/** Does one pair cost more because others are held? */
async function measurePairs(round: Round, deployment: HoldfastDeployment, when: string): Promise<void> {
  const workers = new Map([[await deployment.leader(), 1]]);
  const { reports, loopDelayMs } = await runLoad(
    { ...round, deployment },
    { workers, naming: 'distinct', name: 'bench/beside' },
  );
  const metric = metricOf(round);
  for (const { pair } of reports) note(round, metric(`pair p50 at the leader ${when}`, 'ms'), pair.p50);
  note(round, metric(`loop delay p99 ${when}`, 'ms'), loopDelayMs);
}

async function measureMemory(round: Round, deployment: HoldfastDeployment): Promise<void> {
  const { locks } = round.settings;
  const metric = metricOf(round);
  const before = await memoryOf(deployment.three);
  const seconds = await holdLocks(round, deployment);
  const after = await memoryOf(deployment.three);
  const perLock = (part: 'usedBytes' | 'residentBytes'): number =>
    Math.max(...after.map((memory, at) => memory[part] - (before[at]?.[part] ?? 0))) / locks;
  note(round, metric('memory used/lock, worst node', 'B'), perLock('usedBytes'));
  note(round, metric('resident growth/lock, worst node', 'B'), perLock('residentBytes'));
  note(round, metric('acquired', '/s', 'higher'), locks / seconds);
}

const memoryOf = (nodes: readonly LoadProcess[]): Promise<readonly { usedBytes: number; residentBytes: number }[]> =>
  Promise.all(nodes.map((node) => node.ask('memory', {})));

async function measureRestart(round: Round, deployment: HoldfastDeployment): Promise<void> {
  const victim = await deployment.at('follower');
  await victim.kill();
  const startedAt = nowMs();
  const readyAt = await deployment.startNode(victim.name).ready();
  await deployment.caughtUp(victim.name, await committed(deployment));
  note(round, metricOf(round)('SIGKILL, start -> node is up', 'ms'), readyAt - startedAt);
}

async function measureCatchUp(round: Round, deployment: HoldfastDeployment): Promise<void> {
  const metric = metricOf(round);
  const { name, ...victim } = await away(round, deployment);
  const startedAt = nowMs();
  await deployment.startNode(name).ready();
  await deployment.caughtUp(name, await committed(deployment));
  const seconds = (nowMs() - startedAt) / 1_000;
  const tables = await tablesIn(victim.dataDir);
  if (tables.every((table) => victim.tables.includes(table))) throw new Error('the node caught up without a snapshot');
  const bytes = Math.max(...(await Promise.all(tables.map((table) => bytesBelow(join(victim.dataDir, table))))));
  note(round, metric('start -> caught up by snapshot', 'ms'), seconds * 1_000);
  note(round, metric('snapshot, as on disk', 'MB'), bytes / 1e6);
  note(round, metric('catching up, process start included', 'MB/s', 'higher'), bytes / 1e6 / seconds);
}

/** Kills a follower and lets the log run past what it has. */
async function away(
  round: Round,
  deployment: HoldfastDeployment,
): Promise<{ readonly name: string; readonly dataDir: string; readonly tables: readonly string[] }> {
  const victim = await deployment.at('follower');
  const dataDir = deployment.dataDirOf(victim.name);
  await victim.kill();
  const tables = await tablesIn(dataDir);
  const leader = await deployment.leader();
  const until = (await committed(deployment)) + 4 * (limits.checkpointEntries + limits.keptEntries);
  while ((await committed(deployment)) < until) {
    const workers = new Map([[leader, 1]]);
    await runLoad({ ...round, deployment: deployment.living }, { workers, naming: 'distinct', name: 'bench/past' });
  }
  return { name: victim.name, dataDir, tables };
}

const committed = async (deployment: HoldfastDeployment): Promise<number> =>
  (await (await deployment.leader()).ask('status', {})).commitIndex ?? 0;

const tablesIn = async (dataDir: string): Promise<readonly string[]> =>
  (await foldersIn(dataDir)).filter((name) => name.startsWith('table-'));
