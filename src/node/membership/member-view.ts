import {
  type CoreStatus,
  incarnationOf,
  isJoint,
  type Member,
  type MemberChange,
  type MemberId,
  nodeIdOf,
} from '../../../raft/index.ts';
import type { MemberSettings } from '../../commands/index.ts';
import type { Table } from '../../table/index.ts';
import type { PeerHealth } from '../health/peer-health.ts';

/** What the leader knows of the members at a moment. */
export interface View extends CoreStatus {
  readonly now: number;
}

/** `demoted`: voters that stay as standbys. */
export const setVoters = (members: readonly Member[], demoted: readonly Member[] = []): MemberChange => ({
  kind: 'set-voters',
  voters: members.map(({ id }) => id),
  demoted: demoted.map(({ id }) => id),
});

export const namesOf = (members: readonly Member[]): string => members.map(({ id }) => nodeIdOf(id)).join(', ');

/** Whether the lock table has recorded a start of this member, so that it was reached once. */
export function hasStarted(member: MemberId, { views }: Table): boolean {
  const nodeId = nodeIdOf(member);
  return views.runOf(nodeId)?.incarnation === incarnationOf(member) || !views.canRecordStartOf(nodeId);
}

/** The leader first, then those that answer, the most up-to-date first. */
export function byPreference<M extends Member>(members: readonly M[], view: View, health: PeerHealth): readonly M[] {
  const rankOf = ({ id }: Member): number => {
    if (id === view.self) return Number.POSITIVE_INFINITY;
    const match = view.progress.find((peer) => peer.id === id)?.match ?? 0;
    return health.of(id).isSilent(view.now) ? match - Number.MAX_SAFE_INTEGER : match;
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
