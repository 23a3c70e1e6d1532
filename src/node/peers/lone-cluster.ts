/**
 * A cluster of one whose `members` lists others, none of which has ever started in it. Either it is about to admit them, or each
 * of them has run alone too, and all would grant the same locks. Its operator says with `join` that it is the first case.
 */

import { type Configuration, membersOf, nodeIdOf } from '../../../raft/index.ts';
import type { Started } from '../../commands/index.ts';
import type { Failure } from '../../gateway/index.ts';
import type { TableReader } from '../../table/index.ts';
import type { RuntimeOptions } from '../options.ts';

type Options = Pick<RuntimeOptions, 'nodeId' | 'members' | 'founders'>;

/** `starts`: those that the log has, and the table may lack. A fleet has rules of its own for rival clusters. */
export function isLoneCluster(
  { nodeId, members = {}, founders }: Options,
  configuration: Configuration,
  table: Pick<TableReader, 'runOf'>,
  starts: readonly Started[],
): boolean {
  const [only, ...more] = membersOf(configuration);
  if (founders !== undefined || only === undefined || nodeIdOf(only.id) !== nodeId || more.length > 0) return false;
  const others = Object.keys(members).filter((id) => id !== nodeId);
  const hasStarted = (id: string): boolean => table.runOf(id) !== undefined || starts.some(({ node }) => node === id);
  return others.length > 0 && !others.some(hasStarted);
}

export const loneWithoutJoin = ({ nodeId }: Options): Failure => ({
  code: 'INVALID_ARGUMENT',
  text: `node ${nodeId} has the data of a cluster of one, but members lists others that were never part of it. If they have run alone too, all would grant the same locks. ${remedy}`,
});

/** `rival` says whom the node has met. */
export const loneWithRival = ({ nodeId }: Options, rival: string): Failure => ({
  code: 'WRONG_CLUSTER',
  text: `node ${nodeId} stops, because it is a cluster of one, and has met another node that can grant the same locks (${rival}). ${remedy}`,
});

const remedy =
  'Set join (--join) on the one node whose data you keep, and empty the data directories of the others: see "From one node to three" in docs/administration.md';
