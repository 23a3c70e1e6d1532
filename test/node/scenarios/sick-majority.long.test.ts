import { describe, expect, it } from 'vitest';
import { knownLevels } from '../../../src/commands/index.ts';
import { SimulatedCluster } from '../../../src/testing/index.ts';
import { startAtLevel } from '../../testing/start-at-level.ts';
import { three } from '../client.ts';
import { Holder } from '../holder.ts';

const logger = { debug() {}, info() {}, warn() {}, error() {} };

/** Clients and the process of the leader hold locks. Then the disks of the leader and of `count - 1` others pause for `ms`. */
async function paused(nodes: number, count: number, ms: number) {
  const { cluster, simulation } = await startAtLevel(knownLevels.max, { nodes, seed: 1, logger });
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
