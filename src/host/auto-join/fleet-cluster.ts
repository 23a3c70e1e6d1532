import type { NodeStatus } from '../../gateway/index.ts';

/** A cluster, as its nodes describe it. */
export interface FleetCluster {
  readonly clusterId: string;
  /** Whether one of the nodes that answered knows a leader. Without one the cluster may be lost. */
  readonly hasLeader: boolean;
  /** The addresses of its members, and where it was found. */
  readonly endpoints: readonly string[];
  readonly members: readonly { readonly id: string; readonly address: string }[];
  /** The node ids that founded it. Undefined if it has not recorded any. */
  readonly founders: readonly string[] | undefined;
  /** See `NodeStatus`. 0 if it is not known. */
  readonly firstToken: number;
}

/** Undefined for a node that belongs to no cluster. */
export function clusterIn(status: NodeStatus, address?: string): FleetCluster | undefined {
  const { clusterId, leader, members, founders, firstToken } = status;
  if (clusterId === undefined) return undefined;
  const addresses = members.map((member) => member.address);
  return {
    clusterId,
    members,
    founders,
    hasLeader: leader !== undefined,
    endpoints: [...new Set(address === undefined ? addresses : [address, ...addresses])],
    firstToken: firstToken ?? 0,
  };
}

const namesIn = ({ founders, members }: Pick<FleetCluster, 'founders' | 'members'>): readonly string[] =>
  founders ?? members.map(({ id }) => id);

const includesAll = (all: readonly string[], some: readonly string[]): boolean => some.every((id) => all.includes(id));

/** Whether the cluster has any of these founders. */
export const isRelated = (cluster: FleetCluster, founders: readonly string[]): boolean =>
  namesIn(cluster).some((id) => founders.includes(id));

/** Whether the cluster has exactly these founders. One that has not recorded any must have one of them as a member. */
export function isOfFleet(cluster: FleetCluster, founders: readonly string[]): boolean {
  if (cluster.founders === undefined) return isRelated(cluster, founders);
  return includesAll(cluster.founders, founders) && includesAll(founders, cluster.founders);
}

/**
 * Whether `one` is the cluster that continues when two related clusters meet. Both sides reach the same result.
 *
 * A later cluster replaces an earlier one only if all founders of the earlier one took part in founding it, which shows
 * that they lost their disks. Otherwise a founder was started with an incomplete list, and the earlier one continues.
 */
export function precedes(
  one: Pick<FleetCluster, 'clusterId' | 'founders' | 'members' | 'firstToken'>,
  other: Pick<FleetCluster, 'clusterId' | 'founders' | 'members' | 'firstToken'>,
): boolean {
  const hasAll = includesAll(namesIn(one), namesIn(other));
  const isPart = includesAll(namesIn(other), namesIn(one));
  if (hasAll !== isPart) return hasAll;
  const isLater =
    one.firstToken === other.firstToken ? one.clusterId > other.clusterId : one.firstToken > other.firstToken;
  return hasAll ? isLater : !isLater;
}
