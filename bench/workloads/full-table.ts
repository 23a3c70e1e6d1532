import { setTimeout as pause } from 'node:timers/promises';
import { foldersIn } from '../processes/disk.ts';
import type { HoldfastChoice, HoldfastDeployment } from '../subjects/holdfast-deployment.ts';

/** What the cluster allows one session. */
const holdsPerSession = 10_000;

/** Gathered by one command, so that each has its own timeout. */
const gatheredAtOnce = 20_000;

/** A short log, so that memory shows the table and a node that was away needs a snapshot. */
const limits = { checkpointEntries: 64, keptEntries: 16 } as const;

/** A killed node that needs a snapshot. */
export interface LeftBehind {
  readonly name: string;
  readonly dataDir: string;
  /** The folders of its lock table when it was killed. */
  readonly tables: readonly string[];
}

/** A cluster with a short log, whose remote client can hold this many locks. */
export const choiceForHolding = (locks: number): HoldfastChoice => ({
  limits,
  remoteSessions: Math.ceil(locks / holdsPerSession),
});

/** Lets the remote client acquire and keep this many locks. Returns the seconds that the acquires took. */
export async function holdLocks(deployment: HoldfastDeployment, locks: number): Promise<number> {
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

/** Kills a follower and lets the log run past what it has. */
export async function leaveBehind(deployment: HoldfastDeployment): Promise<LeftBehind> {
  const victim = await deployment.at('follower');
  const dataDir = deployment.dataDirOf(victim.name);
  await victim.kill();
  const tables = await tablesIn(dataDir);
  const leader = await deployment.leader();
  const until = (await committed(deployment)) + 4 * (limits.checkpointEntries + limits.keptEntries);
  while ((await committed(deployment)) < until) {
    await leader.ask('warm', { pairs: 250, workers: 1, name: 'bench/past' });
  }
  return { name: victim.name, dataDir, tables };
}

/** The folders of its lock table. Rejects if the node has installed no snapshot. */
export async function tablesAfterSnapshot(node: LeftBehind): Promise<readonly string[]> {
  const tables = await tablesIn(node.dataDir);
  if (tables.every((table) => node.tables.includes(table))) throw new Error('the node caught up without a snapshot');
  return tables;
}

export const committed = async (deployment: HoldfastDeployment): Promise<number> =>
  (await (await deployment.leader()).ask('status', {})).commitIndex ?? 0;

const tablesIn = async (dataDir: string): Promise<readonly string[]> =>
  (await foldersIn(dataDir)).filter((name) => name.startsWith('table-'));
