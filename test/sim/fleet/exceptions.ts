import { nodeIdOf } from '../../../raft/index.ts';
import { simulatedTimings } from '../../../src/testing/index.ts';
import type { MemoryImage } from '../../../storage/index.ts';
import type { ClusterHistory } from './cluster-history.ts';
import type { FleetProcess } from './fleet-process.ts';
import type { FleetSimulation } from './fleet-simulation.ts';

/**
 * The first exception under "Two clusters" in docs/guarantees.md: founders run with the disks of two clusters, and these cannot
 * reach each other, or the older one was running first. It is applied only while one of the two runs with a majority.
 */
export function excuseMixedFounders(fleet: FleetSimulation): void {
  const clusters = fleet.histories.length > 1 ? fleet.mountedClusters : [];
  for (const [at, older] of clusters.entries()) {
    for (const newer of clusters.slice(at + 1)) {
      const why = exceptionFor(fleet, older, newer);
      if (why !== undefined) fleet.oracle.excuse(older.clusterId, newer.clusterId, why);
    }
  }
}

/**
 * The fourth one: founders change to the disks of another cluster and back too quickly for a member that is no founder and
 * keeps running. Call it before the `disks` come back, which were taken away at `takenAt`.
 */
export function excuseQuickReturn(
  fleet: FleetSimulation,
  disks: ReadonlyMap<string, MemoryImage>,
  takenAt: number,
): void {
  const { ttlMs, timings = simulatedTimings } = fleet.options;
  if (fleet.now - takenAt > ttlMs + 5 * timings.electionTimeoutMs) return;
  for (const [name, { identity }] of disks) {
    const returning = fleet.histories.find(({ clusterId }) => clusterId === identity?.clusterId);
    const present = fleet.historyOf(name);
    if (!fleet.isFounder(name) || returning === undefined || present === undefined) continue;
    const hasStayed = (other: FleetProcess): boolean => !fleet.isFounder(other.name) && other.startedAt < takenAt;
    if (!processesOf(fleet, returning).some(hasStayed)) continue;
    fleet.oracle.excuse(returning.clusterId, present.clusterId, 'the founders change their disks and back');
  }
}

function exceptionFor(fleet: FleetSimulation, older: ClusterHistory, newer: ClusterHistory): string | undefined {
  const foundersOf = (cluster: ClusterHistory): readonly FleetProcess[] =>
    processesOf(fleet, cluster).filter(({ name }) => fleet.isFounder(name));
  const ofOlder = foundersOf(older);
  const ofNewer = foundersOf(newer);
  if (ofOlder.length === 0 || ofNewer.length === 0 || !(runs(fleet, older) || runs(fleet, newer))) return undefined;
  const firstStartOf = (processes: readonly FleetProcess[]): number =>
    Math.min(...processes.map(({ startedAt }) => startedAt));
  if (runs(fleet, older) && firstStartOf(ofOlder) < firstStartOf(ofNewer)) return 'the older one was running first';
  const reachesAll = ({ name, clock }: FleetProcess): boolean =>
    !clock.isStopped &&
    ofOlder.every((other) => !fleet.cluster.isCut(name, other.name) && !fleet.cluster.isCut(other.name, name));
  return ofNewer.some(reachesAll) ? undefined : 'they cannot reach each other';
}

/** The processes that run with data of this cluster. They may be paused. */
function processesOf(fleet: FleetSimulation, cluster: ClusterHistory): readonly FleetProcess[] {
  return [...fleet.processes.values()].filter(({ name, isAlive }) => isAlive && fleet.historyOf(name) === cluster);
}

function runs(fleet: FleetSimulation, cluster: ClusterHistory): boolean {
  return cluster.hasMajority(
    (id) => fleet.isIntact(id, cluster) && fleet.processes.get(nodeIdOf(id))?.isAlive === true,
  );
}
