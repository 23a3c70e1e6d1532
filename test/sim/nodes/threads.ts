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
    thread.application.pause();
    time.at(ttlMs * stream.between(0.2, 1), () => thread.application.unpause());
  };
  return { ...connection, gateway: thread.gateway, clock: thread.application, thread };
}

/** Blocks the applications of workers, or pauses their threads. The other side goes on. */
export function pauseSides(simulation: NodeSimulation, isOver: () => boolean): void {
  const { cluster, conditions, workers } = simulation;
  if (!conditions.faults.includes('threads')) return;
  const stream = new RandomStream(conditions.seed, 'paused sides');
  const everyMs = conditions.ttl * stream.logUniform(0.2, 2);
  const recur = (): void => {
    cluster.time.at(stream.exponential(everyMs), () => {
      if (isOver()) return;
      pauseOne();
      recur();
    });
  };
  const pauseOne = (): void => {
    const running = [...workers.values()].filter(({ isAlive, isStopped }) => isAlive && !isStopped);
    if (running.length === 0) return;
    const { name, thread } = stream.pick(running);
    if (thread === undefined) return;
    const isBlock = stream.chance(0.75);
    const clock = isBlock ? thread.application : thread.clock;
    simulation.count(isBlock ? 'blocked applications' : 'paused threads');
    simulation.trace(name, isBlock ? 'is blocked' : 'has its thread paused');
    clock.pause();
    cluster.time.at(conditions.ttl * stream.logUniform(0.1, 4), () => {
      if (isOver()) return;
      simulation.trace(name, isBlock ? 'is blocked no longer' : 'has its thread resumed');
      clock.unpause();
    });
  };
  recur();
}
