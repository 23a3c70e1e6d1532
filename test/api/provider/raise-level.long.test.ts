import { describe, expect, it, vi } from 'vitest';
import { LevelRequests } from '../../../src/api/locks/level-requests.ts';
import { assertSameLevels } from '../../../src/api/provider/administration.ts';
import { isLevelHeld, knownLevels, levelHold } from '../../../src/commands/index.ts';
import type { HoldfastProvider } from '../../../src/index.ts';
import { TestCluster } from '../../../src/testing/test-cluster.ts';
import { checkTestClusterOptions } from '../../../src/testing/test-cluster-options.ts';
import { start } from '../../testing/start.ts';
import { VirtualClock } from '../virtual-clock.ts';

const earlier = { min: knownLevels.min, max: knownLevels.max - 1 };

/** A cluster whose level is frozen. The nodes in `old` do not know the highest level. */
async function frozenAt(level: number, old: readonly string[], leader: string): Promise<TestCluster> {
  const cluster = await TestCluster.start({
    ...checkTestClusterOptions({ level }),
    prepare: ({ levelsOf }) => {
      for (const id of old) levelsOf.set(id, earlier);
    },
  });
  await cluster.settle(cluster.node('a').holdLevel());
  await cluster.settle(cluster.node('a').transferLeader(leader));
  await cluster.advance(2_000);
  return cluster;
}

async function stateOf(cluster: TestCluster) {
  await cluster.advance(1_000);
  const node = cluster.node('a');
  return { isFrozen: isLevelHeld(await cluster.settle(node.inspect(levelHold.name))), level: node.status().level };
}

const refusalWith = (text: string) => ({
  code: 'UPGRADE_PENDING',
  outcome: 'not-applied',
  message: expect.stringContaining(text),
});

describe.each<readonly [string, (cluster: TestCluster) => HoldfastProvider]>([
  ['a node', (cluster) => cluster.node('b')],
  ['a client', (cluster) => cluster.client('operator')],
])('raiseLevel of %s', (_, providerOf) => {
  it('changes nothing while a member is down', async () => {
    await using cluster = await frozenAt(5, [], 'a');
    cluster.kill('c');

    const raise = cluster.settle(providerOf(cluster).raiseLevel());

    await expect(raise).rejects.toMatchObject(refusalWith('c is not connected'));
    expect(await stateOf(cluster)).toEqual({ isFrozen: true, level: 5 });
  });

  it.each([
    ['a', earlier.max],
    ['c', earlier.max],
    ['c', earlier.max - 1],
  ])('changes nothing while c runs an earlier release, if %s leads at level %i', async (leader, level) => {
    await using cluster = await frozenAt(level, ['c'], leader);

    const raise = cluster.settle(providerOf(cluster).raiseLevel());

    await expect(raise).rejects.toMatchObject(refusalWith('c runs an earlier version'));
    expect(await stateOf(cluster)).toEqual({ isFrozen: true, level });
  });

  it('keeps the freeze if the only upgraded member is down, and the others are at their highest level', async () => {
    await using cluster = await frozenAt(earlier.max, ['a', 'b'], 'a');
    cluster.kill('c');
    await cluster.advance(5_000);

    const raise = cluster.settle(providerOf(cluster).raiseLevel());

    await expect(raise).rejects.toMatchObject(refusalWith('c is not connected'));
    expect(await stateOf(cluster)).toEqual({ isFrozen: true, level: earlier.max });
  });

  it('ends the freeze while a member is down, if the level is the highest already', async () => {
    await using cluster = await frozenAt(knownLevels.max, [], 'a');
    cluster.kill('c');
    await cluster.advance(5_000);

    await cluster.settle(providerOf(cluster).raiseLevel());

    expect(await stateOf(cluster)).toEqual({ isFrozen: false, level: knownLevels.max });
  });

  it('has an unknown outcome if it is cancelled after the raise, and a second call ends the freeze', async () => {
    await using cluster = await frozenAt(earlier.max, [], 'a');
    const [provider, cancel] = [providerOf(cluster), new AbortController()];
    const change = provider.changeSemaphoreLimit.bind(provider);
    vi.spyOn(provider, 'changeSemaphoreLimit').mockImplementationOnce((...given) => {
      cancel.abort();
      return change(...given);
    });

    const raise = cluster.settle(provider.raiseLevel({ signal: cancel.signal }));

    await expect(raise).rejects.toMatchObject({ code: 'CANCELLED', outcome: 'unknown' });
    expect(await stateOf(cluster)).toEqual({ isFrozen: true, level: knownLevels.max });
    await cluster.settle(provider.raiseLevel());
    expect(await stateOf(cluster)).toEqual({ isFrozen: false, level: knownLevels.max });
  });

  it('ends the freeze, and raises the level as far as it goes, if all members run an earlier release', async () => {
    await using cluster = await frozenAt(earlier.max - 1, ['a', 'b', 'c'], 'c');

    await cluster.settle(providerOf(cluster).raiseLevel());

    expect(await stateOf(cluster)).toEqual({ isFrozen: false, level: earlier.max });
  });
});

it.each([
  ['another follower, under a leader of this release', [], 'c', false],
  ['another follower, under a leader of an earlier release', ['a', 'b'], 'c', true],
  ['the leader, which may run an earlier release', [], 'a', true],
])("a follower's status lacks the levels of %s", async (_, old, unknown, isRefused) => {
  await using cluster = await frozenAt(earlier.max, old, 'a');
  const status = cluster.node('b').status();
  const members = status.members.map((member) => (member.id === unknown ? { ...member, levels: undefined } : member));

  const check = expect(() => assertSameLevels({ ...status, members }));

  if (isRefused) check.toThrow(`${unknown} is not connected`);
  else check.not.toThrow();
});

it.each([15, 16, 17, 18, 19, 20, 21, 22])(
  'a release stays behind the first acquire of a lease, which raises the level (seed %i)',
  async (seed) => {
    const cluster = await start({ networkDelay: 5, level: 5, seed });
    const client = cluster.client('shop');
    await cluster.settle(client.acquireLock('opens-the-session'));
    await cluster.advance(500);
    const lease = client.createLease('cart/7', 'visitor');

    const [, wasHeld] = await cluster.settle(Promise.all([lease.tryAcquire({ ttl: 600_000 }), lease.release()]));

    expect([wasHeld, (await cluster.settle(client.status())).level]).toEqual([true, 6]);
  },
);

it('a level that the leader has confirmed counts only in its cluster', async () => {
  const pool = { outage: undefined, clusterId: 'first' };
  const levels = new LevelRequests({
    clock: new VirtualClock(),
    pool,
    level: () => 5,
    needLevel: async () => undefined,
  });
  await levels.reach(6, { what: 'a lease', signal: undefined });
  expect([levels.has(6), levels.has(7)]).toEqual([true, false]);

  pool.clusterId = 'second';

  expect(levels.has(6)).toBe(false);
});
