import { type CoreStatus, type Member, type MemberChange, type MemberId, nodeIdOf } from '../../raft/index.ts';

/** What the leader knows of the members at a moment. */
export interface View extends CoreStatus {
  readonly now: number;
  readonly waitedMs: number;
  readonly present: ReadonlySet<MemberId>;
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
