import type { Configuration, Member } from './config.ts';
import type { MemberId } from './types.ts';

/** The value that a member has reached. A member that must not count has the lowest value (0 or -Infinity). */
export type ValueOf = (id: MemberId) => number;

/** The size of a majority. */
export const majority = (members: number): number => Math.floor(members / 2) + 1;

/**
 * The largest value that a quorum has reached; -Infinity without voters. In a joint configuration both majorities
 * count.
 */
export function reachedByQuorum(configuration: Configuration, of: ValueOf): number {
  const incoming = reachedByMajority(configuration.voters, of);
  if (configuration.outgoing.length === 0) return incoming;
  return Math.min(incoming, reachedByMajority(configuration.outgoing, of));
}

/** Whether these members are a quorum. Those that are not voters do not count. */
export const isQuorum = (configuration: Configuration, members: ReadonlySet<MemberId>): boolean =>
  reachedByQuorum(configuration, (id) => (members.has(id) ? 1 : 0)) === 1;

function reachedByMajority(members: readonly Member[], of: ValueOf): number {
  // In descending order. There are so few members that insertion is faster than a sort.
  const values: number[] = [];
  for (const member of members) {
    const value = of(member.id);
    let at = values.length;
    values.push(value);
    for (; at > 0; at -= 1) {
      const above = values[at - 1] ?? value;
      if (above >= value) break;
      values[at] = above;
    }
    values[at] = value;
  }
  return values[majority(members.length) - 1] ?? Number.NEGATIVE_INFINITY;
}
