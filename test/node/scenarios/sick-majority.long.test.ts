import { describe, expect, it } from 'vitest';
import { SimulatedCluster } from '../../../src/testing/index.ts';
import { acquireParams } from '../../acquire-params.ts';
import { startSimulated } from '../../testing/start-simulated.ts';
import { grantedTo, TestClient, three } from '../client.ts';
import { Holder } from '../holder.ts';
import { QueueScene } from '../presence/queue-scene.ts';

const logger = { debug() {}, info() {}, warn() {}, error() {} };

/** Clients and the process of the leader hold locks. Then the disks of the leader and of `count - 1` others pause for `ms`. */
async function paused(nodes: number, count: number, ms: number) {
  const { cluster, simulation } = await startSimulated({ nodes, seed: 1, logger });
  const leader = cluster.leader ?? '';
  const others = cluster.nodeIds.filter((id) => id !== leader);
  const providers = [cluster.client(), cluster.client(), cluster.client(), cluster.node(leader)];
  const handles = await cluster.settle(Promise.all(providers.map((each, at) => each.acquireLock(`held/${at}`))));
  const caller = cluster.client();
  await cluster.settle(caller.acquireLock('first'));
  const until = cluster.now + ms;
  const ids = [leader, ...others.slice(0, count - 1)];
  simulation.writeMs = (id) => (ids.includes(id) ? Math.max(1, until - cluster.now) : 1);
  const waiting = caller.acquireLock('during');
  waiting.catch(() => undefined);
  const held = () => handles.map(({ isHeld }) => isHeld);
  return { cluster, simulation, leader, others, until, waiting, held };
}

/**
 * From now on, a write takes `writeMs(time since now)` at the leader and just enough others to be a majority. Forty open sessions
 * at a node with a good disk each ask for a lock, 400 ms apart.
 */
async function callsBeside(nodes: number, writeMs: (sinceMs: number) => number) {
  const { cluster, simulation } = await startSimulated({ nodes, seed: 1, logger });
  const { time } = simulation;
  const healthy = cluster.nodeIds.filter((id) => id !== cluster.leader).slice(0, (nodes - 1) / 2);
  const holders = Array.from({ length: 40 }, (_, at) => new Holder(simulation, healthy[0] ?? '').get(`first/${at}`));
  const onset = time.now;
  simulation.writeMs = (id) => (healthy.includes(id) ? 1 : writeMs(time.now - onset));
  const calls: { beganMs: number; endedMs: number }[] = [];
  for (const [at, { pool }] of holders.entries()) {
    const beganMs = time.now - onset;
    pool.acquire(acquireParams({ name: `call/${at}`, waits: true, limitMs: undefined }), ({ kind }) => {
      if (kind === 'granted') calls.push({ beganMs, endedMs: time.now - onset });
    });
    time.advance(400);
  }
  time.until(() => calls.length === holders.length, 120_000, 'all locks are granted');
  return calls;
}

const all = [true, true, true, true];

describe('a pause of the disks', () => {
  it.each([
    [1, 1],
    [2, 3],
    [3, 3],
    [3, 5],
  ])('at %i of %i nodes costs no lock for 29 s, and a grant follows within 2 s', async (count, nodes) => {
    const { cluster, leader, until, waiting, held } = await paused(nodes, count, 29_000);

    await cluster.advance(until - cluster.now - 1);
    await cluster.settle(waiting, 2_000);

    expect(held()).toEqual(all);
    expect(cluster.leader).toBe(leader);
  });

  it.each([3, 5])(
    'at most of %i nodes is followed within 2 s by the grant of each call that began in it',
    async (nodes) => {
      const calls = await callsBeside(nodes, (sinceMs) => Math.max(1, 20_000 - sinceMs));

      expect(Math.max(...calls.map(({ endedMs }) => endedMs))).toBeLessThan(22_000);
    },
  );

  it.each([1, 3])('at all %i nodes costs no lock of a client that must connect again', async (nodes) => {
    const { cluster, simulation, waiting, held } = await paused(nodes, nodes, 29_000);
    await cluster.advance(8_000);

    for (const id of cluster.nodeIds) simulation.breakStreams(id);
    await cluster.settle(waiting, 23_000);

    expect(held()).toEqual(all);
  });

  it('is not reported as a missing leader to a new client', async () => {
    const { cluster } = await paused(3, 3, 29_000);
    await cluster.advance(3_000);

    const error = await cluster.settle(cluster.client().list()).catch((failure: Error) => failure);

    expect(error).toMatchObject({ message: expect.stringContaining('it leads, but is not ready') });
    expect(error).not.toMatchObject({ message: expect.stringContaining('no leader') });
  });

  it('costs no lock if the only node with a working disk is killed', async () => {
    const { cluster, others, waiting, held } = await paused(3, 2, 29_000);
    await cluster.advance(8_000);

    cluster.kill(others.at(-1) ?? '');
    await cluster.settle(waiting, 23_000);

    expect(held()).toEqual(all);
  });

  it.each([1, 3])('at all %i nodes ends the leadership after 30 s, and then all sessions', async (nodes) => {
    const { cluster, held } = await paused(nodes, nodes, 45_000);

    await cluster.advance(29_900);
    const before = cluster.leader;
    await cluster.advance(1_500);
    const after = cluster.leader;
    await cluster.advance(8_000);

    expect([before, after]).toEqual([expect.any(String), undefined]);
    expect(held()).not.toContain(true);
  });
});

describe('a pause of the disks of the leader and a follower', () => {
  /** The leader has noticed the pause when this returns. */
  function pause(scene: QueueScene, ms: number) {
    const { cluster, other } = scene;
    const until = cluster.time.now + ms;
    const caller = scene.open(other);
    cluster.writeMs = (id) => (id === other ? 1 : Math.max(1, until - cluster.time.now));
    caller.acquire('first');
    scene.pass(1_200);
    return { passRest: () => scene.pass(until - cluster.time.now) };
  }

  // The release is repeated about twice a second, so one of these pauses ends just before it comes.
  const lengthsMs = Array.from({ length: 15 }, (_, at) => 5_000 + 40 * at);

  it.each(lengthsMs)('of %i ms gives no lock that is released in it to a waiter that has died in it', (ms) => {
    const scene = new QueueScene();
    const process = scene.clientAt(scene.other, 'first');
    scene.enqueue(process);
    const next = scene.enqueue();
    const { passRest } = pause(scene, ms);

    process.disconnect();
    scene.pass(200);
    scene.release();
    passRest();

    expect(scene.msUntilGrantTo(next)).toBeLessThan(2_000);
  });

  it('does not prolong the session of a process that made a request in it, and then died', () => {
    const scene = new QueueScene();
    const { cluster, other } = scene;
    const process = scene.clientAt(other, 'holder');
    const holder = new TestClient(process.connection.gateway, { nonce: cluster.random.hex(16), ttlMs: 10_000 });
    cluster.time.until(() => holder.session > 0, 5_000, 'the session opens');
    grantedTo(cluster, holder, 'y');
    const next = scene.open(other);
    next.acquire('y');
    const { passRest } = pause(scene, 20_000);

    holder.acquire('z');
    scene.pass(200);
    process.disconnect();
    passRest();

    expect(scene.msUntilGrantTo(next)).toBeLessThan(500);
  });
});

describe('slow disks', () => {
  /** `a` leads, and has granted a lock to the process of `c`. */
  function slow(msOf: Readonly<Record<string, number>>, avoiding: readonly string[] = []) {
    const cluster = new SimulatedCluster(three);
    const { arrivals } = cluster;
    for (const id of avoiding) cluster.avoidingLeadership.add(id);
    cluster.arrivals = (from, to, packet) =>
      packet?.kind === 'raft' && packet.message.kind === 'pre-vote' && from !== 'a' ? [] : arrivals(from, to, packet);
    cluster.startAll();
    expect(cluster.untilReady()).toBe('a');
    cluster.arrivals = arrivals;
    const holder = new Holder(cluster, 'c').get('held');
    for (const [id, ms] of Object.entries(msOf)) cluster.diskMs.set(id, ms);
    return { cluster, holder };
  }

  it.each([
    { disks: { a: 1_300, b: 1_300, c: 1_300 }, avoiding: [] },
    { disks: { a: 2_800, b: 2_200, c: 2_200 }, avoiding: [] },
    { disks: { a: 1_800, b: 1_800, c: 1_800 }, avoiding: ['a'] },
    { disks: { a: 1_800, b: 1_800 }, avoiding: [] },
  ])('of $disks ms, with $avoiding avoiding leadership, keep their leader and come to rest', ({ disks, avoiding }) => {
    const { cluster, holder } = slow(disks, avoiding);
    for (let count = 0; count < 3; count += 1) new Holder(cluster, 'c').get(`lock ${count}`);
    cluster.time.advance(20_000);
    const { commitIndex } = cluster.runtime('a').status();

    cluster.time.advance(120_000);

    expect(cluster.runtime('a').status()).toMatchObject({ role: 'leader', term: 1, commitIndex });
    expect(holder.isHeld).toBe(true);
  });

  it.each([1_300, 2_000, 3_900, 4_000])('of %i ms grant each call within three writes', async (writeMs) => {
    const calls = await callsBeside(3, () => writeMs);

    expect(Math.max(...calls.map(({ beganMs, endedMs }) => endedMs - beganMs))).toBeLessThan(3 * writeMs + 100);
  });

  it('that have recovered do not keep a leader whose disk hangs in the write of its empty entry', () => {
    const { cluster, holder } = slow({});
    const caller = new Holder(cluster, 'c').get('first');
    const onset = cluster.time.now;
    // The first write of `a` stalls. The others store its empty entry only after that write has ended.
    cluster.writeMs = (id) => {
      const sinceMs = cluster.time.now - onset;
      if (id === 'a') return sinceMs < 500 ? 2_000 : 60_000;
      return sinceMs > 500 && sinceMs < 2_000 ? 1_500 : 1;
    };
    caller.ask('second');
    cluster.time.advance(6_000);
    const idleLeader = cluster.leader();

    const beganAt = cluster.time.now;
    new Holder(cluster, 'c').get('third');

    expect(idleLeader).toBe('a');
    expect(cluster.time.now - beganAt).toBeLessThan(3_000);
    expect(holder.isHeld).toBe(true);
  });

  it('that have recovered do not keep a leader whose disk is full', () => {
    const { cluster } = slow({ b: 2_000, c: 2_000 });
    new Holder(cluster, 'a').get('other');
    cluster.time.advance(10_000);
    cluster.diskMs.clear();

    Object.assign(cluster.disks.get('a') ?? {}, { bytesFree: 0 });
    cluster.time.advance(5_000);

    expect(cluster.leader()).toMatch(/^[bc]$/);
  });

  it('of a follower do not depose the successor of a leader that has stopped', () => {
    const { cluster, holder } = slow({ b: 2_500 });
    new Holder(cluster, 'c').get('other');
    cluster.time.advance(1_000);

    cluster.stop('a', 1_000, () => undefined);
    cluster.time.advance(20_000);

    expect(cluster.runtime('c').status()).toMatchObject({ role: 'leader', term: 2 });
    expect(holder.isHeld).toBe(true);
  });
});
