import { quotaShortageOf } from '../../gateway/index.ts';
import type { ClusterState } from '../cluster-state.ts';
import type { Finding } from '../finding.ts';
import type { Reply } from '../observation.ts';

/** Quotas that are full, or almost. All nodes of a cluster share them, so the most recent table that is reported counts. */
export const quotas = ({ clusters }: ClusterState): readonly Finding[] => clusters.flatMap(findingsOf);

function findingsOf(cluster: readonly Reply[]): readonly Finding[] {
  const reports = cluster
    .toSorted((one, other) => other.status.appliedIndex - one.status.appliedIndex)
    .map((reply) => reply.checkup?.quotas);
  const newest = reports.filter((report) => typeof report === 'object').find(({ length }) => length > 0);
  if (newest === undefined) return reports.includes('denied') ? [denied] : [];
  return newest
    .flatMap((usage) => quotaShortageOf(usage) ?? [])
    .map(({ refusesCalls, message, remedy }) => ({
      check: 'quota',
      severity: refusesCalls ? 'error' : 'warning',
      message,
      remedy,
    }));
}

const denied: Finding = {
  check: 'quota',
  severity: 'unknown',
  message: 'this client may not see how full the quotas are',
  remedy: 'run this command with the admin permission, or with inspect for all names',
};
