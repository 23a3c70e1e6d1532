import { each, type Metric, type NumberMetric, single } from './metric.ts';
import type { ClusterFigures } from './source.ts';

const rule = 'Of the whole cluster: aggregate it with max, never with sum.';

const gauge = (
  name: string,
  help: string,
  read: (cluster: ClusterFigures) => ReturnType<NumberMetric['read']>,
): Metric => ({
  name: `${clusterPrefix}${name}`,
  help: `${help} ${rule}`,
  type: 'gauge',
  read: ({ node }) => {
    const cluster = node?.()?.member?.cluster;
    return cluster === undefined ? [] : read(cluster);
  },
});

/** All metrics of the whole cluster begin like this. Every node reports them. */
export const clusterPrefix = 'holdfast_cluster_';

/** Metrics of the lock table and the members. */
export const clusterCatalogue: readonly Metric[] = [
  gauge('holds', 'Grants that have not ended.', ({ holds }) => single(holds)),
  gauge('waiters', 'Requests in the queues of locks.', ({ waiters }) => single(waiters)),
  gauge('oldest_wait_seconds', 'How long the oldest of these requests has been waiting.', ({ oldestWaitMs }) =>
    single(oldestWaitMs() / 1_000),
  ),
  gauge('sessions', 'Sessions of nodes and clients.', ({ sessions }) => single(sessions)),
  gauge('orphaned_holds', 'Sticky holds whose sessions have ended.', ({ orphans }) => single(orphans)),
  gauge('results', 'Results of single flights that are stored.', ({ results }) => single(results)),
  gauge('quota_used', 'How much of each quota is in use.', ({ quotas }) =>
    quotas.map(({ quota, used }) => ({ labels: { quota }, value: used })),
  ),
  gauge('quota_limit', 'The size of each quota.', ({ quotas }) =>
    quotas.map(({ quota, limit }) => ({ labels: { quota }, value: limit })),
  ),
  gauge('last_fencing_token', 'The highest fencing token so far.', ({ tokens }) => single(tokens)),
  gauge('members', 'Members by role: voter, standby or observer.', ({ members }) =>
    each('role', Object.entries(members)),
  ),
  gauge(
    'spare_voters',
    'How many more voters can fail before the majority is lost. Only the leader knows it.',
    ({ spareVoters }) => single(spareVoters),
  ),
];
