import { describe, expect, it, onTestFinished } from 'vitest';
import { readLosses } from '../../../src/api/queries/index.ts';
import type { Query } from '../../../src/gateway/index.ts';
import { clientTuple } from '../../../src/protocol/index.ts';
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

  it('include those that the holder notices before the cluster does', async () => {
    const cluster = await startCluster(1);
    await cluster.settle(cluster.node('a').raiseLevel());
    const worker = cluster.client('worker');
    await cluster.settle(worker.acquireLock('bounded', { maxHold: 3_000 }));
    await cluster.settle(worker.acquireLock('plain'));
    await cluster.advance(4_000);
    const late = await cluster.settle(cluster.client('late').acquireLock('late'));
    cluster.pause('late');
    // Past its deadline at 9 s, and not to the end of its TTL.
    await cluster.advance(9_500);
    cluster.resume('late');
    await cluster.advance(200);
    await cluster.settle(worker.close());

    const recent = await cluster.settle(cluster.node('a').recentLosses({ limit: 9 }));

    expect(late.isHeld).toBe(false);
    expect(recent?.losses.map(({ name, cause }) => `${name} ${cause}`)).toEqual([
      'plain closed',
      'late abandoned',
      'bounded overdue',
    ]);
  });

  it('include a hand-over only if a session had the hold', async () => {
    const cluster = await startCluster(1);
    const scheduler = cluster.client('scheduler');
    const ticket = { name: 'job', secret: 'a'.repeat(32) };
    await cluster.settle(scheduler.acquireLock('job', { sticky: true, secret: ticket.secret }));
    await cluster.settle(scheduler.close());
    for (const label of ['first', 'second']) await cluster.settle(cluster.client(label).attachLock(ticket));

    expect(await cluster.settle(cluster.node('a').recentLosses({ limit: 9 }))).toMatchObject({
      losses: [{ label: 'first', cause: 'handed-over', by: { actor: 'second' } }],
    });
  });

  it('are asked for by a list, as release 0.9.0 expects it', async () => {
    const sent: unknown[] = [];
    const node = async (query: Query) => {
      sent.push(clientTuple({ kind: 'query', id: 1, query }));
      return { value: { losses: [], count: 0, countsByCause: {}, since: 5 }, appliedIndex: 1 };
    };

    expect(await readLosses(node, { name: 'x', limit: 10 })).toMatchObject({ count: 0, since: 5 });
    expect(sent).toEqual([['query', 1, ['list', 'x', 0, 'losses name 10 all', 'linearizable']]]);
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
