import { execFileSync } from 'node:child_process';
import { rmSync } from 'node:fs';
import { open } from 'node:fs/promises';
import { join } from 'node:path';
import { setEnvironmentData } from 'node:worker_threads';
import { expect, it, onTestFinished } from 'vitest';
import type { HoldfastNode } from '../../../../src/index.ts';
import { type FaultyThread, freshDirectory, openNode, withFaults } from '../threads.ts';

type Failing = FaultyThread<HoldfastNode>;

it.each(['0', '1'])('an idle node fails when its file thread %s ends, and frees its directory', async (number) => {
  const dataDir = await freshDirectory();
  const { provider: node, inject } = await withFaults(() => openNode({ dataDir }));
  const handle = await node.acquireLock('job');

  inject('end a file thread', number);

  const message = expect.stringContaining('a thread that writes the log has ended');
  expect(await node.whenFailed()).toMatchObject({ code: 'BACKEND', message });
  expect(handle.isHeld).toBe(false);
  await openNode({ dataDir, dataDirTimeout: 20_000, thread: false });
});

it.each([
  ['close times out', () => undefined],
  ["the node's thread throws", ({ inject }: Failing) => inject('throw')],
  ["the node's thread exits", ({ inject }: Failing) => inject('exit')],
  ["the node's thread is terminated", ({ worker }: Failing) => void worker.terminate()],
])('a write that hangs keeps the directory locked when %s (G16)', async (_what, end) => {
  const folder = await freshDirectory();
  const [dataDir, pipe] = [join(folder, 'data'), join(folder, 'pipe')];
  setEnvironmentData('writes wait for', pipe);
  onTestFinished(() => setEnvironmentData('writes wait for', ''));
  const failing = await withFaults(() => openNode({ dataDir, closeTimeout: 0 }));
  execFileSync('mkfifo', [pipe]);
  const acquiring = failing.provider.acquireLock('job').catch((error: unknown) => error);
  const otherEnd = await open(pipe, 'w');
  onTestFinished(() => otherEnd.close());

  end(failing);
  await failing.provider.close();

  expect(await acquiring).toBeInstanceOf(Error);
  await expect(openNode({ dataDir, thread: false })).rejects.toMatchObject({ code: 'DATA_DIR_IN_USE' });
  rmSync(pipe);
  await otherEnd.close();
  await openNode({ dataDir, dataDirTimeout: 20_000, thread: false });
});
