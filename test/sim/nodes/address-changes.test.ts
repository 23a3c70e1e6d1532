import { expect, it } from 'vitest';
import { drawNodeConditions, nodeFaults } from './node-conditions.ts';
import { NodeSimulation } from './node-simulation.ts';

it('a member that has joined is given all addresses when it moves, and may get a single contact when it stays', () => {
  const drawn = drawNodeConditions(1, { without: nodeFaults, clients: 0, exclusiveOnly: true });
  const network = { ...drawn.network, delay: 1, jitter: 0 };
  const simulation = new NodeSimulation({ ...drawn, network, nodes: 3, faults: ['moves', 'single-contacts'] });
  const { cluster } = simulation;
  const { membersFor } = cluster;
  const addressCounts = { moved: new Set<number>(), stayed: new Set<number>() };
  simulation.endWork();
  cluster.untilReady();
  cluster.joining.add('n3');
  let former = cluster.addresses.get('n3');
  cluster.membersFor = (nodeId) => {
    const [members, address] = [membersFor(nodeId), cluster.addresses.get(nodeId)];
    addressCounts[address === former ? 'stayed' : 'moved'].add(Object.keys(members).length);
    former = address;
    return members;
  };

  for (let restart = 0; restart < 12; restart += 1) {
    simulation.kill('n3');
    simulation.restart('n3');
    cluster.untilReady();
  }

  expect([...addressCounts.moved]).toEqual([3]);
  expect(addressCounts.stayed).toContain(1);
});
