import { setTimeout as pause } from 'node:timers/promises';
import type { Cluster } from './cluster.ts';
import type { FaultName, Sizes } from './settings.ts';

/**
 * Resolves when the cluster has a leader after the fault. If a node is then still out, the result brings it back.
 */
type Fault = (cluster: Cluster, sizes: Sizes) => Promise<(() => Promise<void>) | undefined>;

export const faults: Readonly<Record<FaultName, Fault>> = {
  kill: async (cluster) => {
    const leader = await cluster.leader();
    await leader.kill();
    await cluster.leader();
    return () => leader.start();
  },
  freeze: async (cluster) => {
    const leader = await cluster.leader();
    leader.freeze();
    await cluster.leader();
    return () => leader.thaw();
  },
  rolling: async (cluster, { pauseMs, killAfterMs }) => {
    for (const [at, node] of cluster.nodes.entries()) {
      if (at > 0) await pause(pauseMs);
      await node.stop(killAfterMs);
      await node.start();
    }
    await cluster.leader();
    return undefined;
  },
};
