import {
  type CoreStatus,
  isJoint,
  type Member,
  type MemberChange,
  type MemberId,
  nodeIdOf,
} from '../../../raft/index.ts';
import type { MemberSettings } from '../../commands/index.ts';

/** What the leader knows of the members at a moment. */
export interface View extends CoreStatus {
  readonly now: number;
}

export const setVoters = (members: readonly Member[]): MemberChange => ({
  kind: 'set-voters',
  voters: members.map(({ id }) => id),
});

export const namesOf = (members: readonly Member[]): string => members.map(({ id }) => nodeIdOf(id)).join(', ');

/** Whether the leader has not heard of the member for an election timeout. */
export function isSilent(
  id: MemberId,
  { self, progress, now }: Pick<View, 'self' | 'progress' | 'now'>,
  electionTimeout: number,
): boolean {
  const contactAt = progress.find((peer) => peer.id === id)?.contactAt ?? Number.NEGATIVE_INFINITY;
  return id !== self && now - contactAt >= electionTimeout;
}

/** The leader first, then those that answer, the most up-to-date first. */
export function byPreference<M extends Member>(
  members: readonly M[],
  view: View,
  electionTimeout: number,
): readonly M[] {
  const rankOf = ({ id }: Member): number => {
    if (id === view.self) return Number.POSITIVE_INFINITY;
    const match = view.progress.find((peer) => peer.id === id)?.match ?? 0;
    return isSilent(id, view, electionTimeout) ? match - Number.MAX_SAFE_INTEGER : match;
  };
  return members.toSorted((one, other) => rankOf(other) - rankOf(one));
}

/** Whether the last change of members is committed and complete. */
export const isSettled = ({ configuration, configIndex, commitIndex }: CoreStatus): boolean =>
  configIndex <= commitIndex && !isJoint(configuration);

/** The members that do not vote, but may: they are no observers, and replace no lost disk. */
export const standbysIn = ({ configuration }: CoreStatus, { observers }: MemberSettings): readonly Member[] =>
  configuration.learners.filter(({ id, replaces }) => replaces === undefined && !observers.includes(nodeIdOf(id)));

/** The standbys that can take a vote now, the most up-to-date first. One whose disk hangs still answers, but falls behind. */
export function readyStandbysIn(status: CoreStatus, settings: MemberSettings): readonly Member[] {
  const standbys = standbysIn(status, settings);
  return status.progress
    .filter(({ mayVote }) => mayVote)
    .sort((one, other) => other.match - one.match)
    .flatMap((peer) => standbys.filter(({ id }) => id === peer.id));
}
