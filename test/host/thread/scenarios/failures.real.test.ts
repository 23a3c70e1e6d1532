import { once } from 'node:events';
import { inspect } from 'node:util';
import { describe, expect, it } from 'vitest';
import { Holdfast, type HoldfastNode } from '../../../../src/index.ts';
import { freeAddress } from '../../../support/ports.ts';
import { until } from '../../../support/waiting.ts';
import { closedAfterTest, type FaultyThread, freshDirectory, openNode, withFaults } from '../threads.ts';

type Failing = FaultyThread<HoldfastNode>;

describe('a node under load', () => {
  it.each([
    ['exits', ({ inject }: Failing) => inject('exit'), 'it exited with the code 7'],
    ['is terminated', ({ worker }: Failing) => void worker.terminate(), 'it exited with the code 1'],
    ['runs out of memory', ({ inject }: Failing) => inject('fill the heap'), 'memory'],
  ])('whose thread %s fails, and its directory keeps all confirmed writes', async (_what, end, words) => {
    const dataDir = await freshDirectory();
    // Frequent checkpoints keep LevelDB writing.
    const open = () => openNode({ dataDir, limits: { checkpointEntries: 16 } });
    const failing = await withFaults(open, { maxOldGenerationSizeMb: 64 });
    const { provider: node } = failing;
    const handle = await node.acquireLock('kept');
    const confirmed = Array.from({ length: 16 }, () => 0);
    const writers = confirmed.map(async (_, at) => {
      for (let count = 1; ; count += 1) {
        await node.createRegister(`r${at}`).set(`${count}`, { guard: handle });
        confirmed[at] = count;
      }
    });
    const ended = Promise.allSettled(writers);
    await until('some checkpoints', () => confirmed.every((count) => count > 10));

    end(failing);

    const reason = { code: 'BACKEND', message: expect.stringContaining(words) };
    expect(await node.whenFailed()).toMatchObject(reason);
    expect(handle.isHeld).toBe(false);
    expect(await ended).toMatchObject(writers.map(() => ({ status: 'rejected', reason })));
    await node.close();
    const next = await openNode({ dataDir, dataDirTimeout: 20_000, thread: false });
    for (const [at, count] of confirmed.entries()) {
      expect(Number((await next.createRegister(`r${at}`).get())?.value)).toBeGreaterThanOrEqual(count);
    }
    expect((await next.acquireLock('kept')).fencingToken).toBeGreaterThan(handle.fencingToken);
  });
});

it('close terminates a thread that hangs, and the directory opens again', async () => {
  const dataDir = await freshDirectory();
  const { provider: node, worker, inject } = await withFaults(() => openNode({ dataDir, closeTimeout: 500 }));
  const handle = await node.acquireLock('job');
  const exited = once(worker, 'exit');

  inject('spin');
  await node.close();

  expect([handle.isHeld, await exited]).toEqual([false, [1]]);
  await openNode({ dataDir, dataDirTimeout: 20_000, thread: false });
});

it('a client whose thread ends emits failed, and others get its locks', async () => {
  const listen = await freeAddress();
  const node = await openNode({ listen, thread: false });
  const options = { endpoints: [listen], sessionTtl: 3_000, thread: true, maxEventLoopBlock: 3_600_000 };
  const { provider: client, inject } = await withFaults(() => closedAfterTest(Holdfast.connect(options)));
  const handle = await client.acquireLock('job');
  const failed = new Promise((resolve) => client.on('failed', resolve));

  inject('throw');

  expect(await failed).toMatchObject({ code: 'BACKEND' });
  expect(handle.signal.reason).toMatchObject({ reason: 'failed' });
  expect(inspect(client)).toContain('disconnected');
  await expect(client.status()).rejects.toMatchObject({ code: 'BACKEND' });
  expect((await node.acquireLock('job')).fencingToken).toBeGreaterThan(handle.fencingToken);
});

it('another process takes over a shared node whose thread has ended, and keeps its locks', async () => {
  const options = { dataDir: await freshDirectory(), shared: true } as const;
  const { provider: host, inject } = await withFaults(() =>
    closedAfterTest(Holdfast.open({ ...options, thread: true })),
  );
  const other = await closedAfterTest(Holdfast.open({ ...options, thread: true }));
  const [lost, kept] = [await host.acquireLock('a'), await other.acquireLock('b')];
  const role = new Promise((resolve) => other.on('role', resolve));
  expect([host.role, other.role]).toEqual(['host', 'client']);

  inject('exit');

  expect(await host.whenFailed()).toMatchObject({ code: 'BACKEND' });
  expect([await role, other.role, await other.verify(kept)]).toEqual(['host', 'host', true]);
  expect([lost.isHeld, kept.isHeld]).toEqual([false, true]);
  await expect(host.status()).rejects.toMatchObject({ code: 'BACKEND' });
});
