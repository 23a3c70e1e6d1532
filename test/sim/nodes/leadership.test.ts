import { expect, it } from 'vitest';
import { NodeNemesis } from './nemesis.ts';
import { drawNodeConditions, nodeFaults } from './node-conditions.ts';
import { NodeSimulation } from './node-simulation.ts';

it('L4 begins at once under a healthy leader, and under one with slow links when it has recovered', async () => {
  const drawn = drawNodeConditions(1, { without: nodeFaults, clients: 0, exclusiveOnly: true });
  const timings = { ...drawn.timings, electionTimeoutMs: 1_000, heartbeatIntervalMs: 100 };
  const simulation = new NodeSimulation({ ...drawn, nodes: 3, timings });
  const { cluster, leadership, links } = simulation;
  const sickness = (): string | undefined => cluster.runtime(cluster.leader() ?? '').status().sickness;
  const nemesis = new NodeNemesis(simulation);
  simulation.endWork();
  Object.assign(links.conditions, { delay: 1, jitter: 0 });
  await simulation.pass(10_000, () => cluster.leader() !== undefined);
  const electedAt = cluster.time.now;
  await leadership.awaitRest();
  expect(cluster.time.now).toBe(electedAt);

  links.conditions.delay = 150;
  await simulation.pass(4_000);
  nemesis.stop();
  expect(sickness()).toContain('slow links');
  await leadership.awaitRest();

  expect(sickness()).toBeUndefined();
});

it('L4 begins only after the request of an operator that the faults have delayed', async () => {
  const drawn = drawNodeConditions(1, { without: nodeFaults, clients: 0, exclusiveOnly: true });
  const simulation = new NodeSimulation({ ...drawn, nodes: 3 });
  const { cluster, leadership, links } = simulation;
  const nemesis = new NodeNemesis(simulation);
  simulation.endWork();
  Object.assign(links.conditions, { delay: 1, jitter: 0, fifo: false });
  const leader = cluster.untilReady();
  links.conditions.delay = 3_000;
  simulation.faults.transfer(cluster.followers()[0] ?? '', undefined);
  await simulation.pass(1);
  nemesis.stop();

  await leadership.awaitRest();

  expect(cluster.leader()).not.toBe(leader);
});
