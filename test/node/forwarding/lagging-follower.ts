import type { SimulatedCluster } from '../../../src/testing/index.ts';
import { grantedTo, openOn, readyCluster, type TestClient } from '../client.ts';

/** A cluster in which `lagging` is so far behind that it needs a snapshot. */
export interface LaggingFollower {
  readonly cluster: SimulatedCluster;
  readonly leader: string;
  readonly other: string;
  readonly lagging: string;
  /** The client with the locks `kept-0` to `kept-39`. Its session never expires during a test. */
  readonly client: TestClient;
}

const locks = 40;

/** The same cluster before the follower falls behind. */
export function upToDate(wrapStore?: SimulatedCluster['wrapStore'], servedLevel?: number): LaggingFollower {
  const limits = { checkpointEntries: 10, keptEntries: 0, snapshotChunkBytes: 200 };
  const { cluster, leader, followers } = readyCluster({ limits, servedLevel, ...(wrapStore && { wrapStore }) });
  const [lagging, other] = followers;
  const client = openOn(cluster, leader, 1, { isHome: false, ttlMs: 3_600_000 });
  return { cluster, leader, other, lagging, client };
}

/** Isolates `lagging` while the other nodes continue. The test must heal the network. */
export function fallBehind(situation: LaggingFollower): LaggingFollower {
  const { cluster, lagging, client } = situation;
  cluster.isolate(lagging);
  for (let n = 0; n < locks; n += 1) grantedTo(cluster, client, `kept-${n}`);
  cluster.time.advance(100);
  return situation;
}

export const laggingFollower = (wrapStore?: SimulatedCluster['wrapStore']): LaggingFollower =>
  fallBehind(upToDate(wrapStore));

/** Runs until `nodeId` has applied all entries of the leader. */
export function untilCaughtUp(cluster: SimulatedCluster, nodeId: string): void {
  const applied = (id: string): number => cluster.runtime(id).status().appliedIndex;
  const hasAll = (): boolean => {
    const leader = cluster.leader();
    return leader !== undefined && cluster.runtime(nodeId).isReady && applied(nodeId) === applied(leader);
  };
  cluster.time.until(hasAll, 60_000, `${nodeId} has caught up`);
}

/** The digest of a node's table. */
export const digestOf = (cluster: SimulatedCluster, nodeId: string): string | undefined =>
  cluster.runtime(nodeId).digest()?.digest;

/** The index of the checkpoint on a node's disk. */
export const checkpointOf = (cluster: SimulatedCluster, nodeId: string): number =>
  cluster.disks.get(nodeId)?.image.table?.head.position.index ?? 0;
