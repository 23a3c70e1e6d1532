import { dialling } from '../../../src/client/choice/thresholds.ts';
import type { World } from './world.ts';

/** What a search with the fault `slow-accepts` must reach. */
export const queueEvents = [
  'nodes that are slow to accept',
  'connections served after their step limit',
  'abandoned connections taken from a queue',
] as const;

/** After the faults all queues empty, and no client keeps more than its connection and a spare one. */
export function expectDiallingToEnd(world: World): Promise<void> {
  const { cluster, proxy } = world;
  return world.expectNone('L12', 2 * dialling.keepMs, () => [
    ...world.nodeIds
      .filter((nodeId) => cluster.isAlive(nodeId) && cluster.queue(nodeId).length > 0)
      .map((nodeId) => `connections wait at ${nodeId}`),
    ...world.clients
      .filter(({ name }) => proxy.connectionsOf(name) > 2)
      .map(({ name }) => `${name} has ${proxy.connectionsOf(name)} connections`),
  ]);
}
