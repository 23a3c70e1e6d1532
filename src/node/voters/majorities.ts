import type { Configuration, Member, MemberId } from '../../../raft/index.ts';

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
