import { expect, it } from 'vitest';
import { BareMajority } from './bare-majority.ts';
import { NodeNemesis } from './nemesis.ts';
import { drawNodeConditions, nodeFaults } from './node-conditions.ts';
import { NodeSimulation } from './node-simulation.ts';

it('L7 expects no grant of a majority whose nodes are all still blank', async () => {
  const drawn = drawNodeConditions(1, { without: nodeFaults, clients: 0, exclusiveOnly: true });
  const simulation = new NodeSimulation({ ...drawn, nodes: 3, faults: ['bare-majority'] });
  // As if the third node had founded the cluster, and the other two had not heard of it.
  simulation.machines.areQuorum = (nodeIds) => nodeIds.length >= 2;

  await new BareMajority(simulation, new NodeNemesis(simulation)).check();

  expect(simulation.cluster.time.now).toBe(0);
});
