import type { MetricsSource } from '../../metrics/index.ts';
import type { NodeEnvironment } from './node-environment.ts';

/** The metrics of a node with this id, without those of the sessions in its process. */
export const measuredNode = (host: Pick<NodeEnvironment, 'runtime' | 'figures'>, name: string): MetricsSource => ({
  type: 'node',
  name,
  sessions: undefined,
  clusterId: () => host.runtime.status().clusterId,
  node: () => host.figures(),
});
