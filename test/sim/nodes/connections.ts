import { RandomStream } from '../../../src/testing/index.ts';
import type { NodeSimulation } from './node-simulation.ts';

/**
 * Blocks single connections between nodes for a while, in one or both directions: that for log entries, that for
 * heartbeats, or log entries on any connection.
 */
export function cutConnections(simulation: NodeSimulation, isOver: () => boolean): void {
  const { cluster, conditions, nodeIds } = simulation;
  if (!conditions.faults.includes('connections') || nodeIds.length < 2) return;
  const stream = new RandomStream(conditions.seed, 'cut connections');
  const recur = (): void => {
    cluster.time.at(stream.exponential(conditions.timings.electionTimeout * 4), () => {
      if (isOver()) return;
      cutOne();
      recur();
    });
  };
  const cutOne = (): void => {
    const leader = cluster.leader();
    const from = leader !== undefined && stream.chance(0.5) ? leader : stream.pick(nodeIds);
    const path = stream.pick(['bulk', 'control', 'log'] as const);
    const isMutual = stream.chance(0.5);
    const others = nodeIds.filter((id) => id !== from && stream.chance(0.7));
    for (const to of others) {
      simulation.count('blocked connections');
      cluster.cutOneWay(from, to, path);
      if (isMutual) cluster.cutOneWay(to, from, path);
    }
    cluster.time.at(stream.exponential(conditions.lasts.partition), () => {
      for (const to of others) {
        cluster.mend(from, to, path);
        cluster.mend(to, from, path);
      }
    });
  };
  recur();
}
