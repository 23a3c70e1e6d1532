import { expect, it } from 'vitest';
import { start } from '../../testing/start.ts';

const follow = { followLimit: true };

it.each([2, 8])('a semaphore of 4 with followLimit grants exactly the %i permits of the cluster', async (limit) => {
  const node = (await start({ nodes: 1 })).node('a');
  await node.changeSemaphoreLimit('s', limit);
  const semaphore = node.createSemaphore('s', 4, follow);

  const handles = await Promise.all(Array.from({ length: 10 }, () => semaphore.tryAcquire()));

  expect(handles.filter((handle) => handle !== null)).toHaveLength(limit);
  await expect(node.acquireSemaphore('s', 4)).rejects.toMatchObject({ code: 'SEMAPHORE_LIMIT' });
});

it('the limit of another process is followed only while the semaphore is in use', async () => {
  const node = (await start({ nodes: 1 })).node('a');
  const semaphore = node.createSemaphore('s', 8, follow);
  const limitInUse = () => semaphore.use(async () => (await node.inspect('s')).limit);

  expect([await node.createSemaphore('s', 4).use(limitInUse), await limitInUse()]).toEqual([4, 8]);
});

it('a call for more permits than the followed limit fails, whether it is new or waits already', async () => {
  const cluster = await start({ nodes: 1 });
  const node = cluster.node('a');
  const semaphore = node.createSemaphore('s', 4, follow);
  const held = await semaphore.acquire({ permits: 4 });
  const ask = () => semaphore.acquire({ permits: 3 }).catch((error: unknown) => error);
  const waiting = ask();
  await cluster.advance(100);

  await node.changeSemaphoreLimit('s', 2);

  const refusal = { code: 'SEMAPHORE_LIMIT', actual: 2, message: expect.stringContaining('the call needs 3') };
  expect([await waiting, await ask(), held.isHeld]).toMatchObject([refusal, refusal, true]);
});

it('acquireAll follows the limit of each semaphore with the option, and of no other', async () => {
  const node = (await start({ nodes: 1 })).node('a');
  await node.changeSemaphoreLimit('larger', 8);
  await node.changeSemaphoreLimit('smaller', 2);
  const names = ['unused', 'larger', 'smaller'];
  const requests = names.map((name) => ({ semaphore: node.createSemaphore(name, 4, follow) }));

  await node.acquireAll([{ lock: 'x' }, ...requests]);

  expect(await Promise.all(names.map(async (name) => (await node.inspect(name)).limit))).toEqual([4, 8, 2]);
  const mixed = node.acquireAll([...requests, { semaphore: node.createSemaphore('larger', 4) }]);
  await expect(mixed).rejects.toMatchObject({ code: 'SEMAPHORE_LIMIT', actual: 8 });
});

it('the request with the followed limit gets only the rest of the timeout', async () => {
  const cluster = await start({ nodes: 1, networkDelay: 100 });
  const client = cluster.client();
  await cluster.settle(client.acquireSemaphore('s', 1));
  const startedAt = cluster.now;

  const waiting = client.createSemaphore('s', 4, follow).acquire({ timeout: 3_000 });

  await expect(cluster.settle(waiting)).rejects.toMatchObject({ code: 'TIMEOUT', outcome: 'not-applied' });
  expect(cluster.now - startedAt).toBeCloseTo(3_000, -2);
});

it('followLimit does not enter the semaphore of partitions', async () => {
  const cluster = await start({ nodes: 1 });
  const node = cluster.node('a');
  const stop = new AbortController();
  const running = node.createPartitions('p', 2).run({ signal: stop.signal, own: async () => {} });
  await cluster.until(async () => (await node.inspect('p')).holders.length > 0);

  await expect(node.createSemaphore('p', 4, follow).acquire()).rejects.toThrow('is in use for 2 partitions');
  stop.abort();
  await cluster.settle(running);
});

it('followLimit must be a boolean', async () => {
  const node = (await start({ nodes: 1 })).node('a');

  // @ts-expect-error
  expect(() => node.createSemaphore('s', 4, { followLimit: 'yes' })).toThrow('followLimit must be true or false');
});

it('the error for another limit takes a field `semaphore` of the program', async () => {
  const node = (await start({ nodes: 1 })).node('a');
  await node.acquireSemaphore('s', 4);

  const named = node.acquireSemaphore('s', 8).catch((error: Error) => Object.assign(error, { semaphore: 'mine' }));

  expect(await named).toMatchObject({ code: 'SEMAPHORE_LIMIT', semaphore: 'mine' });
});
