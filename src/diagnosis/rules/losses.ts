import type { RecentLosses } from '../../gateway/index.ts';
import type { ClusterState } from '../cluster-state.ts';
import type { Finding } from '../finding.ts';
import { lossesWithinMs, type Reply } from '../observation.ts';
import { timeSpan } from '../wording.ts';

/** A holder that closes or hands over gives its locks up on purpose. */
const intended: ReadonlySet<string> = new Set(['closed', 'handed-over']);

const causes: ReadonlyMap<string, string> = new Map([
  ['expired', 'with an expired session'],
  ['abandoned', 'with a session that its holder gave up'],
  ['superseded', 'at the restart of a node'],
  ['overdue', 'by maxHold or given up by their holder'],
  ['session-closed', 'with a session that an operator closed'],
  ['force-released', 'by a forced release'],
  ['stolen', 'by steal'],
]);

const whyHidden = {
  denied: [
    'this client may not see losses',
    'run this command with a certificate or token that has the inspect permission',
  ],
  unanswered: ['no node has reported its losses in time', 'run this command again, with a longer --connect-timeout'],
} as const;

/** Locks that were lost lately. All nodes of a cluster learn of the same losses, so the one that remembers most counts. */
export const losses = ({ clusters, leader }: ClusterState): readonly Finding[] =>
  clusters.flatMap((cluster) => lossesOf(cluster, leader !== undefined));

function lossesOf(cluster: readonly Reply[], hasLeader: boolean): readonly Finding[] {
  const answers = cluster.flatMap((reply) => reply.losses ?? []);
  const [best] = answers.filter((answer) => typeof answer === 'object').toSorted((a, b) => b.count - a.count);
  if (best !== undefined) return counted(best, cluster.some(remembersWholePeriod), hasLeader);
  const reason = answers.find((answer) => typeof answer === 'string');
  if (reason === undefined) return [];
  const [message, remedy] = whyHidden[reason];
  return [{ check: 'losses', severity: 'unknown', message, remedy }];
}

/** A node forgets the oldest losses when its record is full, and knows none from before its start. */
const remembersWholePeriod = ({ losses: recent, status: { time } }: Reply): boolean =>
  typeof recent === 'object' && time !== undefined && recent.since <= time - lossesWithinMs;

function counted(
  { losses: listed, countsByCause }: RecentLosses,
  isComplete: boolean,
  hasLeader: boolean,
): readonly Finding[] {
  const counts = Object.entries(countsByCause).filter(([cause]) => !intended.has(cause));
  const total = counts.reduce((sum, [, count]) => sum + count, 0);
  if (total === 0) return [];
  const byCause = counts.map(([cause, count]) => `${count} ${causes.get(cause) ?? cause}`).join(', ');
  const last = listed.find(({ cause }) => !intended.has(cause));
  const holder = last?.session === 0 ? 'a lease or sticky hold' : `held by ${JSON.stringify(last?.label)}`;
  const example = last && `. The last was ${JSON.stringify(last.name)}, ${holder}`;
  const lost = total === 1 ? '1 lock was lost' : `${total} locks were lost`;
  const command = hasLeader ? 'holdfast locks NAME' : 'holdfast locks NAME --local';
  return [
    {
      check: 'losses',
      severity: 'warning',
      message: `${isComplete ? '' : 'at least '}${lost} in the last ${timeSpan(lossesWithinMs)}: ${byCause}${example ?? ''}`,
      remedy: `"${command}" shows who lost a lock and when, and the log of that holder names the cause`,
    },
  ];
}
