import { createHash } from 'node:crypto';
import {
  type ConfigurationAt,
  incarnationOf,
  type Member,
  type MemberId,
  nodeIdOf,
  type Restored,
} from '../../../raft/index.ts';
import type { Founders } from '../../commands/index.ts';
import type { Logger } from '../../platform/index.ts';

/** Addresses of the first members, by node id. */
export type FirstMembers = Readonly<Record<string, string>>;

export const byNodeId = (a: readonly [string, string], b: readonly [string, string]): number => (a[0] < b[0] ? -1 : 1);

/**
 * Compared by blank nodes, so that a mistake in the configuration of one node does not create a separate cluster, or one
 * whose first leader does not seal it, or waits too short before the first grant.
 */
export function hashOfMembers(
  members: FirstMembers,
  { isSealed, founders }: { readonly isSealed?: boolean | undefined; readonly founders?: Founders | undefined },
): string {
  const sorted: (readonly string[])[] = Object.entries(members).sort(byNodeId);
  if (isSealed) sorted.push(['sealed']);
  if (founders !== undefined) sorted.push(['founders', `${founders.ttlMax}`]);
  return createHash('sha256').update(JSON.stringify(sorted)).digest('hex').slice(0, 32);
}

/** The first 128 bits of the SHA-256 of the sorted member ids, which include the incarnations. */
export function clusterIdOf(voters: readonly Member[]): string {
  const ids = voters.map((voter) => voter.id).sort();
  return createHash('sha256').update(ids.join('\n')).digest('hex').slice(0, 32);
}

/** The first configuration, as long as it is the newest. */
export const genesisOf = (at: ConfigurationAt | undefined): readonly Member[] =>
  at?.index === 0 ? at.configuration.voters : [];

/** A string that identifies a set of members. */
export const memberSetDigest = (ids: readonly MemberId[]): string => [...ids].sort().join(' ');

/** A first member, as handshakes name it. */
export const genesisRow = (voter: Member): readonly [string, string, string] => [
  nodeIdOf(voter.id),
  incarnationOf(voter.id),
  voter.address,
];

/** The configuration in the log has precedence over the `members` option. */
export function warnOfOtherMembers(members: FirstMembers | undefined, restored: Restored, logger: Logger): void {
  const given = Object.keys(members ?? {}).sort();
  const logged = restored.checkpoint.configuration.configuration.voters.map((voter) => nodeIdOf(voter.id)).sort();
  if (given.length === 0 || logged.length === 0 || given.join() === logged.join()) return;
  logger.warn({ given, logged }, 'the members option differs from the log, which takes precedence');
}
