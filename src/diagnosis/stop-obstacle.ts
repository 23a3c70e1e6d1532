import { cannotBeSpared } from '../gateway/index.ts';
import type { ClusterState, MemberState } from './cluster-state.ts';
import { reasonOf } from './observation.ts';

/** Why a voter does not count. With `doubt`, it may work, but the observer cannot find that out. */
interface Lack {
  readonly kind: 'fault' | 'doubt';
  readonly text: string;
}

/**
 * Why the cluster cannot spare a node; undefined if it can. It is for earlier releases, which cannot be asked that. A voter
 * counts if it has answered itself, has no fault, and has stored an entry that no member had in the `former` state. So
 * the caller must make the cluster write between the two. `whyUnwritten` is the reason to give if it has not.
 */
export function stopObstacle(
  nodeId: string,
  former: ClusterState,
  present: ClusterState,
  whyUnwritten = 'the cluster has written no new entry',
): string | undefined {
  const { members, leader } = present;
  if (!members.some(({ id }) => id === nodeId)) return `the nodes that answer are not in the same cluster as ${nodeId}`;
  const [before, after] = [newestIndexIn(former), newestIndexIn(present)];
  const lackOfEntry = ({ id }: MemberState): Lack | undefined => {
    if (before === undefined || after === undefined)
      return { kind: 'doubt', text: 'no leader has reported its status' };
    if (after <= before) return { kind: 'doubt', text: whyUnwritten };
    const listed = leader?.reply?.status.members ?? [];
    const hasNewer = listed.some((each) => each.id === id && each.voter && (each.matchIndex ?? 0) > before);
    return hasNewer ? undefined : { kind: 'fault', text: `${id} has stored no new entry` };
  };
  const voters = members.filter(({ isVoter }) => isVoter);
  const others = voters.filter(({ id }) => id !== nodeId);
  const isMajorityWithout = (count: number): boolean => 2 * (others.length - count) > voters.length;
  const lacks = others.flatMap((voter) => lackOfHealth(voter) ?? lackOfEntry(voter) ?? []);
  if (isMajorityWithout(lacks.length)) return undefined;
  const faults = lacks.filter(({ kind }) => kind === 'fault').map(({ text }) => text);
  if (!isMajorityWithout(faults.length)) return cannotBeSpared(nodeId, faults).text;
  return `cannot tell whether ${nodeId} can stop: ${[...new Set(lacks.map(({ text }) => text))].join('; ')}`;
}

function newestIndexIn({ leader }: ClusterState): number | undefined {
  const status = leader?.reply?.status;
  return status && Math.max(status.commitIndex, ...status.members.map(({ matchIndex = 0 }) => matchIndex));
}

function lackOfHealth({ id, state, reply, silence, fault, witness }: MemberState): Lack | undefined {
  if (reply !== undefined) {
    return state === 'running' ? undefined : { kind: 'fault', text: `${id} ${fault ?? 'takes no part'}` };
  }
  return silence !== undefined && state === 'running' && witness !== undefined
    ? { kind: 'doubt', text: `${id} does not answer this command (${reasonOf(silence)}), but ${witness} reaches it` }
    : { kind: 'fault', text: `${id} does not answer` };
}
