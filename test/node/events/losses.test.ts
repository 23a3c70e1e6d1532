import { describe, expect, it, onTestFinished } from 'vitest';
import { createTestCluster, type TestCluster } from '../../../src/testing/public.ts';

async function startCluster(nodes = 3): Promise<TestCluster> {
  const cluster = await createTestCluster({ nodes });
  onTestFinished(() => cluster.close());
  return cluster;
}

const by = { actor: 'ann', reason: 'stuck' };

describe('the losses that a node remembers', () => {
  it('name holder and cause of an expired session, at nodes and clients, after the lock is free', async () => {
    const cluster = await startCluster();
    const handle = await cluster.settle(cluster.client('worker').acquireLock('x'));
    cluster.isolate('worker');
    await cluster.advance(30_000);

    for (const reader of [cluster.client('reader'), ...cluster.nodeIds.map((id) => cluster.node(id))]) {
      expect(await cluster.settle(reader.recentLosses({ name: 'x', limit: 10 }))).toMatchObject({
        losses: [{ name: 'x', token: handle.fencingToken, label: 'worker', node: null, cause: 'expired', by: null }],
        count: 1,
      });
    }
  });

  it('are selected by name, prefix and age, and counted beyond the limit', async () => {
    const cluster = await startCluster(1);
    const client = cluster.client();
    for (const name of ['old', 'a', 'a/1', 'b']) {
      await cluster.settle(client.acquireLock(name));
      await cluster.settle(client.forceRelease(name, by));
      if (name === 'old') await cluster.advance(5_000);
    }
    const read = async (options: Parameters<typeof client.recentLosses>[0]) => {
      const recent = await cluster.settle(client.recentLosses(options));
      return [recent?.countsByCause, ...(recent?.losses.map(({ name }) => name) ?? [])];
    };

    expect(await read({ name: 'a', limit: 9 })).toEqual([{ 'force-released': 1 }, 'a']);
    expect(await read({ prefix: 'a', limit: 9 })).toEqual([{ 'force-released': 2 }, 'a/1', 'a']);
    expect(await read({ withinMs: 4_000, limit: 1 })).toEqual([{ 'force-released': 3 }, 'b']);
    expect(await read({ limit: 0 })).toEqual([{ 'force-released': 4 }]);
  });
});
