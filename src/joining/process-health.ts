import { ConnectionError } from '../errors.ts';
import type { FleetConnection } from '../fleet/index.ts';
import type { MetricsFormat } from '../metrics/index.ts';
import { messageOf, systemClock } from '../platform/index.ts';
import { Health } from '../server/index.ts';
import type { NodeSettings } from '../settings.ts';

/** The health checks of a process, whether it hosts a node or not. Undefined without the option `healthListen`. */
export async function openHealth(
  { healthListen, nodeId, timings }: Pick<NodeSettings, 'healthListen' | 'nodeId' | 'timings'>,
  connection: FleetConnection,
  metrics: (format: MetricsFormat) => string,
): Promise<Health | undefined> {
  if (healthListen === undefined) return undefined;
  const health = new Health({
    ...{ listen: healthListen, clock: systemClock, metrics, diskStallTimeout: timings.diskStallTimeout },
    status: () => {
      const { node, gateway } = connection;
      if (node !== undefined) return node.status();
      const { outage, view } = gateway;
      const leader = outage === undefined ? view?.leader : undefined;
      return { nodeId, role: 'client', leader, term: 0, appliedIndex: 0, reason: outage?.text };
    },
    isReady: () => connection.outage === undefined,
    isDiskLow: () => false,
    writeMs: () => connection.node?.figures()?.member?.writeMs ?? 0,
  });
  try {
    await health.listen();
  } catch (cause) {
    throw new ConnectionError(`healthListen: ${messageOf(cause)}`, { cause });
  }
  return health;
}
