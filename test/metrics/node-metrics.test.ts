import { afterEach, describe, expect, it } from 'vitest';
import { closeAll, start } from './clusters.ts';
import { parseText, totalOf } from './parse-text.ts';

afterEach(closeAll);

type Cluster = Awaited<ReturnType<typeof start>>;

const at = (cluster: Cluster, nodeId: string, name: string, labels: Readonly<Record<string, string>> = {}) =>
  totalOf(parseText(cluster.node(nodeId).metrics()), `holdfast_${name}`, labels);

const atAll = (cluster: Cluster, name: string) => cluster.nodeIds.map((id) => at(cluster, id, name));

describe('metrics of the cluster', () => {
  it('have the same values at every node, which are those of the lock table', async () => {
    const cluster = await start();
    const [a, b] = [cluster.node('a'), cluster.node('b')];
    await a.acquireReadLock('shared');
    await b.acquireReadLock('shared');
    const last = await a.acquireLock('x');
    for (const node of [a, b]) node.acquireLock('x').catch(() => undefined);
    await cluster.advance(3_000);

    expect(atAll(cluster, 'cluster_holds')).toEqual([3, 3, 3]);
    expect(atAll(cluster, 'cluster_waiters')).toEqual([2, 2, 2]);
    expect(atAll(cluster, 'cluster_sessions')).toEqual([2, 2, 2]);
    expect(atAll(cluster, 'cluster_last_fencing_token')).toEqual(Array(3).fill(last.fencingToken));
    expect(at(cluster, 'c', 'cluster_members', { role: 'voter' })).toBe(3);
    for (const seconds of atAll(cluster, 'cluster_oldest_wait_seconds')) expect(seconds).toBeCloseTo(3, 1);
  });

  it('show the longest current wait, until there are no waiters', async () => {
    const cluster = await start();
    const first = await cluster.node('a').acquireLock('x');
    const waiting = cluster.node('b').acquireLock('x');
    await cluster.advance(4_000);
    cluster
      .node('c')
      .acquireLock('x', { timeout: 5_000 })
      .catch(() => undefined);
    await cluster.advance(2_000);
    expect(at(cluster, 'a', 'cluster_oldest_wait_seconds')).toBeCloseTo(6, 1);

    await first.release();
    const second = await waiting;
    expect(at(cluster, 'a', 'cluster_oldest_wait_seconds')).toBeCloseTo(2, 1);
    await cluster.advance(4_000);

    expect(at(cluster, 'a', 'cluster_oldest_wait_seconds')).toBe(0);
    expect(second.isHeld).toBe(true);
  });

  it('show at every node how full a quota is', async () => {
    const cluster = await start();
    const leases = (name: string) => cluster.nodeIds.map((id) => at(cluster, id, name, { quota: 'leases' }));
    await cluster.settle(cluster.node('a').createLease('x', 'id').tryAcquire({ ttl: 2_000 }));
    await cluster.advance(1_000);
    expect(leases('cluster_quota_used')).toEqual([1, 1, 1]);
    expect(leases('cluster_quota_limit')).toEqual([250_000, 250_000, 250_000]);

    await cluster.advance(3_000);

    expect(leases('cluster_quota_used')).toEqual([0, 0, 0]);
  });

  it('count sticky holds that have outlived their sessions', async () => {
    const cluster = await start();
    await cluster.node('a').acquireLock('x', { sticky: true });
    expect(at(cluster, 'b', 'cluster_orphaned_holds')).toBe(0);

    await cluster.settle(cluster.node('a').close());
    await cluster.until(() => at(cluster, 'b', 'cluster_orphaned_holds') === 1);

    expect(at(cluster, 'b', 'cluster_holds')).toBe(1);
  });
});

describe('metrics of a node', () => {
  it('show at the leader how many voters may still fail, and which members lag', async () => {
    const cluster = await start();
    const leader = cluster.leader ?? '';
    const [first = '', second = ''] = cluster.nodeIds.filter((id) => id !== leader);
    await cluster.advance(1_000);
    expect(at(cluster, leader, 'cluster_spare_voters')).toBe(1);
    expect(at(cluster, first, 'cluster_spare_voters')).toBeUndefined();
    expect(at(cluster, leader, 'node_peer_up')).toBe(2);

    cluster.kill(first);
    await cluster.until(() => at(cluster, leader, 'cluster_spare_voters') === 0);
    for (let count = 0; count < 5; count += 1) await cluster.settle(cluster.node(leader).acquireLock(`lock/${count}`));

    expect(at(cluster, leader, 'node_peer_lag_entries', { peer: first })).toBeGreaterThanOrEqual(5);
    expect(at(cluster, leader, 'node_peer_lag_entries', { peer: second })).toBeLessThan(2);
    expect(at(cluster, leader, 'node_peer_up', { peer: first })).toBe(0);
    expect(at(cluster, leader, 'node_peer_up', { peer: second })).toBe(1);
  });

  it('show the leader change at the remaining nodes', async () => {
    const cluster = await start();
    const leader = cluster.leader ?? '';
    const [first = '', second = ''] = cluster.nodeIds.filter((id) => id !== leader);
    const isLeader = (id: string) => at(cluster, id, 'node_is_leader');
    expect([leader, first, second].map(isLeader)).toEqual([1, 0, 0]);
    const before = at(cluster, first, 'node_leader_changes_total') ?? 0;
    const termBefore = at(cluster, first, 'node_term') ?? 0;

    cluster.kill(leader);
    const hasNewTerm = () => (at(cluster, first, 'node_term') ?? 0) > termBefore;
    await cluster.until(() => hasNewTerm() && at(cluster, first, 'node_has_leader') === 1);

    expect((isLeader(first) ?? 0) + (isLeader(second) ?? 0)).toBe(1);
    expect(at(cluster, first, 'node_leader_changes_total')).toBe(before + 1);
    expect(at(cluster, leader, 'node_info', { role: 'stopped' })).toBe(1);
  });
});

it('the metrics of a closed client and node can still be read', async () => {
  const cluster = await start({ nodes: 1 });
  const [node, client] = [cluster.node('a'), cluster.client()];
  await cluster.settle(client.acquireLock('x'));

  await cluster.settle(Promise.all([client.close(), node.close()]));

  expect(totalOf(parseText(client.metrics()), 'holdfast_holds_lost_total', { reason: 'closed' })).toBe(1);
  expect(at(cluster, 'a', 'node_has_leader')).toBe(0);
});
