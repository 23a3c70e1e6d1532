import { type Configuration, isJoint, type Learner, type Member, membersOf } from './config.ts';
import { isWritable } from './config-codec.ts';
import type { Refusal } from './effects.ts';
import type { MemberId } from './types.ts';

/**
 * Why `member` may not replace `replaces` now; undefined if it may. A learner that failed before it became a voter can
 * itself be replaced: otherwise it would block all further changes.
 */
export function replacementError(
  configuration: Configuration,
  member: Member,
  replaces: MemberId,
): Refusal | undefined {
  const waiting = waitingLearner(configuration);
  if (isJoint(configuration)) return 'change-in-progress';
  if (waiting !== undefined && (waiting.replaces !== replaces || waiting.id === member.id)) return 'change-in-progress';
  if (!configuration.voters.some((voter) => voter.id === replaces)) return 'bad-change';
  return membersOf(configuration).some((known) => known.id === member.id) ? 'bad-change' : undefined;
}

/** The first step of a replacement. It removes an earlier learner for the same voter. */
export function withLearner(configuration: Configuration, member: Member, replaces: MemberId): Configuration {
  const others = configuration.learners.filter((learner) => learner.replaces !== replaces);
  return { ...configuration, learners: [...others, { id: member.id, address: member.address, replaces }] };
}

/** Why the address of `member` may not change now; undefined if it may. Not allowed during a replacement. */
export function refusalOfAddress(configuration: Configuration, member: Member): Refusal | undefined {
  if (isJoint(configuration) || waitingLearner(configuration) !== undefined) return 'change-in-progress';
  const known = membersOf(configuration).find(({ id }) => id === member.id);
  const isNews = known !== undefined && known.address !== member.address;
  return isNews && isWritable(member.address) ? undefined : 'bad-change';
}

/** A change of members other than a replacement. */
export type MemberChange =
  /** `member` replicates the log and does not vote. */
  | { readonly kind: 'add-learner'; readonly member: Member }
  | { readonly kind: 'remove-learner'; readonly member: MemberId }
  /**
   * Exactly these members vote: present voters and learners. One joint configuration leads from the old set to the new
   * one, however many members differ. Voters that are not listed leave the cluster, but those in `demoted` stay as
   * learners. The log does not record that intent, so it is lost if another leader completes the change.
   */
  | { readonly kind: 'set-voters'; readonly voters: readonly MemberId[]; readonly demoted?: readonly MemberId[] };

/** Why `change` is not possible now; undefined if it is. `hasCaughtUp` tells whether a learner can vote. */
export function refusalOfChange(
  configuration: Configuration,
  change: MemberChange,
  hasCaughtUp: (id: MemberId) => boolean,
): Refusal | undefined {
  const waiting = waitingLearner(configuration);
  // A newcomer that has failed could otherwise block all changes.
  const isAbandoned = change.kind === 'remove-learner' && change.member === waiting?.id;
  if (isJoint(configuration) || (waiting !== undefined && !isAbandoned)) return 'change-in-progress';
  const isLearner = (id: MemberId): boolean => configuration.learners.some((learner) => learner.id === id);
  const votes = (id: MemberId): boolean => configuration.voters.some((voter) => voter.id === id);
  switch (change.kind) {
    case 'add-learner': {
      const { id, address } = change.member;
      return isLearner(id) || votes(id) || !isWritable(address) ? 'bad-change' : undefined;
    }
    case 'remove-learner':
      return isLearner(change.member) ? undefined : 'bad-change';
    case 'set-voters': {
      const { voters } = change;
      const isKnown = voters.every((id) => votes(id) || isLearner(id)) && new Set(voters).size === voters.length;
      // A set without any present voter is a mistake: the present ones could not even tell what became of the cluster.
      if (!isKnown || !voters.some(votes) || haveSameIds(configuration.voters, memberList(configuration, voters))) {
        return 'bad-change';
      }
      return voters.every((id) => votes(id) || hasCaughtUp(id)) ? undefined : 'not-caught-up';
    }
    default:
      return change satisfies never;
  }
}

/** The configuration that begins the change. Call it only if nothing refuses the change. */
export function withChange(configuration: Configuration, change: MemberChange): Configuration {
  const { voters, learners } = configuration;
  switch (change.kind) {
    case 'add-learner': {
      const { id, address } = change.member;
      return { ...configuration, learners: [...learners, { id, address, replaces: undefined }] };
    }
    case 'remove-learner':
      return { ...configuration, learners: learners.filter(({ id }) => id !== change.member) };
    case 'set-voters': {
      const others = learners.filter(({ id }) => !change.voters.includes(id));
      return { voters: memberList(configuration, change.voters), outgoing: voters, learners: others };
    }
    default:
      return change satisfies never;
  }
}

/** These members, present voters first. */
const memberList = (configuration: Configuration, ids: readonly MemberId[]): readonly Member[] =>
  membersOf(configuration)
    .filter(({ id }) => ids.includes(id))
    .map(({ id, address }) => ({ id, address }));

/** The same members in the same order, with the new address of `member`. */
export function withAddress(configuration: Configuration, { id, address }: Member): Configuration {
  const updated = <M extends Member>(member: M): M => (member.id === id ? { ...member, address } : member);
  return {
    voters: configuration.voters.map(updated),
    outgoing: configuration.outgoing.map(updated),
    learners: configuration.learners.map(updated),
  };
}

/**
 * Whether `next` is a valid successor of `former`. The set of voters changes only through a joint configuration, which
 * needs both majorities (dissertation, 4.3). Any successor is valid if `former` has no voters.
 */
export function mayFollow(former: Configuration, next: Configuration): boolean {
  if (former.voters.length === 0) return true;
  return haveSameIds(former.voters, isJoint(next) && !isJoint(former) ? next.outgoing : next.voters);
}

function haveSameIds(some: readonly Member[], others: readonly Member[]): boolean {
  const ids = new Set(some.map(({ id }) => id));
  return ids.size === others.length && others.every(({ id }) => ids.has(id));
}

/** The configuration that ends a joint one. `demoted`: outgoing voters that stay as learners. */
export function afterJoint({ voters, learners }: Configuration, demoted: readonly Member[]): Configuration {
  const added = demoted.map(({ id, address }) => ({ id, address, replaces: undefined }));
  return { voters, outgoing: [], learners: [...learners, ...added] };
}

/** The joint configuration of a replacement, as soon as its learner has caught up. */
export function jointOfReplacement(
  configuration: Configuration,
  hasCaughtUp: (id: MemberId) => boolean,
): Configuration | undefined {
  const learner = waitingLearner(configuration);
  return learner !== undefined && hasCaughtUp(learner.id) ? withJoint(configuration, learner) : undefined;
}

/** The learner votes in place of the voter that it replaces. The old majority is still needed too. */
function withJoint(configuration: Configuration, learner: Learner): Configuration {
  const newcomer: Member = { id: learner.id, address: learner.address };
  return {
    voters: configuration.voters.map((voter) => (voter.id === learner.replaces ? newcomer : voter)),
    outgoing: configuration.voters,
    learners: configuration.learners.filter((other) => other.id !== learner.id),
  };
}

/** The learner of the replacement that is under way. No other change begins while there is one. */
export function waitingLearner(configuration: Configuration): Learner | undefined {
  return configuration.learners.find((learner) => learner.replaces !== undefined);
}
