import { describe, expect, it } from 'vitest';
import type { QueryOutcome } from '../../../src/gateway/index.ts';
import { SessionPool } from '../../../src/session/session-pool.ts';
import { SimulatedCluster } from '../../../src/testing/index.ts';
import { acquireParams } from '../../acquire-params.ts';
import { openOn, three } from '../client.ts';
import { Holder } from '../holder.ts';

const hourMs = 3_600_000;

/** Three nodes that agree. `follower` and `other` are not the leader. */
function ready(): {
  readonly cluster: SimulatedCluster;
  readonly leader: string;
  readonly follower: string;
  readonly other: string;
} {
  const cluster = new SimulatedCluster(three);
  cluster.startAll();
  const leader = cluster.untilReady();
  const [follower = '', other = ''] = cluster.followers();
  return { cluster, leader, follower, other };
}

describe('a node whose disk hangs', () => {
  it('reports for how long, and as a leader lets another node take over', () => {
    const { cluster, leader, follower, other } = ready();
    const client = openOn(cluster, leader, 1, { isHome: false, ttlMs: 60_000 });
    const before = cluster.runtime(leader).writeMs;

    cluster.diskMs.set(leader, 20_000);
    client.acquire('x');
    cluster.time.advance(10_000);
    const whileHung = cluster.runtime(leader).writeMs;
    const next = cluster.leader();

    expect(before).toBeLessThan(10);
    expect(Math.abs(whileHung - 10_000)).toBeLessThan(100);
    expect([follower, other]).toContain(next);
    expect(cluster.runtime(leader).status().role).not.toBe('leader');
    expect(new Holder(cluster, other).get('y').isHeld).toBe(true);
    // The others have granted that lock while the first write was still under way.
    expect(cluster.runtime(leader).writeMs).toBeGreaterThanOrEqual(whileHung);

    cluster.diskMs.delete(leader);
    cluster.time.until(() => cluster.runtime(leader).writeMs === 0, 60_000, 'the write ends');
    expect(cluster.untilReady()).toBe(next);
  });

  it('sends heartbeats as a leader only until its write has taken diskStallTimeout', () => {
    const { cluster, leader } = ready();
    const client = openOn(cluster, leader, 1, { isHome: false, ttlMs: 60_000 });
    const { arrivals, time } = cluster;
    const beganAt = time.now;
    let lastBeatMs = 0;
    cluster.arrivals = (from, to, packet) => {
      const isBeat = from === leader && packet?.kind === 'raft' && packet.message.kind === 'heartbeat';
      if (isBeat) lastBeatMs = time.now - beganAt;
      return arrivals(from, to, packet);
    };

    cluster.diskMs.set(leader, 60_000);
    client.acquire('x');
    time.advance(10_000);

    expect(lastBeatMs).toBeGreaterThan(500);
    expect(lastBeatMs).toBeLessThan(1_100);
  });

  it('is not ready until the write ends, although it knows the leader', () => {
    const { cluster, leader, follower } = ready();
    const node = cluster.runtime(follower);

    cluster.diskMs.set(follower, 20_000);
    new Holder(cluster, leader).ask('x');
    cluster.time.advance(5_000);

    expect([node.isReady, node.status().leader]).toEqual([false, leader]);
    cluster.diskMs.delete(follower);
    cluster.time.until(() => node.isReady, 60_000, 'it is ready again');
  });

  it('redirects its remote clients to a serving node, which answers their pending requests', () => {
    const { cluster, leader, follower, other } = ready();
    for (const id of [leader, other]) cluster.cut('client', id);
    const { gateway, clock } = cluster.connect('client');
    const settings = { ttlMs: 60_000, label: 'client', isHome: false };
    const client = new SessionPool({ gateway, clock, random: cluster.random, ...settings });
    const granted: string[] = [];
    const ask = (name: string): void => {
      client.acquire(acquireParams({ name, waits: true, limitMs: undefined }), (outcome) => {
        if (outcome.kind === 'granted') granted.push(name);
      });
    };
    ask('before');
    cluster.time.until(() => granted.length === 1, 10_000, 'the follower serves');

    cluster.diskMs.set(follower, 600_000);
    const busy = new Holder(cluster, leader);
    // More entries than the leader sends to a follower without an acknowledgement.
    for (let n = 0; n < 100; n += 1) {
      busy.ask(`lock ${n}`);
      cluster.time.advance(5);
    }
    ask('during');
    cluster.time.advance(5_000);
    const grantedThere = [...granted];
    cluster.mend('client', other);
    cluster.mend(other, 'client');
    cluster.time.until(() => granted.length === 2, 20_000, 'another node answers');

    expect(grantedThere).toEqual(['before']);
    expect(cluster.runtime(follower).writeMs).toBeGreaterThan(5_000);
  });
});

describe('a holder that is paused', () => {
  it('for less than its deadline keeps its hold, and reports no loss', () => {
    const { cluster, follower, other } = ready();
    const holder = new Holder(cluster, follower).get('x');
    const waiter = new Holder(cluster, other);
    waiter.ask('x');

    cluster.pause(follower);
    cluster.time.advance(5_000);
    cluster.resume(follower);
    const atOnce = holder.isHeld;
    cluster.time.advance(60_000);

    expect([atOnce, holder.isHeld, waiter.isHeld]).toEqual([true, true, false]);
    expect(holder.events.filter((event) => event.startsWith('lost'))).toEqual([]);
  });

  it('for longer reports the loss as soon as it resumes, and never claims a lock that another holds', () => {
    const { cluster, follower, other } = ready();
    const holder = new Holder(cluster, follower).get('x');
    const waiter = new Holder(cluster, other);
    waiter.ask('x');

    cluster.pause(follower);
    cluster.time.until(() => waiter.isHeld, 30_000, 'the next one holds');
    const eventsWhileAsleep = [...holder.events];
    const heldOnWaking = holder.isHeld;
    cluster.resume(follower);
    cluster.time.advance(1);
    const eventsOnWaking = [...holder.events];
    waiter.hold?.release(() => {});
    const again = new Holder(cluster, follower).get('x');

    expect([eventsWhileAsleep, heldOnWaking, eventsOnWaking]).toEqual([[], false, ['lost:deadline']]);
    expect(again.isHeld).toBe(true);
    expect(again.hold?.token).toBeGreaterThan(waiter.hold?.token ?? Number.NaN);
  });

  it('while its machine sleeps is in jeopardy from the moment it wakes until the cluster confirms its session', () => {
    const { cluster, follower } = ready();
    const holder = new Holder(cluster, follower).get('x');

    cluster.suspend(follower);
    cluster.time.advance(5_000);
    cluster.resume(follower);
    const atOnce = [holder.isHeld, ...holder.events];
    cluster.time.advance(5_000);

    expect(atOnce).toEqual([false, 'jeopardy']);
    expect([holder.isHeld, ...holder.events]).toEqual([true, 'jeopardy', 'recovered']);
  });

  it('while its machine sleeps past the TTL never holds again', () => {
    const { cluster, follower, other } = ready();
    const holder = new Holder(cluster, follower).get('x');
    const waiter = new Holder(cluster, other);
    waiter.ask('x');

    cluster.suspend(follower);
    cluster.time.until(() => waiter.isHeld, 30_000, 'the next one holds');
    cluster.time.advance(60_000);
    cluster.resume(follower);
    const heldAtTimes = [holder.isHeld];
    for (let step = 0; step < 500; step += 1) {
      cluster.time.advance(10);
      heldAtTimes.push(holder.isHeld);
    }

    expect(heldAtTimes).not.toContain(true);
    expect(holder.events).toEqual(['jeopardy', 'lost:session']);
    expect(waiter.isHeld).toBe(true);
  });
});

describe('a leader that stalls (S110, S111)', () => {
  const ways = [
    ['is stopped', 'pause'],
    ['sleeps', 'suspend'],
  ] as const;

  it.each(ways)('and %s is replaced, steps down on waking, and ends no session', (_, way) => {
    const { cluster, leader, follower, other } = ready();
    const holders = [leader, follower, other].map((id) => new Holder(cluster, id).get(`lock of ${id}`));

    cluster[way](leader);
    cluster.time.advance(5_000);
    const next = cluster.leader() ?? '';
    const { term } = cluster.runtime(next).status();
    cluster.resume(leader);
    cluster.time.advance(60_000);

    expect([follower, other]).toContain(next);
    for (const id of three) expect(cluster.runtime(id).status()).toMatchObject({ term, leader: next });
    expect(holders.map((holder) => holder.isHeld)).toEqual([true, true, true]);
    expect(holders.flatMap((holder) => holder.events).filter((event) => event.startsWith('lost'))).toEqual([]);
  });

  it.each(ways)('and %s gives no stale answer on waking', (_, way) => {
    const { cluster, leader, follower } = ready();
    const outcomes: QueryOutcome[] = [];
    cluster[way](leader);
    cluster.time.until(() => cluster.leader() !== leader, 30_000, 'another leads');
    cluster.time.advance(1_000);
    const holder = new Holder(cluster, follower).get('x');

    cluster.runtime(leader).query({ kind: 'inspect', name: 'x', consistency: 'linearizable' }, (result) => {
      outcomes.push(result);
    });
    cluster.resume(leader);
    cluster.time.until(() => outcomes.length > 0, 10_000, 'it is answered');

    expect(outcomes).toMatchObject([{ ok: true, value: { holders: [{ token: holder.hold?.token }] } }]);
  });

  it.each(ways)('and %s with all other nodes ends no session of a live process', (_, way) => {
    const { cluster } = ready();
    const holders = three.map((id) => new Holder(cluster, id, 60_000).get(`lock of ${id}`));

    for (const id of three) cluster[way](id);
    cluster.time.advance(20_000);
    for (const id of three) cluster.resume(id);
    cluster.time.advance(60_000);

    expect(holders.map((holder) => holder.isHeld)).toEqual([true, true, true]);
    expect(holders.flatMap((holder) => holder.events).filter((event) => event.startsWith('lost'))).toEqual([]);
  });

  it('acknowledges no heartbeat that arrived during the stall', () => {
    const { cluster, leader } = ready();
    const client = openOn(cluster, leader, 1, { isHome: false, ttlMs: 60_000 });

    client.beat(1);
    cluster.time.until(() => client.acknowledged.length > 0, 5_000, 'a heartbeat before the stall is acknowledged');

    cluster.pause(leader);
    client.beat(2);
    cluster.time.until(() => cluster.leader() !== leader, 30_000, 'another leads');
    for (const id of three) if (id !== leader) cluster.cut(id, leader);
    cluster.resume(leader);
    cluster.time.advance(10_000);

    expect(client.acknowledged).toEqual([1]);
  });
});

describe('a follower that stalls (S111)', () => {
  it.each(['pause', 'suspend'] as const)('(%s) does not disrupt the cluster on waking', (way) => {
    const { cluster, leader, follower, other } = ready();
    const { term } = cluster.runtime(leader).status();
    const holder = new Holder(cluster, other).get('x');

    for (let round = 0; round < 5; round += 1) {
      cluster[way](follower);
      cluster.time.advance(5_000);
      cluster.resume(follower);
      cluster.time.advance(500);
    }
    cluster.time.advance(5_000);

    for (const id of three) expect(cluster.runtime(id).status()).toMatchObject({ term, leader });
    expect([holder.isHeld, holder.events]).toEqual([true, []]);
  });
});

describe('a wall clock that is set (S112)', () => {
  it.each([hourMs, -hourMs])('by %i ms, on all nodes in turn, changes no leader and ends no hold', (stepMs) => {
    const { cluster, leader } = ready();
    const { term } = cluster.runtime(leader).status();
    const holders = three.map((id) => new Holder(cluster, id).get(`lock of ${id}`));

    for (const id of three) {
      cluster.clock(id).stepWall(stepMs);
      cluster.time.advance(5_000);
    }

    for (const id of three) expect(cluster.runtime(id).status()).toMatchObject({ term, leader });
    expect(holders.map((holder) => holder.isHeld)).toEqual([true, true, true]);
    const expectedEvents = stepMs > 0 ? ['jeopardy', 'recovered'] : [];
    expect(holders.map((holder) => holder.events)).toEqual([expectedEvents, expectedEvents, expectedEvents]);
  });

  it('back on the leader keeps the start times of holds between the new time and now', () => {
    const { cluster, leader, follower } = ready();
    const first = new Holder(cluster, follower).get('x');
    const sinceOf = (name: string): number => {
      let since: number | undefined;
      cluster.runtime(leader).query({ kind: 'inspect', name, consistency: 'local' }, (result) => {
        since = result.ok ? JSON.parse(JSON.stringify(result.value)).holders[0].since : undefined;
      });
      cluster.time.until(() => since !== undefined, 5_000, 'it is answered');
      return since ?? Number.NaN;
    };

    cluster.clock(leader).stepWall(-hourMs);
    const setAt = cluster.clock(leader).wall();
    const second = new Holder(cluster, follower).get('y');
    cluster.time.advance(50);
    const times = [sinceOf('x'), sinceOf('y')];

    expect([first.isHeld, second.isHeld]).toEqual([true, true]);
    expect(Math.min(...times)).toBeGreaterThanOrEqual(Math.floor(setAt));
    expect(Math.max(...times)).toBeLessThanOrEqual(Math.ceil(cluster.clock(leader).wall()));
  });
});
