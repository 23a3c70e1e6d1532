import type { Failure } from '../../gateway/index.ts';
import { type FleetCluster, precedes } from './fleet-cluster.ts';

/** The cluster whose data this process has. `unreadable`: it has data, but their cluster is unknown. */
export type OwnData = { readonly clusterId: string } | 'unreadable' | 'none';

/**
 * What a look at the directory finds. `incomplete`: files have appeared since it had no data, and may still be arriving.
 * `copy`: they were refused, because their original ran.
 */
export type FoundData = OwnData | 'incomplete' | 'copy';

/** Why a process never hosts a node on a copy. Even a blank node would take the place of the original at its next restart. */
export const copiedData: Failure = {
  code: 'QUARANTINED',
  text: 'this process runs on a copy of the data of another one with its node id (see "Copies and snapshots" in docs/backup.md). To let it host a node, start it with an empty data directory, and give each process of one fleet its own node id',
};

/** Why a process hosts no node while its data may still be arriving. */
export const incompleteData: Failure = {
  code: 'NOT_READY',
  text: 'data have appeared in the data directory, and this process leaves them untouched until they are complete. If it still waits after they have all arrived, restart it to learn what is wrong with them',
};

/** Why a process hosts no node while other data lie in place of its own files. */
export const otherData: Failure = {
  code: 'QUARANTINED',
  text: 'the data directory was replaced while this process ran. Put the original files back; otherwise the new ones are moved aside once the cluster serves this process. If the new files are its own latest data, restart the process',
};

/** A node has not started, because the directory no longer holds what the process had found there. */
export const directoryChanged: Failure = {
  code: 'NOT_READY',
  kind: 'directory-changed',
  text: 'the data directory has changed while a node was about to start: this process will check it again',
};

/**
 * The cluster that has taken the place of this one; undefined if its nodes may run.
 *
 * The founders may have lost their disks and founded another cluster. If the disks of the former one come back, it could have
 * a majority again and grant the same locks. That is true even if the later cluster has no leader at the moment, because it
 * can get one at any time.
 */
export const successorOf = (
  own: Parameters<typeof precedes>[1],
  related: readonly FleetCluster[],
): FleetCluster | undefined => related.find((cluster) => cluster.clusterId !== own.clusterId && precedes(cluster, own));

/**
 * The same for a cluster of which this process has data, before its node starts. A cluster with a leader has precedence then.
 * One without may be the earlier one, which only a node with these data can tell: `described` is what one has said.
 */
export function successorOfData(
  data: Exclude<OwnData, 'none'>,
  related: readonly FleetCluster[],
  founders: readonly string[],
  described?: FleetCluster,
): FleetCluster | undefined {
  // The store refuses such data itself.
  if (data === 'unreadable') return undefined;
  const own = related.find(({ clusterId }) => clusterId === data.clusterId);
  const led = related.filter(({ hasLeader }) => hasLeader);
  const serving = successorOf(own ?? { clusterId: data.clusterId, founders, members: [], firstToken: 0 }, led);
  return serving ?? (described?.clusterId === data.clusterId ? successorOf(described, related) : undefined);
}

/** Why the data of this process are not used. */
export function replacedBy({ clusterId, endpoints, hasLeader }: FleetCluster): string {
  const text = `this process has data of an earlier cluster, and cluster ${clusterId} at ${endpoints[0]} has taken its place`;
  if (hasLeader) return `${text}: to let it host a node again, start it with an empty data directory`;
  const choice = `start its other members. If their disks are lost, see "Two clusters" in docs/troubleshooting.md`;
  return `${text}, but has no leader: ${choice}`;
}
