import { expect, it } from 'vitest';
import { readyCluster, three } from './client.ts';

type Cluster = ReturnType<typeof readyCluster>['cluster'];

/** Blocks the event loop of a node again and again, too briefly for an election. */
function block(cluster: Cluster, nodeId: string, { blockedMs, freeMs, times }: Readonly<Record<string, number>>): void {
  for (let time = 0; time < (times ?? 0); time += 1) {
    cluster.pause(nodeId);
    cluster.time.advance(blockedMs ?? 0);
    cluster.resume(nodeId);
    cluster.time.advance(freeMs ?? 0);
  }
}

it('a leader whose event loop is repeatedly blocked transfers leadership, and reports why', () => {
  const { cluster, leader } = readyCluster();
  const heard: string[] = [];
  cluster.logged = (nodeId, text) => {
    if (text.includes('event loop')) heard.push(nodeId);
  };

  block(cluster, leader, { blockedMs: 450, freeMs: 150, times: 30 });

  expect(cluster.leader()).not.toBe(leader);
  expect(heard).toEqual([leader]);
});

it('leadership does not move around for ever if all processes are busy', () => {
  const { cluster } = readyCluster();
  let handOvers = 0;
  cluster.logged = (_, text) => {
    if (text.includes('event loop')) handOvers += 1;
  };

  for (let time = 0; time < 200; time += 1) {
    for (const id of three) cluster.pause(id);
    cluster.time.advance(450);
    for (const id of three) cluster.resume(id);
    cluster.time.advance(150);
  }

  expect(handOvers).toBeGreaterThan(0);
  expect(handOvers).toBeLessThanOrEqual(three.length);
});

it('a leader whose event loop is only occasionally late keeps leading', () => {
  const { cluster, leader } = readyCluster();

  block(cluster, leader, { blockedMs: 450, freeMs: 2_000, times: 50 });

  expect(cluster.leader()).toBe(leader);
});
