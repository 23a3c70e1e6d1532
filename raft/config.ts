import type { LogIndex, MemberId } from './types.ts';

export interface Member {
  readonly id: MemberId;
  /** `host:port`. It may change from one configuration to the next; only `id` identifies a member. */
  readonly address: string;
}

/** A member that replicates the log but does not vote. */
export interface Learner extends Member {
  /**
   * The voter that this learner will replace. Once the learner has caught up, the current leader makes the replacement
   * through a joint configuration, even if another leader started it.
   */
  readonly replaces: MemberId | undefined;
}

/**
 * The members of the cluster. The configuration is joint while `outgoing` is not empty: a quorum then needs a majority
 * of both `voters` and `outgoing` (dissertation, 4.3).
 */
export interface Configuration {
  readonly voters: readonly Member[];
  /** The previous voters during a joint configuration; otherwise empty. */
  readonly outgoing: readonly Member[];
  readonly learners: readonly Learner[];
}

/** A configuration and the index of the log entry that set it (0 for the initial configuration). */
export interface ConfigurationAt {
  readonly index: LogIndex;
  readonly configuration: Configuration;
}

export const isJoint = (configuration: Configuration): boolean => configuration.outgoing.length > 0;

/** Every member once, voters first. */
export function membersOf(configuration: Configuration): readonly Member[] {
  if (configuration.outgoing.length === 0 && configuration.learners.length === 0) return configuration.voters;
  const seen = new Map<MemberId, Member>();
  for (const member of [...configuration.voters, ...configuration.outgoing, ...configuration.learners]) {
    if (!seen.has(member.id)) seen.set(member.id, member);
  }
  return [...seen.values()];
}

export const isVoter = (configuration: Configuration, id: MemberId): boolean =>
  configuration.voters.some((voter) => voter.id === id) || configuration.outgoing.some((voter) => voter.id === id);
