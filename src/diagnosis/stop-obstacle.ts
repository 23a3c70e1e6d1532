import { cannotBeSpared } from '../gateway/index.ts';
import type { ClusterState, MemberState } from './cluster-state.ts';

/**
 * Why the cluster cannot spare a node; undefined if it can. It is for earlier releases, which cannot be asked that. A voter
 * counts if it has answered itself, has no fault, and has stored all that was committed in the `former` state.
 */
export function stopObstacle(
  nodeId: string,
  former: ClusterState,
  { members, leader }: ClusterState,
): string | undefined {
  const committed = former.leader?.reply?.status.commitIndex;
  const listed = leader?.reply?.status.members;
  if (!members.some(({ id }) => id === nodeId)) return `the nodes that answer are not of one cluster with ${nodeId}`;
  const faultOf = ({ id, state, reply, fault }: MemberState): string | undefined => {
    if (reply === undefined) return 'does not answer';
    if (state !== 'running') return fault ?? 'takes no part';
    if (committed === undefined || listed === undefined) return 'has no leader that answers';
    const hasAll = listed.some((each) => each.id === id && each.voter && (each.matchIndex ?? 0) >= committed);
    return hasAll ? undefined : 'lacks committed entries';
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
