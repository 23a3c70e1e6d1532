import { type Configuration, type MemberId, membersOf, nodeIdOf } from '../../../raft/index.ts';
import { firstLevel, type LevelRange } from '../../commands/index.ts';
import type { MemberBelow } from '../../gateway/index.ts';
import type { Hello, Refused } from '../../transport/index.ts';

/** What counts for a node that announces no levels. The handshake refuses it. */
const unannounced: LevelRange = { min: firstLevel, max: firstLevel };

/** The levels of the node that introduced itself. */
export const levelsOf = ({ levels = unannounced }: Pick<Hello, 'levels'>): LevelRange => levels;

/** How the connected members have introduced themselves. */
export interface Introductions {
  readonly self: MemberId;
  introductionOf(member: MemberId): Hello | undefined;
}

/**
 * The members that may not know this level. Only introductions on connections that are open now
 * count: a member that is not connected may have been started with an earlier version since.
 */
export function membersBelow(
  level: number,
  configuration: Configuration,
  members: Introductions,
): readonly MemberBelow[] {
  return membersOf(configuration).flatMap(({ id }) => {
    if (id === members.self) return [];
    const hello = members.introductionOf(id);
    if (hello !== undefined && levelsOf(hello).max >= level) return [];
    return [{ nodeId: nodeIdOf(id), isConnected: hello !== undefined }];
  });
}

/** Why a node cannot be in a cluster of this level; undefined if it can. */
export function refusalOfLevels(hello: Hello, level: number): Refused | undefined {
  const { min, max } = levelsOf(hello);
  if (min <= level && level <= max) return undefined;
  const knows =
    max < level ? `only up to level ${max}: install a newer` : `only from level ${min} on: install an earlier`;
  const text = `the cluster is at feature level ${level}, and node ${hello.nodeId} supports ${knows} release of holdfast on it`;
  return { code: 'PROTOCOL', text };
}
