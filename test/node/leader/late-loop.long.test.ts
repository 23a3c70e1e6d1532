import { expect, it } from 'vitest';
import { grantedTo, openOn, readyCluster, three } from '../client.ts';
import { digestOf } from '../forwarding/lagging-follower.ts';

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
  const { cluster, leader, followers } = readyCluster();
  const heard: string[] = [];
  cluster.logged = (nodeId, text) => {
    if (text.includes('event loop')) heard.push(nodeId);
  };

  block(cluster, leader, { blockedMs: 450, freeMs: 150, times: 30 });

  expect(followers).toContain(cluster.leader());
  expect(heard).toEqual([leader]);
});

it('leadership stays if all processes are equally busy', () => {
  const { cluster, leader } = readyCluster();
  const { term } = cluster.runtime(leader).status();

  for (let time = 0; time < 200; time += 1) {
    for (const id of three) cluster.pause(id);
    cluster.time.advance(450);
    for (const id of three) cluster.resume(id);
    cluster.time.advance(150);
  }

  expect(cluster.runtime(leader).status()).toMatchObject({ role: 'leader', term });
});

it('a leader whose event loop is only occasionally late keeps leading', () => {
  const { cluster, leader } = readyCluster();

  block(cluster, leader, { blockedMs: 450, freeMs: 2_000, times: 50 });

  expect(cluster.leader()).toBe(leader);
});

it('a follower that catches up applies its entries in short turns that follow each other at once', () => {
  const { cluster, leader, followers } = readyCluster();
  const [lagging] = followers;
  const client = openOn(cluster, leader, 1, { isHome: false, ttlMs: 3_600_000 });
  for (let n = 0; n < 600; n += 1) grantedTo(cluster, client, `lock-${n}`);
  cluster.time.advance(500);
  const { appliedIndex: last } = cluster.runtime(leader).status();
  cluster.kill(lagging);
  cluster.start(lagging);
  const turns: { readonly entries: number; readonly at: number }[] = [];
  let applied = 0;
  const hasCaughtUp = (): boolean => {
    const { appliedIndex } = cluster.runtime(lagging).status();
    if (appliedIndex > applied) turns.push({ entries: appliedIndex - applied, at: cluster.time.now });
    applied = appliedIndex;
    return applied >= last;
  };

  cluster.time.until(hasCaughtUp, 10_000, `${lagging} has caught up`);

  expect(Math.max(...turns.map(({ entries }) => entries))).toBeLessThan(256);
  expect(new Set(turns.map(({ at }) => at)).size).toBe(1);
  cluster.time.advance(1_000);
  expect(digestOf(cluster, lagging)).toBe(digestOf(cluster, leader));
});

it('a follower whose event loop takes 100 ms per round keeps up with 2,000 entries per second', () => {
  const { cluster, leader, followers } = readyCluster();
  const [busy] = followers;
  openOn(cluster, busy, 2);
  const clock = cluster.clock(busy);
  clock.soon = (run) => void clock.after(100, run);
  const load = openOn(cluster, leader, 1, { ttlMs: 3_600_000 });
  const lags: number[] = [];

  for (let step = 1; step <= 6_000; step += 1) {
    load.release('none', 1);
    cluster.time.advance(0.5);
    const { commitIndex, appliedIndex } = cluster.runtime(busy).status();
    if (step % 2_000 === 0) lags.push(commitIndex - appliedIndex);
  }

  expect(Math.max(...lags)).toBeLessThan(500);
});
