import { RandomStream } from '../../../src/testing/index.ts';
import type { NodeSimulation } from './node-simulation.ts';

/** The probability that clients move at all in a run. */
const movesChance = 0.3;

/**
 * Lets clients change between a single node, like processes that share the node of their machine, and all nodes. They must
 * keep their locks. It has its own random stream, so that it does not change the other values of a seed. The returned
 * function ends it.
 */
export function moveClients(simulation: NodeSimulation): () => void {
  const { conditions, cluster, directGateways: gateways } = simulation;
  const stream = new RandomStream(conditions.seed, 'moves of clients');
  const everyMs = conditions.timings.electionTimeoutMs * stream.logUniform(1, 8);
  const everywhere = { endpoints: Object.values(cluster.members) };
  if (gateways.length === 0 || !stream.chance(movesChance)) return () => undefined;
  let isOver = false;
  const next = (): void => {
    cluster.time.at(stream.exponential(everyMs), () => {
      if (isOver) return;
      simulation.count('moves of clients');
      const one = { endpoints: [stream.pick([...cluster.addresses.values()])], isFixed: true };
      stream.pick(gateways).redirect(stream.chance(0.7) ? one : everywhere);
      next();
    });
  };
  next();
  return () => {
    isOver = true;
    for (const gateway of gateways) gateway.redirect(everywhere);
  };
}
