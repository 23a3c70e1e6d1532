import { expect, it } from 'vitest';
import { NodeNemesis } from './nemesis.ts';
import { drawNodeConditions, nodeFaults } from './node-conditions.ts';
import { NodeSimulation } from './node-simulation.ts';
import { Recovery } from './recovery.ts';

/** Three nodes that have no leader yet, and a client that has found their cluster. */
async function founding() {
  const drawn = drawNodeConditions(1, { without: nodeFaults, exclusiveOnly: true });
  const timings = { ...drawn.timings, electionTimeoutMs: 1_000, heartbeatIntervalMs: 100 };
  const simulation = new NodeSimulation({ ...drawn, nodes: 3, clients: 1, timings });
  const [gateway] = simulation.gateways;
  if (gateway === undefined) throw new Error('there is no client');
  simulation.endWork();
  Object.assign(simulation.links.conditions, { delay: 1, jitter: 0 });
  await simulation.pass(1_000, () => gateway.clusterId !== undefined);
  expect([gateway.clusterId, simulation.checker.committedIndex]).toEqual([expect.any(String), 0]);
  return { simulation, gateway };
}

it('the recovery restarts a client whose first cluster was given up before its first commit', async () => {
  const { simulation, gateway } = await founding();
  for (const nodeId of simulation.nodeIds) {
    simulation.machines.markDamaged(nodeId);
    simulation.kill(nodeId);
    simulation.cluster.disks.get(nodeId)?.damage('a checksum does not hold');
  }

  await new Recovery(simulation, new NodeNemesis(simulation)).check();

  const { clusterId } = simulation.cluster.runtime('n1').status();
  expect(gateway.clusterId).not.toBe(clusterId);
  expect(simulation.gateways.map((each) => each.clusterId)).toEqual([clusterId]);
});

it('a client is not restarted if its cluster has committed an entry, even if another has taken its place', async () => {
  const { simulation, gateway } = await founding();
  const { cluster, nodeIds } = simulation;
  const serve = (): boolean => nodeIds.every((id) => cluster.runtime(id).isReady);
  expect(await simulation.pass(10_000, serve)).toBe(true);
  for (const nodeId of nodeIds) {
    simulation.kill(nodeId);
    cluster.disks.get(nodeId)?.wipe();
  }
  simulation.newCluster();
  for (const nodeId of nodeIds) simulation.start(nodeId);
  expect(await simulation.pass(10_000, serve)).toBe(true);

  simulation.restartClientsOfAbandonedFoundings();

  expect(gateway.clusterId).not.toBe(cluster.runtime('n1').status().clusterId);
  expect(simulation.gateways[0] === gateway).toBe(true);
});
