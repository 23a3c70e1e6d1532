import { type Configuration, type Member, type MemberId, nodeIdOf } from '../../../raft/index.ts';

/** Why a member does not work, as a phrase that follows its name. Undefined if it works. */
export type FaultOf = (member: MemberId) => string | undefined;

export const faults = {
  disconnected: 'is not connected',
  silent: 'does not answer',
  reverted: 'has lost entries that it had stored',
  late: 'does not store new entries in time',
  stopping: 'is stopping',
} as const;

/** Includes those that are about to lose their vote. */
export const votersIn = ({ voters, outgoing }: Configuration): readonly MemberId[] => [
  ...new Set([...voters, ...outgoing].map(({ id }) => id)),
];

/** How many of the voters that count can fail. Negative if they are no majority. */
export function spareAmong({ voters, outgoing }: Configuration, counts: (voter: MemberId) => boolean): number {
  const spareOf = (members: readonly Member[]): number =>
    members.filter(({ id }) => counts(id)).length - (Math.floor(members.length / 2) + 1);
  // While one set of voters replaces another, both need a majority.
  return outgoing.length === 0 ? spareOf(voters) : Math.min(spareOf(voters), spareOf(outgoing));
}

/** One clause for each of these members that has a fault, such as "b is not connected". */
export const describeFaults = (members: readonly MemberId[], faultOf: FaultOf): readonly string[] =>
  members.flatMap((member) => {
    const fault = faultOf(member);
    return fault === undefined ? [] : [`${nodeIdOf(member)} ${fault}`];
  });
