import { RandomStream } from '../../../src/testing/index.ts';
import type { NodeSimulation } from './node-simulation.ts';

/** The probability that the wall clock is corrected afterwards, as NTP does. */
const setRightChance = 0.6;

/**
 * Stops virtual machines together with all their clocks, as a host does to move or save them. It has its own random
 * stream, so that it does not change the other values of a seed.
 */
export function freezeMachines(simulation: NodeSimulation, isOver: () => boolean): void {
  const { conditions, cluster } = simulation;
  const stream = new RandomStream(conditions.seed, 'frozen machines');
  const everyMs = conditions.timings.electionTimeoutMs * stream.logUniform(4, 16);
  if (!conditions.faults.includes('suspends') || !stream.chance(0.6)) return;
  const next = (): void => {
    cluster.time.at(stream.exponential(everyMs), () => {
      if (isOver()) return;
      freezeOne(simulation, stream, isOver);
      next();
    });
  };
  next();
}

function freezeOne(simulation: NodeSimulation, stream: RandomStream, isOver: () => boolean): void {
  const running = [...simulation.workers.values()].filter(({ isAlive, isStopped }) => isAlive && !isStopped);
  if (running.length === 0) return;
  const { clock, name } = stream.pick(running);
  // In most cases long enough for the session to end.
  const ms = simulation.conditions.ttl * stream.logUniform(0.2, 4);
  simulation.count('pauses');
  simulation.trace(name, 'is frozen');
  clock.freeze();
  simulation.cluster.time.at(ms, () => {
    if (isOver()) return;
    simulation.trace(name, 'thaws');
    clock.resume();
    if (!stream.chance(setRightChance)) return;
    simulation.cluster.time.at(stream.exponential(simulation.conditions.ttl / 4), () => clock.stepWall(ms));
  });
}
