import { mkdtemp } from 'node:fs/promises';
import { join } from 'node:path';
import { nowMs } from '../clock.ts';
import type { Metric } from '../figures.ts';
import { bytesBelow } from '../processes/disk.ts';
import type { LoadProcess } from '../processes/load-process.ts';
import type { HoldfastDeployment } from '../subjects/holdfast-deployment.ts';
import { choiceForHolding, committed, holdLocks, leaveBehind, tablesAfterSnapshot } from './full-table.ts';
import { runLoad } from './load.ts';
import { note, type Round, type Workload } from './round.ts';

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
    await holdLocks(deployment, round.settings.locks);
    await work(deployment);
  });

type ClusterWork = (deployment: HoldfastDeployment) => Promise<void>;

async function withCluster({ subject, settings, folder, round }: Round, work: ClusterWork): Promise<void> {
  const place = await mkdtemp(join(folder, `${subject.name}-held-${round}-`));
  const deployment = await subject.startWith?.(place, choiceForHolding(settings.locks));
  if (deployment === undefined) return;
  try {
    await work(deployment);
  } finally {
    await deployment.close();
  }
}

const metricOf =
  ({ settings }: Round) =>
  (figure: string, unit: string): Metric => ({
    part: 'held',
    point: `${settings.locks} locks`,
    figure,
    unit,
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
  const seconds = await holdLocks(deployment, locks);
  const after = await memoryOf(deployment.three);
  const perLock = (part: 'usedBytes' | 'residentBytes'): number =>
    Math.max(...after.map((memory, at) => memory[part] - (before[at]?.[part] ?? 0))) / locks;
  note(round, metric('memory used/lock, worst node', 'B'), perLock('usedBytes'));
  note(round, metric('resident growth/lock, worst node', 'B'), perLock('residentBytes'));
  note(round, metric('acquired', '/s'), locks / seconds);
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
  const victim = await leaveBehind(deployment);
  const startedAt = nowMs();
  await deployment.startNode(victim.name).ready();
  await deployment.caughtUp(victim.name, await committed(deployment));
  const seconds = (nowMs() - startedAt) / 1_000;
  const tables = await tablesAfterSnapshot(victim);
  const bytes = Math.max(...(await Promise.all(tables.map((table) => bytesBelow(join(victim.dataDir, table))))));
  note(round, metric('start -> caught up by snapshot', 'ms'), seconds * 1_000);
  note(round, metric('snapshot, as on disk', 'MB'), bytes / 1e6);
  note(round, metric('catching up, process start included', 'MB/s'), bytes / 1e6 / seconds);
}
