import type { MetricsSource } from '../../metrics/index.ts';
import type { Host } from './host.ts';

/** The metrics of the node with this id, without those of the sessions in its process. */
export const measuredNode = (host: Pick<Host, 'node'>, name: string): MetricsSource => ({
  type: 'node',
  name,
  sessions: undefined,
  clusterId: () => host.node?.status()?.clusterId,
  node: () => host.node?.figures(),
});

/** The same for a process that has a node only at times. Its labels stay those of a client when its role changes. */
export const measuredFleetProcess = (host: Pick<Host, 'gateway' | 'node'>, name: string): MetricsSource => ({
  type: 'client',
  name,
  sessions: undefined,
  clusterId: () => host.gateway.clusterId,
  node: () => host.node?.figures(),
});
