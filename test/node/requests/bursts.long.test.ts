import { describe, expect, it } from 'vitest';
import type { Query } from '../../../src/gateway/index.ts';
import { QuerySlices } from '../../../src/node/requests/query-slices.ts';
import type { Hold } from '../../../src/session/holds/hold.ts';
import { SessionPool } from '../../../src/session/session-pool.ts';
import type { SimulatedCluster } from '../../../src/testing/index.ts';
import { acquireParams } from '../../acquire-params.ts';
import { VirtualClock } from '../../api/virtual-clock.ts';
import { grantedTo, openOn, readyCluster, TestClient, three } from '../client.ts';

/** Simulated requests cost no time, so only a fixed bound makes a backlog last. */
const limits = { inProgressMax: 4, aloneInProgressMax: 4, burstSlowdownMax: 0 };

/** A remote client with a session. It is at the leader, where busy clients go. */
function remoteClient(cluster: SimulatedCluster, n: number): TestClient {
  const endpoints = [cluster.members[cluster.leader() ?? ''] ?? ''];
  const { gateway } = cluster.connect(`client${n}`, 1, { endpoints });
  const client = new TestClient(gateway, { nonce: String(n).padStart(32, '0'), isHome: false });
  cluster.time.until(() => client.opening !== undefined, 10_000, 'the session opens');
  return client;
}

const backlogOf = (cluster: SimulatedCluster): number =>
  three.filter((id) => cluster.isAlive(id)).reduce((sum, id) => sum + cluster.runtime(id).backlog.requests, 0);

/** Asks for many locks at once, and returns the sequence numbers when the node has the requests. */
function burstOf(cluster: SimulatedCluster, client: TestClient, length = 200): readonly number[] {
  const sequences = Array.from({ length }, (_, at) => client.acquire(`burst/${at}`));
  cluster.time.until(() => backlogOf(cluster) > 150, 1_000, 'the burst arrives');
  return sequences;
}

describe('a burst', () => {
  it.each([
    ['client', 'client'],
    ['client', 'leader'],
    ['client', 'follower'],
    ['leader', 'client'],
    ['follower', 'client'],
    ['follower', 'leader'],
  ] as const)('of a %s does not hold up a %s', (...places) => {
    const { cluster, leader, followers } = readyCluster({ limits });
    const at = (place: (typeof places)[number], n: number): TestClient =>
      place === 'client' ? remoteClient(cluster, n) : openOn(cluster, place === 'leader' ? leader : followers[0], n);
    const [sender, other] = [at(places[0], 1), at(places[1], 2)];
    burstOf(cluster, sender);

    const token = grantedTo(cluster, other, 'x');

    expect(token).toBeLessThan(4 * limits.inProgressMax);
  });

  it('is overtaken by a revocation for its sender, and then by the acknowledgement of its heartbeat', () => {
    const { cluster, leader } = readyCluster({ limits });
    const [sender, operator] = [remoteClient(cluster, 1), openOn(cluster, leader, 2)];
    const token = grantedTo(cluster, sender, 'x');
    burstOf(cluster, sender);
    const order = operator.order({ kind: 'force-release', name: 'x', token, actor: 'ann', reason: 'test' });
    cluster.time.until(() => operator.answers.has(order), 1_000, 'the hold is revoked');

    sender.beat(1);
    cluster.time.until(() => sender.acknowledged.length > 0, 1_000, 'the heartbeat is acknowledged');

    expect(sender.takenAway.map((taken) => taken.token)).toEqual([token]);
    expect(backlogOf(cluster)).toBeGreaterThan(100);
  });

  it('lets no acknowledgement overtake a revocation when its window has grown', () => {
    const { cluster, leader } = readyCluster({ limits: { ...limits, burstSlowdownMax: 3 } });
    const [sender, operator] = [remoteClient(cluster, 1), openOn(cluster, leader, 2)];
    const token = grantedTo(cluster, sender, 'x');
    const { length } = burstOf(cluster, sender, 3_000);
    cluster.time.until(() => cluster.runtime(leader).backlog.sentByWindow > 0, 1_000, 'the window has grown');
    const order = operator.order({ kind: 'force-release', name: 'x', token, actor: 'ann', reason: 'test' });
    cluster.time.until(() => operator.answers.has(order), 1_000, 'the hold is revoked');

    sender.beat(1);
    cluster.time.until(() => sender.acknowledged.length > 0, 1_000, 'the heartbeat is acknowledged');

    expect(sender.takenAway.map((taken) => taken.token)).toEqual([token]);
    expect(sender.answers.size).toBeLessThan(length);
  });

  it.each([
    ['loses its connection', (cluster: SimulatedCluster, node: string) => cluster.breakStreams(node)],
    ['is sent away by its node', (cluster: SimulatedCluster, node: string) => cluster.retire(node)],
    ['loses its node', (cluster: SimulatedCluster, node: string) => cluster.kill(node)],
  ])('is granted completely and in order if its client %s', (_, disturb) => {
    for (const burstSlowdownMax of [0, 3]) {
      const { cluster, leader } = readyCluster({ limits: { ...limits, burstSlowdownMax } });
      const sender = remoteClient(cluster, 1);
      const sequences = burstOf(cluster, sender);
      if (burstSlowdownMax > 0) cluster.time.until(() => backlogOf(cluster) < 150, 1_000, 'the window has grown');

      disturb(cluster, leader);
      cluster.time.until(() => sender.answers.size === sequences.length, 9_000, 'all are answered');

      expect(sequences.map((sequence) => sender.token(sequence))).toEqual(sequences);
    }
  });
});

it('a burst in a quiet cluster has the higher bound from its start', () => {
  const { cluster, leader } = readyCluster();
  const sender = openOn(cluster, leader, 1);

  for (let at = 0; at < 1_000; at += 1) sender.acquire(`burst/${at}`);
  cluster.time.until(() => sender.answers.size > 0, 1_000, 'the first one is answered');

  expect(backlogOf(cluster)).toBe(0);
});

it('a holder releases behind 9,000 of its own waiters, which get the lock in the order of their calls', () => {
  const { cluster } = readyCluster();
  const { gateway, clock } = cluster.connect('client');
  const pool = new SessionPool({ gateway, clock, random: cluster.random, ttlMs: 10_000, label: 'c', isHome: false });
  const granted: { readonly call: number; readonly hold: Hold }[] = [];
  const acquire = (call: number): unknown =>
    pool.acquire(acquireParams({ name: 'x', waits: true, limitMs: undefined }), (outcome) => {
      if (outcome.kind === 'granted') granted.push({ call, hold: outcome.hold });
    });
  acquire(0);
  cluster.time.until(() => granted.length === 1, 5_000, 'the lock is held');

  for (let call = 1; call <= 9_000; call += 1) acquire(call);
  for (let turn = 0; turn < 3; turn += 1) {
    granted[turn]?.hold.release(() => undefined);
    // Sooner than a lane gives up waiting for answers.
    cluster.time.until(() => granted.length > turn + 1, 1_000, 'the next waiter has the lock');
  }

  expect(granted.map(({ call }) => call)).toEqual([0, 1, 2, 3]);
});

it('requests that wait for a lock take no room in their lane', () => {
  const { cluster } = readyCluster({ limits });
  const client = remoteClient(cluster, 1);
  grantedTo(cluster, client, 'x');

  const sequences = Array.from({ length: 5 * limits.inProgressMax }, () => client.acquire('x'));
  cluster.time.advance(500);

  expect(sequences.filter((sequence) => !client.answers.has(sequence))).toEqual([]);
  expect(backlogOf(cluster)).toBe(0);
});

describe('expensive queries', () => {
  it('pause after each slice of time, or three within one query, and go on in order', () => {
    const clock = new VirtualClock();
    const startedAt = clock.now();
    const starts: (readonly [string, number])[] = [];
    const slices: QuerySlices = new QuerySlices({
      clock,
      sliceMs: 5,
      expectsRequests: () => true,
      wake: () => slices.advance(),
    });

    function* query(...steps: readonly string[]): Generator<undefined, void> {
      for (const [at, name] of steps.entries()) {
        if (at > 0) yield;
        starts.push([name, clock.now() - startedAt]);
        clock.block(3);
      }
    }

    for (const each of [query('a'), query('b'), query('c'), query(...'defgh'), query('i')]) slices.add(each);
    clock.pass(100);

    expect(Object.fromEntries(starts)).toEqual({ a: 0, b: 3, c: 11, d: 14, e: 17, f: 20, g: 23, h: 31, i: 34 });
  });

  it('finish two seconds of work in time for a client, although other work takes 200 ms of each turn', () => {
    const clock = new VirtualClock();
    const startedAt = clock.now();
    let tookMs = Number.POSITIVE_INFINITY;
    const wake = (): void => {
      clock.block(200);
      slices.advance();
    };
    const slices: QuerySlices = new QuerySlices({ clock, sliceMs: 5, expectsRequests: () => true, wake });
    function* query(): Generator<undefined, void> {
      for (let step = 0; step < 400; step += 1) {
        clock.block(5);
        yield;
      }
      tookMs = clock.now() - startedAt;
    }

    slices.add(query());
    clock.pass(60_000);

    expect(tookMs).toBeLessThan(9_000);
  });

  it('do not pause in a cluster without requests', () => {
    const { cluster, leader } = readyCluster({ limits: { querySliceMs: 0 } });
    let answered = 0;

    for (let n = 0; n < 10; n += 1) {
      cluster.runtime(leader).query({ kind: 'sessions', consistency: 'local' }, () => {
        answered += 1;
      });
    }
    cluster.time.advance(1);

    expect(answered).toBe(10);
  });

  it('hold up no request and no query about one lock, and do not time out while they wait', () => {
    const { cluster, leader } = readyCluster({ limits: { querySliceMs: 0 } });
    const client = openOn(cluster, leader, 1, { ttlMs: 60_000 });
    grantedTo(cluster, client, 'first');
    const answered: string[] = [];
    const ask = (query: Query): void =>
      cluster.runtime(leader).query(query, (outcome) => answered.push(outcome.ok ? query.kind : 'failed'));

    for (let n = 0; n < 1_200; n += 1) ask({ kind: 'sessions', consistency: 'linearizable' });
    ask({ kind: 'inspect', name: 'x', consistency: 'linearizable' });
    grantedTo(cluster, client, 'x');
    const early = [...answered];
    for (let n = 0; n < 14; n += 1) {
      client.acquire(`later/${n}`);
      cluster.time.advance(500);
    }

    expect(answered).toHaveLength(1_201);
    expect(early).toContain('inspect');
    expect(early.length).toBeLessThan(5);
    expect(answered).not.toContain('failed');
  });
});
