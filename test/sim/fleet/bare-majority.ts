import { nodeIdOf } from '../../../raft/index.ts';
import { RandomStream } from '../../../src/testing/index.ts';
import { assertRule } from '../violation.ts';
import { lastingFaults, linksOf } from '../world/faults.ts';
import type { ClusterHistory } from './cluster-history.ts';
import type { FleetSimulation } from './fleet-simulation.ts';
import { repair } from './recovery.ts';
import { RemoteClient } from './remote-clients.ts';

/** How long a connected majority may take to serve, in virtual milliseconds. */
const serveMs = 60_000;

/**
 * Checks J6 of README.md. Repairs only as many voters as a majority needs. All other processes keep their faults, and a voter
 * without one gets one. Does nothing unless the fleet has exactly one cluster, which has granted locks and can have a majority.
 */
export async function serveWithBareMajority(fleet: FleetSimulation): Promise<void> {
  const [cluster, other] = fleet.mountedClusters;
  if (cluster === undefined || other !== undefined || !fleet.isViable(cluster)) return;
  // A new cluster waits for all founders.
  if (!fleet.oracle.clusterIds.includes(cluster.clusterId)) return;
  const stream = new RandomStream(fleet.options.seed, 'bare majority of a fleet');
  const majority = chooseMajority(fleet, cluster, stream);
  fleet.journal.count('bare majorities', majority.join(' '));
  for (const name of fleet.names) {
    if (majority.includes(name)) repair(fleet, name);
    else keepFaulty(fleet, name, { votes: cluster.voters.some(({ id }) => nodeIdOf(id) === name), stream });
  }
  const links = majority.flatMap((name) => linksOf(name, majority));
  for (const path of [undefined, 'bulk', 'control', 'log'] as const) fleet.faults.mend(links, path);
  await requireGrants(fleet, majority);
  if (stream.chance(0.8)) return;
  // The leader replaces the silent voters meanwhile.
  await fleet.pass(75_000);
  await requireGrants(fleet, majority);
}

/** Random voters with their data, none of which the majority can do without. */
function chooseMajority(fleet: FleetSimulation, cluster: ClusterHistory, stream: RandomStream): readonly string[] {
  const chosen = new Set(cluster.voters.map(({ id }) => id).filter((id) => fleet.isIntact(id, cluster)));
  const keyed = [...chosen].map((id) => ({ id, key: stream.unit() }));
  for (const { id } of keyed.sort((one, other) => one.key - other.key)) {
    if (cluster.hasMajority((other) => other !== id && chosen.has(other))) chosen.delete(id);
  }
  return [...chosen].map(nodeIdOf);
}

function keepFaulty(
  fleet: FleetSimulation,
  name: string,
  { votes, stream }: { readonly votes: boolean; readonly stream: RandomStream },
): void {
  const { faults, names } = fleet;
  const process = fleet.processes.get(name);
  if (faults.stallMsOf(name) > 0) return faults.impose(name, 'hanging disk');
  if (process?.isAlive !== true || process.clock.isStopped || !(votes || stream.chance(0.4))) return;
  faults.impose(
    name,
    stream.pick(lastingFaults),
    names.filter(() => stream.chance(0.5)),
  );
}

/** A new client that reaches the majority must get a lock. */
async function requireGrants(fleet: FleetSimulation, majority: readonly string[]): Promise<void> {
  const client = new RemoteClient(fleet, 'newcomer', fleet.options.ttlMs);
  for (const name of fleet.names) if (!majority.includes(name)) fleet.cluster.cut(client.name, name);
  const lock = `lock of ${fleet.now}`;
  const habits = { lock: () => lock, thinkMs: () => 1_000, holdMs: () => 0, limitMs: undefined };
  const worker = fleet.employ(client, habits);
  const isServed = await fleet.pass(serveMs, () => worker.grants >= 5, 500);
  assertRule(isServed, 'J6', () => `the majority ${majority.join(' ')} gives a client ${worker.grants} of 5 locks`);
  client.kill();
}
