import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { Holdfast } from '../../../src/index.ts';
import { InProcessCluster } from '../../support/in-process-cluster.ts';
import { until } from '../../support/waiting.ts';
import { blockPool, namedPipe } from './blocked-pool.ts';
import { closedAfterTest, freshDirectory } from './threads.ts';

describe('while the application occupies the thread pool', () => {
  it('nodes with threads grant locks, change segments and elect a leader, although checkpoints wait', async () => {
    const pipe = await namedPipe();
    const cluster = await InProcessCluster.prepare();
    onTestFinished(() => cluster.stop());
    const options = { thread: true, sessionTtl: 10_000, limits: { checkpointEntries: 16 } };
    const [node] = await Promise.all([
      cluster.open('a', options),
      cluster.open('b', options),
      cluster.open('c', options),
    ]);
    const isBlocked = blockPool(pipe);
    // The third segment is prepared when the second is in use.
    const hasChangedSegment = (id: string): boolean =>
      readdirSync(join(cluster.dataDir(id), 'segments')).includes('00000003.seg');

    const guard = await node.acquireLock('kept');
    const deadline = performance.now() + guard.remaining();
    while (!['a', 'b', 'c'].every(hasChangedSegment)) await node.createRegister('r').set('x'.repeat(3_000), { guard });
    const { term } = node.status();
    await until('another leader', () => node.transferLeader().catch(() => undefined));
    const next = await node.acquireLock('after the election');
    await until('a heartbeat', () => guard.remaining() > Math.max(0, deadline + 100 - performance.now()));

    expect(node.status().term).toBeGreaterThan(term);
    expect([guard.isHeld, next.isHeld, isBlocked()]).toEqual([true, true, true]);
  });

  it.each([
    ['node', (dataDir: string) => Holdfast.open({ dataDir, thread: true })],
    ['shared node', (dataDir: string) => Holdfast.open({ dataDir, thread: true, shared: true })],
  ])('a new %s with a thread grants a lock directly after open', async (_kind, openIn) => {
    const pipe = await namedPipe();
    const opening = openIn(await freshDirectory());
    const provider = await closedAfterTest<Awaited<typeof opening>>(opening);
    const isBlocked = blockPool(pipe);

    await (await provider.acquireLock('job')).release();

    expect([(await provider.acquireLock('job')).isHeld, isBlocked()]).toEqual([true, true]);
  });
});
