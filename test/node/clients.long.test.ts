import { describe, expect, it } from 'vitest';
import { decodeLock } from '../../src/api/queries/views.ts';
import type { Hold } from '../../src/session/holds/hold.ts';
import { SessionPool } from '../../src/session/session-pool.ts';
import type { SimulatedCluster } from '../../src/testing/index.ts';
import { acquireParams } from '../acquire-params.ts';
import { grantedTo, openOn, readyCluster } from './client.ts';

/** A remote client's sessions and locks. */
const clientOf = (cluster: SimulatedCluster, name: string): SessionPool => {
  const { gateway, clock } = cluster.connect(name);
  return new SessionPool({ gateway, clock, random: cluster.random, ttlMs: 60_000, label: name, isHome: false });
};

const request = (name: string) => acquireParams({ name, waits: true, limitMs: undefined });

describe('waiters of one client that fill a node', () => {
  it('do not block the release that they wait for', () => {
    const { cluster } = readyCluster({ limits: { openRequestsMax: 20 } });
    const holder = clientOf(cluster, 'holder');
    const waiters = clientOf(cluster, 'waiters');
    const release: (() => void)[] = [];
    let granted = 0;
    holder.acquire(request('x'), (outcome) => {
      if (outcome.kind === 'granted') release.push(() => outcome.hold.release(() => undefined));
    });
    cluster.time.until(() => release.length === 1, 5_000, 'the lock is held');
    for (let n = 0; n < 30; n += 1) {
      waiters.acquire(request('x'), (outcome) => {
        if (outcome.kind !== 'granted') return;
        granted += 1;
        outcome.hold.release(() => undefined);
      });
    }
    cluster.time.advance(2_000);

    release[0]?.();

    cluster.time.until(() => granted === 30, 30_000, 'all were granted');
    expect(granted).toBe(30);
  });
});

describe('a client that moves to a node at its limit of open requests', () => {
  it('still receives a grant made meanwhile, because the requests that fill the node may wait for that lock', () => {
    const { cluster, leader, followers } = readyCluster({ limits: { openRequestsMax: 4 } });
    const [there] = followers;
    const holder = openOn(cluster, leader, 1, { ttlMs: 600_000 });
    const token = grantedTo(cluster, holder, 'x');
    const client = clientOf(cluster, 'client');
    const outcomes: string[] = [];
    client.acquire(request('x'), (outcome) => {
      outcomes.push(outcome.kind);
      if (outcome.kind === 'granted') outcome.hold.release(() => undefined);
    });
    cluster.time.advance(1_000);
    for (const [n, id] of [leader, ...followers].entries()) {
      const waiter = openOn(cluster, id, 10 + n, { ttlMs: 600_000 });
      for (let more = 0; more < 4; more += 1) waiter.acquire('x');
    }
    cluster.time.advance(1_000);

    cluster.cut('client', leader);
    holder.release('x', token);
    cluster.time.until(() => outcomes.length > 0, 30_000, 'it hears of its grant elsewhere');

    expect(outcomes).toEqual(['granted']);
    expect(cluster.runtime(there).hasRoom).toBe(false);
  });
});

describe('a node with a low limit of open requests', () => {
  it('accepts requests again as soon as the open ones are answered, however many there were', () => {
    const { cluster, leader } = readyCluster({ limits: { openRequestsMax: 3 } });
    const client = openOn(cluster, leader, 1);

    for (let n = 0; n < 10; n += 1) client.release(`lock-${n}`, grantedTo(cluster, client, `lock-${n}`));
    cluster.time.advance(100);

    expect(cluster.runtime(leader).refusal()).toBeUndefined();
  });
});

describe('a node that fails', () => {
  it('does not affect its remote clients: they keep their locks through another node', () => {
    const { cluster, leader } = readyCluster();
    const client = clientOf(cluster, 'client');
    const reported: string[] = [];
    const holds: Hold[] = [];
    client.acquire(request('x'), (outcome) => {
      if (outcome.kind !== 'granted') return void reported.push(outcome.kind);
      holds.push(outcome.hold);
      outcome.hold.listen({
        jeopardy: () => reported.push('jeopardy'),
        recovered: () => reported.push('recovered'),
        lost: () => reported.push('lost'),
      });
    });
    cluster.time.until(() => holds.length === 1, 5_000, 'the lock is held');

    cluster.disks.get(leader)?.failNext({ kind: 'write', error: new Error('EIO'), reachesDisk: false });
    client.acquire(request('y'), () => {});
    cluster.time.until(() => cluster.failures(leader).length > 0, 5_000, 'it fails');
    cluster.time.advance(120_000);

    expect(reported).not.toContain('lost');
    expect(holds.map((hold) => hold.isHeld)).toEqual([true]);
  });
});

describe('an acquire whose grant was never delivered', () => {
  it('leaves nothing held once the caller has given up, though other requests were settled after it', () => {
    const { cluster, leader, followers } = readyCluster();
    const holder = openOn(cluster, followers[0], 1, { ttlMs: 600_000 });
    const token = grantedTo(cluster, holder, 'x');
    const client = clientOf(cluster, 'client');
    const outcomes: string[] = [];
    let rounds = 0;
    const waiting = client.acquire(request('x'), ({ kind }) => outcomes.push(kind));
    const work = (): void => {
      client.acquire(request('busy'), (outcome) => {
        if (outcome.kind !== 'granted') throw new Error(outcome.kind);
        rounds += 1;
        outcome.hold.release(() => rounds < 20 && work());
      });
    };
    work();
    cluster.time.until(() => rounds === 20, 20_000, 'other requests were settled');

    cluster.cut('client', leader);
    holder.release('x', token);
    cluster.time.advance(50);
    waiting.giveUp({ kind: 'timeout' });
    cluster.kill(leader);
    cluster.heal();

    cluster.time.until(() => client.isIdle, 20_000, 'the client has cleaned up');
    cluster.time.advance(1_000);
    expect(outcomes).toEqual(['given-up']);
    expect(holdersOf(cluster, followers[0], 'x')).toEqual([]);
  });
});

const holdersOf = (cluster: SimulatedCluster, nodeId: string, name: string): readonly unknown[] => {
  let holders: readonly unknown[] = ['not known'];
  cluster.runtime(nodeId).query({ kind: 'inspect', name, consistency: 'local' }, (outcome) => {
    if (outcome.ok) holders = decodeLock(outcome.value)?.holders ?? [];
  });
  cluster.time.advance(100);
  return holders;
};
