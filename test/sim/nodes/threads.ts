import { RandomStream } from '../../../src/testing/index.ts';
import { SimulatedThread } from '../../thread/simulated-thread.ts';
import type { NodeSimulation } from './node-simulation.ts';
import type { WorkerConnection } from './worker.ts';

/** With the fault `threads`, most workers reach their node or connection through the boundary to a thread. */
export function mayUseThread(simulation: NodeSimulation, connection: WorkerConnection): WorkerConnection {
  const { seed, faults, ttl: ttlMs } = simulation.conditions;
  const { time } = simulation.cluster;
  const stream = new RandomStream(seed, `thread of ${connection.name} at ${time.now}`);
  if (!faults.includes('threads') || stream.chance(0.3)) return connection;
  const thread = new SimulatedThread({
    time,
    gateway: connection.gateway,
    clock: connection.clock,
    ttlMs,
    blockMsMax: ttlMs * stream.pick([0, 1, 2, 10]),
    leadMs: stream.between(-9_000, 9_000),
  });
  thread.onKeptAlive = () => simulation.count('heartbeats of threads');
  thread.onRevoked = () => {
    if (simulation.isOver || thread.application.isStopped || stream.chance(0.2)) return;
    simulation.trace(connection.name, 'is blocked just before a revocation');
    simulation.faults.block([thread.application], ttlMs * stream.between(0.2, 1));
  };
  return { ...connection, gateway: thread.gateway, clock: thread.application, thread };
}
