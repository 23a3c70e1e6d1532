import { RandomStream } from '../../../src/testing/index.ts';
import { drawSickness, sicknessKinds } from '../sickness.ts';
import { SickMachines } from '../world/sick-machines.ts';
import type { NodeSimulation } from './node-simulation.ts';

export function sickMachinesOf(simulation: NodeSimulation, restart: (nodeId: string) => void): SickMachines {
  const { cluster, conditions, workers } = simulation;
  return new SickMachines(cluster, new RandomStream(conditions.seed, 'sick machines'), {
    clocksOf: (nodeId) => {
      const application = workers.get(nodeId)?.thread?.application;
      return application === undefined ? [cluster.clock(nodeId)] : [cluster.clock(nodeId), application];
    },
    crash: (nodeId) => simulation.kill(nodeId),
    restart,
  });
}

/** With the fault `sicknesses`, one machine after the other is sick for a long time, and now and then two at once. */
export function spreadSicknesses(simulation: NodeSimulation, restart: (nodeId: string) => void): void {
  const { cluster, conditions, nodeIds, gateways } = simulation;
  if (!conditions.faults.includes('sicknesses')) return;
  const { electionTimeoutMs } = conditions.timings;
  const machines = sickMachinesOf(simulation, restart);
  const stream = new RandomStream(conditions.seed, 'choice of sicknesses');
  const infectOne = (): void => {
    const leftMs = conditions.safetyMs - 1 - cluster.time.now;
    if (leftMs <= 0) return;
    const leader = cluster.leader();
    const victim = [leader, leader, gateways[0]?.view?.nodeId].at(stream.int(0, 3)) ?? stream.pick(nodeIds);
    const sickness = drawSickness(stream, stream.pick(sicknessKinds), electionTimeoutMs);
    const ms = electionTimeoutMs * stream.between(4, 15);
    cluster.time.at(ms * stream.between(0.6, 1.3), infectOne);
    if (machines.sicknessOf(victim) !== undefined) return;
    simulation.count(`sickness: ${sickness.kind}`);
    if (victim === leader) simulation.count('sick leaders');
    simulation.trace(victim, 'gets sick', sickness);
    machines.infect(victim, sickness, Math.min(ms, leftMs));
  };
  cluster.time.at(electionTimeoutMs * stream.between(1, 4), infectOne);
}
