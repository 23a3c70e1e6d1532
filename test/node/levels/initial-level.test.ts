import { describe, expect, it } from 'vitest';
import { knownLevels } from '../../../src/commands/index.ts';
import type { SimulatedCluster } from '../../../src/testing/index.ts';
import { createTestCluster } from '../../../src/testing/public.ts';
import { TestCluster } from '../../../src/testing/test-cluster.ts';
import { checkTestClusterOptions } from '../../../src/testing/test-cluster-options.ts';
import { three } from '../client.ts';
import { founded, recorded, ttlMax } from '../founded-cluster.ts';
import { ask } from '../member-cluster.ts';

const levelsIn = (cluster: SimulatedCluster): readonly number[] => three.map((id) => cluster.runtime(id).level);

describe('a new fleet', () => {
  it.each([
    { level: 5, max: knownLevels.max },
    { level: 5, max: 5 },
    { level: 3, max: 3 },
  ])('begins at level $level if one founder knows up to $max, whoever leads', ({ level, max }) => {
    for (const id of three) {
      const cluster = recorded(three, ({ levelsOf }) => levelsOf.set(id, { min: 1, max }));

      expect(levelsIn(cluster)).toEqual([level, level, level]);
    }
  });

  it('begins at level 3 if a founder is away, because it may return with an earlier release', () => {
    const cluster = founded(three);
    cluster.time.advance(1_000);

    cluster.kill(cluster.followers()[0] ?? '');
    cluster.time.advance(ttlMax + 2_000);

    expect(cluster.runtime(cluster.leader() ?? '').level).toBe(3);
  });

  it('begins no higher if its tokens are raised before its founders are recorded', () => {
    const cluster = founded(three);

    expect(ask(cluster, { kind: 'tokens', above: 1_000 })).toEqual({ ok: true });
    cluster.time.advance(ttlMax + 2_000);

    expect(levelsIn(cluster)).toEqual([5, 5, 5]);
  });
});

it.each([1, 3])('a test cluster of %i begins at the highest level, and with token 1', async (nodes) => {
  await using cluster = await createTestCluster({ nodes });

  for (const id of cluster.nodeIds) expect(cluster.node(id).status().level).toBe(knownLevels.max);
  expect((await cluster.settle(cluster.client().acquireLock('x'))).fencingToken).toBe(1);
});

it.each([5, knownLevels.max])(
  'calls neither need nor raise a level above 5, at nodes that know up to %i',
  async (max) => {
    const prepare = ({ levelsOf }: SimulatedCluster): void => {
      for (const id of three) levelsOf.set(id, { min: 1, max });
    };
    await using cluster = await TestCluster.start({ ...checkTestClusterOptions({}), prepare, level: 1 });
    const client = cluster.client();

    await cluster.settle(client.raiseTokens({ above: 1_000 }));
    await cluster.settle(client.singleFlight('flight', () => 1, { keepFor: 5_000 }));
    await cluster.settle(client.acquireLock('x', { sticky: true, maxHold: 3_000, lockDelay: 3_000 }));
    await cluster.settle(client.sessions());
    await cluster.settle(client.transferLeader());
    await cluster.advance(20_000);

    expect(await cluster.settle(client.recentLosses({ name: 'x', limit: 1 }))).toMatchObject({ count: 1 });
    expect(cluster.node('a').status().level).toBe(5);
  },
);
