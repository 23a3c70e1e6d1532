import type { NodeStatus } from '../../gateway/index.ts';
import type { ClusterState } from '../cluster-state.ts';
import type { Finding } from '../finding.ts';
import type { Reply } from '../observation.ts';
import { listOf } from '../wording.ts';

type Cluster = readonly Reply[];

/**
 * Nodes of different clusters. The rules for members and majority are silent then: their advice to start missing nodes
 * could revive a cluster that has been replaced.
 */
export function separateClusters({ clusters }: ClusterState): readonly Finding[] {
  if (clusters.length < 2) return [];
  const found = clusters.map((cluster) => `${nodesOf(cluster)} in cluster ${cluster[0]?.status.clusterId}`);
  const message =
    `the nodes belong to ${clusters.length} different clusters, which share no locks, so that each can grant the same ` +
    `lock: ${found.join('; ')}`;
  // One with a leader may be in use and have the newer data: a trial of its backup also names it as a predecessor.
  const former = clusters.filter(
    (cluster) => !hasLeader(cluster) && clusters.some((other) => succeeds(other, cluster)),
  );
  const steps = former.length === clusters.length - 1 ? retire(former.flat()) : unite;
  const remedy = `if they are meant to be separate, ask one at a time. Otherwise ${steps}. Then see "Two clusters" in docs/troubleshooting.md`;
  return [{ check: 'clusters', severity: 'error', message, remedy }];
}

const nodesOf = (cluster: Cluster): string =>
  listOf(cluster.map(({ status, endpoint }) => `${status.nodeId} at ${endpoint}`));

const hasLeader = (cluster: Cluster): boolean => cluster.some(({ status }) => status.leader !== undefined);

const succeeds = (later: Cluster, earlier: Cluster): boolean =>
  later.some(({ status }) => earlier.some((other) => isSuccessor(status, other.status)));

/** A restored cluster names its predecessors. A fleet that was founded again has the same founders and higher tokens. */
function isSuccessor(later: NodeStatus, { clusterId, founders, firstToken }: NodeStatus): boolean {
  if (clusterId === undefined || clusterId === later.clusterId) return false;
  if (later.succeeds?.includes(clusterId) === true) return true;
  const hasSameFounders = founders !== undefined && founders.join() === later.founders?.join();
  return hasSameFounders && firstToken !== undefined && (later.firstToken ?? 0) > firstToken;
}

const retire = (former: Cluster): string =>
  `make sure that the new cluster is meant to replace that of ${nodesOf(former)}, and is not a trial of its backup. If so, ` +
  'stop those nodes, keep their disks, and start no other node of the former cluster';

/** Which data can be given up is for a person to decide. */
const unite =
  'check that each node has the right address and data directory. If so, choose one cluster, stop the applications that ' +
  'use the others, and save each with "holdfast backup"';
