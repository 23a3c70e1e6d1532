import { cannotBeSpared } from '../gateway/index.ts';
import type { ClusterState, MemberState } from './cluster-state.ts';

/**
 * Why the cluster cannot spare a node; undefined if it can. It is for earlier releases, which cannot be asked that. A voter
 * counts if it has answered itself, has no fault, and has stored an entry that no member had in the `former` state. So
 * the caller must make the cluster write between the two.
 */
export function stopObstacle(
  nodeId: string,
  former: ClusterState,
  { members, leader }: ClusterState,
): string | undefined {
  const before = former.leader?.reply?.status;
  const newest = before && Math.max(before.commitIndex, ...before.members.map(({ matchIndex = 0 }) => matchIndex));
  const listed = leader?.reply?.status.members;
  if (!members.some(({ id }) => id === nodeId)) return `the nodes that answer are not of one cluster with ${nodeId}`;
  const faultOf = ({ id, state, reply, fault }: MemberState): string | undefined => {
    if (reply === undefined) return 'does not answer';
    if (state !== 'running') return fault ?? 'takes no part';
    if (newest === undefined || listed === undefined) return 'has no leader that answers';
    const hasNewer = listed.some((each) => each.id === id && each.voter && (each.matchIndex ?? 0) > newest);
    return hasNewer ? undefined : 'has stored no new entry';
  };
  const voters = members.filter(({ isVoter }) => isVoter);
  const others = voters.filter(({ id }) => id !== nodeId);
  const missing = others.filter((voter) => faultOf(voter) !== undefined);
  if (2 * (others.length - missing.length) > voters.length) return undefined;
  return cannotBeSpared(
    nodeId,
    missing.map((voter) => `${voter.id} ${faultOf(voter)}`),
  ).text;
}
