import { expect, it, vi } from 'vitest';
import { start } from '../../testing/start.ts';

const lockDelay = 5_000;

it('an abandoned hold aborts its signal at once, passes on after its lock delay, and logs no warning', async () => {
  const logger = { debug: vi.fn(), info: vi.fn(), warn: vi.fn(), error: vi.fn() };
  const cluster = await start({ nodes: 1, logger });
  const handle = await cluster.client('one').acquireLock('x', { lockDelay });
  const since = cluster.now;

  expect([handle.abandon('its caller has left', 'closed'), handle.abandon('again', 'closed')]).toEqual([true, false]);
  expect(handle.signal.reason).toMatchObject({ reason: 'closed', message: expect.stringContaining('its caller') });
  await cluster.settle(cluster.client('two').acquireLock('x'));
  expect(cluster.now - since).toBeGreaterThan(lockDelay - 1);
  expect([logger.warn.mock.calls, logger.error.mock.calls]).toEqual([[], []]);
});

it('an abandoned reentry leaves the lock to the outer holder, whose release does not skip the lock delay', async () => {
  const cluster = await start({ nodes: 1 });
  const client = cluster.client('one');
  const options = { owner: 'ann', reentrant: true, lockDelay };
  const [outer, inner] = [await client.acquireLock('x', options), await client.acquireLock('x', options)];
  const since = cluster.now;

  inner.abandon('its reader has left', 'closed');

  expect([inner.signal.aborted, await outer.verify()]).toEqual([true, true]);
  await outer.release();
  await cluster.settle(cluster.client('two').acquireLock('x'));
  expect(cluster.now - since).toBeGreaterThan(lockDelay - 1);
});

it('closing does not skip the lock delay of an abandoned reentry', async () => {
  const cluster = await start({ nodes: 1 });
  const client = cluster.client('one');
  const options = { owner: 'ann', reentrant: true, lockDelay };
  const [outer, inner] = [await client.acquireLock('x', options), await client.acquireLock('x', options)];
  const since = cluster.now;

  inner.abandon('its reader has left', 'closed');
  await outer.release();
  await client.close();

  await cluster.settle(cluster.client('two').acquireLock('x'));
  expect(cluster.now - since).toBeGreaterThan(lockDelay - 1);
});

it('an abandoned turn is not handed on within the process: the next caller gets a new token', async () => {
  const cluster = await start({ nodes: 1 });
  const client = cluster.client('one');
  const first = await client.acquireLock('x', { localHandOff: true, lockDelay });
  const waiting = client.acquireLock('x', { localHandOff: true, lockDelay });
  const since = cluster.now;

  first.abandon('its caller has left', 'closed');

  expect((await cluster.settle(waiting)).fencingToken).toBeGreaterThan(first.fencingToken);
  expect(cluster.now - since).toBeGreaterThan(lockDelay - 1);
});

it.each(['closed', 'overdue'] as const)('a reentry is refused after its hold was abandoned as %s', async (reason) => {
  const cluster = await start({ nodes: 1 });
  const client = cluster.client('one');
  const options = { owner: 'ann', reentrant: true };
  const handle = await client.acquireLock('x', options);

  handle.abandon('its reader has left', reason);

  await expect(cluster.settle(client.acquireLock('x', options))).rejects.toMatchObject({ code: 'LOCK_LOST', reason });
});
