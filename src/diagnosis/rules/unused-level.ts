import type { ClusterState } from '../cluster-state.ts';
import type { Finding } from '../finding.ts';

/** No upgrade raises the feature level beyond that of sessions, so that step is easily forgotten. An operator who has frozen the level has decided. */
export function unusedLevel(state: ClusterState): readonly Finding[] {
  const { replies, members } = state;
  const asked = replies.filter(({ levelHold }) => levelHold !== undefined);
  if (asked.length === 0 || members.length === 0) return [];
  const used = Math.max(...replies.map(({ status }) => status.level ?? 1));
  const supported = Math.min(...members.map(({ id }) => levelKnownBy(id, state)));
  const holds = asked.map(({ levelHold }) => levelHold);
  if (supported <= used || holds.includes('held')) return [];
  const message = `the cluster is at feature level ${used}, although all members support level ${supported}`;
  if (!holds.includes('free')) {
    const remedy = 'run "holdfast level" with the admin permission, which shows whether the level is frozen';
    return [{ check: 'level', severity: 'unknown', message, remedy }];
  }
  const remedy = 'run "holdfast level --raise", or "holdfast level --hold" while a node may have to roll back';
  return [{ check: 'level', severity: 'warning', message, remedy }];
}

/** A member to which nobody is connected may return with any release. */
function levelKnownBy(nodeId: string, { replies }: ClusterState): number {
  const listed = replies.flatMap(({ status }) => status.members).filter(({ id }) => id === nodeId);
  return listed.find(({ levels }) => levels !== undefined)?.levels?.max ?? 1;
}
