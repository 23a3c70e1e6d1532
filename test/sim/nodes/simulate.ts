import type { Layer, SeedOptions, SeedResult } from '../layer.ts';
import { Workloads } from '../workloads/workloads.ts';
import { expectDiallingToEnd } from '../world/dialling.ts';
import { runWorld } from '../world/run-world.ts';
import { Administrator } from './administrator.ts';
import { BareMajority } from './bare-majority.ts';
import { Disasters } from './disasters.ts';
import { expectedEvents, rareEvents } from './expected-events.ts';
import { MemberFaults } from './member-faults.ts';
import { NodeNemesis } from './nemesis.ts';
import { drawNodeConditions, nodeFaults } from './node-conditions.ts';
import { NodeSimulation } from './node-simulation.ts';
import { Recovery } from './recovery.ts';

export const nodesLayer: Layer = {
  name: 'nodes',
  faults: nodeFaults,
  coverage: { seedsMin: 1_000, frequent: expectedEvents, rare: rareEvents },
  run: simulateNodes,
  faultsMsOf: (seed, options) => drawNodeConditions(seed, options).safetyMs,
};

/** Runs whole nodes, first with the faults of the seed, and then without faults until all rules of the recovery are checked. */
export function simulateNodes(seed: number, options: SeedOptions = {}): Promise<SeedResult> {
  const conditions = drawNodeConditions(seed, options);
  const simulation = new NodeSimulation(conditions);
  return runWorld(simulation, { layer: 'nodes', options, conditions }, async () => {
    const nemesis = new NodeNemesis(simulation);
    const disasters = new Disasters(simulation);
    const workloads = new Workloads(simulation, {
      // A restored cluster stays sealed for a session TTL, and some leases must outlast that.
      ttlMsMax: 10 * conditions.timings.electionTimeoutMs + (disasters.arePlanned ? 4 * conditions.ttl : 0),
      wasForced: (token) => simulation.lockChecker.wasForced(token),
    });
    nemesis.start();
    disasters.start();
    new Administrator(simulation, nemesis).start();
    new MemberFaults(simulation, nemesis).start();
    await simulation.pass(conditions.safetyMs);
    nemesis.stop();
    simulation.endWork();
    if (!disasters.isRestoring) await new BareMajority(simulation, nemesis).check();
    await new Recovery(simulation, nemesis).check(workloads);
    await expectDiallingToEnd(simulation);
    workloads.check();
  });
}
