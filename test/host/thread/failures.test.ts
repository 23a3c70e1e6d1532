import { expect, it } from 'vitest';
import { BackendError } from '../../../src/index.ts';
import { metricIn, openNode, recordingLogger, withFaults } from './threads.ts';

it('a node whose thread throws loses its locks, rejects all calls with the reason, and closes', async () => {
  const { logger, lines } = recordingLogger();
  const { provider: node, inject } = await withFaults(() => openNode({ logger }));
  const handle = await node.acquireLock('job');
  const waiting = node.acquireLock('job').catch((error: unknown) => error);
  const emitted = new Promise((resolve) => node.on('failed', resolve));

  inject('throw');

  const reason = await node.whenFailed();
  const same = { code: 'BACKEND', message: expect.stringContaining('has ended (a bug in the thread)') };
  expect(reason).toBeInstanceOf(BackendError);
  expect(reason).toMatchObject({ ...same, cause: { message: 'a bug in the thread' } });
  expect(await emitted).toBe(reason);
  expect([handle.isHeld, handle.signal.reason]).toMatchObject([false, { code: 'LOCK_LOST', reason: 'failed' }]);
  expect(await waiting).toMatchObject(same);
  await expect(node.acquireLock('later')).rejects.toMatchObject(same);
  await expect(node.inspect('job')).rejects.toMatchObject(same);
  await expect(node.transferLeader()).rejects.toMatchObject(same);
  expect(node.status()).toMatchObject({ role: 'failed', reason: reason.message });
  expect(metricIn(node.metrics(), 'holdfast_node_has_leader')).toBe(0);
  expect(lines.slice(-2)).toMatchObject([
    { logLevel: 'error', text: reason.message },
    { logLevel: 'warn', text: `lost lock "job": ${reason.message}` },
  ]);
  await node.reload();
  await node.close();
});
