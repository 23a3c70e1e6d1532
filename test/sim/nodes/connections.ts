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
    cluster.time.at(stream.exponential(conditions.timings.electionTimeoutMs * 4), () => {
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

/** Some or all peers cannot dial a node for a while, usually the leader. The connections that it opens itself work. */
export function blockDialling(simulation: NodeSimulation, isOver: () => boolean): void {
  const { cluster, conditions, nodeIds } = simulation;
  if (!conditions.faults.includes('one-way-dialling') || nodeIds.length < 2) return;
  const { electionTimeoutMs } = conditions.timings;
  const stream = new RandomStream(conditions.seed, 'blocked dialling');
  const recur = (): void => {
    cluster.time.at(stream.exponential(electionTimeoutMs * 5), () => {
      if (isOver()) return;
      blockOne();
      recur();
    });
  };
  const blockOne = (): void => {
    const leader = cluster.leader();
    const to = leader !== undefined && stream.chance(0.7) ? leader : stream.pick(nodeIds);
    const others = nodeIds.filter((id) => id !== to && stream.chance(0.8));
    if (to === leader && others.length > 0) simulation.count('leaders that cannot be dialled');
    for (const from of others) cluster.cutOneWay(from, to, 'dial');
    cluster.time.at(stream.exponential(electionTimeoutMs * 8), () => {
      for (const from of others) cluster.mend(from, to, 'dial');
    });
  };
  recur();
}
