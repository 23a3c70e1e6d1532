import { type Member, nodeIdOf } from '../../../raft/index.ts';
import type { Founders } from '../../commands/index.ts';
import type { Failure } from '../../gateway/index.ts';

/** A fleet shrinks by itself to no fewer voters. Two would survive no failure. */
export const fleetVotersMin = 3;

/** The most voters that can have other names than the founders: always fewer than a majority. */
const othersMax = (voters: number): number => Math.floor(voters / 2);

export const isFounder = ({ id }: Member, { nodeIds }: Founders): boolean => nodeIds.includes(nodeIdOf(id));

/**
 * Whether these members may be the voters. Otherwise the founders could lose their disks and found a second cluster while
 * the others go on with the first.
 */
export function areEnoughFounders(voters: readonly Member[], founders: Founders | undefined): boolean {
  if (founders === undefined) return true;
  return voters.filter((voter) => !isFounder(voter, founders)).length <= othersMax(voters.length);
}

/**
 * Chooses `count` voters from candidates in order of preference, with as many founders as are needed. If there are too few,
 * the first ones are returned, which `areEnoughFounders` refuses.
 */
export function chooseVoters<M extends Member>(
  candidates: readonly M[],
  count: number,
  founders: Founders | undefined,
): readonly M[] {
  if (founders === undefined) return candidates.slice(0, count);
  let others = 0;
  const suitable = candidates.filter((candidate) => {
    if (isFounder(candidate, founders)) return true;
    others += 1;
    return others <= othersMax(count);
  });
  return (suitable.length < count ? candidates : suitable).slice(0, count);
}

/** The most voters that this many founders allow. */
export const votersMax = (founders: Founders | undefined): number =>
  founders === undefined ? Number.POSITIVE_INFINITY : 2 * founders.nodeIds.length - 1;

/**
 * Why the option `onlyFoundersVote` refuses to go from the `present` voters to the `next`; undefined if it does not. Until a
 * fleet is converted, the votes that others have can still pass among them.
 */
export function refusalOfOthers(
  present: readonly Member[],
  next: readonly Member[],
  founders: Founders,
): Failure | undefined {
  const othersIn = (voters: readonly Member[]): number => voters.filter((voter) => !isFounder(voter, founders)).length;
  if (othersIn(next) <= othersIn(present)) return undefined;
  const rule = `only the founders (${founders.nodeIds.join(', ')}) vote`;
  const text = `${rule}, because the leader has the option onlyFoundersVote (--only-founders-vote)`;
  return { code: 'INVALID_ARGUMENT', text };
}

/** Why these voters are refused. */
export function tooFewFounders(voters: readonly Member[], founders: Founders): Failure {
  const others = voters.filter((voter) => !isFounder(voter, founders)).map(({ id }) => nodeIdOf(id));
  const rule = `at most ${othersMax(voters.length)} of ${voters.length} voters can be nodes other than the founders`;
  const text = `${rule} (${founders.nodeIds.join(', ')}), and these would be ${others.join(', ')}`;
  return { code: 'INVALID_ARGUMENT', text: `${text}: start a missing founder and add it first` };
}
