import type { ClusterState } from '../cluster-state.ts';
import type { Finding } from '../finding.ts';

/** Sticky holds whose `maxHold` does not run. All nodes of a cluster have the same, so the most recent table counts. */
export const stuckHolds = ({ clusters }: ClusterState): readonly Finding[] =>
  clusters.flatMap((cluster) => {
    const [stuck] = cluster
      .toSorted((a, b) => b.status.appliedIndex - a.status.appliedIndex)
      .flatMap(({ checkup }) => (typeof checkup === 'object' ? (checkup.stuckHolds ?? []) : []));
    return stuck === undefined || stuck.count === 0 ? [] : [findingOf(stuck.count, stuck.names)];
  });

function findingOf(count: number, names: readonly string[]): Finding {
  const listed = names.map((name) => JSON.stringify(name)).join(', ');
  const more = count > names.length ? `, and ${count - names.length} more` : '';
  const which = names.length === 0 ? '. Only administrators can see which' : `: ${listed}${more}`;
  const locks = count === 1 ? '1 lock has' : `${count} locks have`;
  return {
    check: 'stuck-holds',
    severity: 'warning',
    message: `${locks} a sticky hold whose maxHold timer is not running, because its session ended before the timer started${which}`,
    remedy:
      'from feature level 6 on, such holds end by themselves: upgrade all nodes and run "holdfast level --raise". "holdfast release" ends one now',
  };
}
