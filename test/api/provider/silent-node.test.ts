import { expect, it } from 'vitest';
import { start } from '../../testing/start.ts';

const errorOf = (promise: Promise<unknown>): Promise<unknown> => promise.catch((error: unknown) => error);

it('a timeout has a cause if the request was never sent', async () => {
  const cluster = await start({ nodes: 1, time: 'virtual' });
  const client = cluster.client('client');
  await cluster.settle(client.status());
  cluster.isolate('client');
  const error = await cluster.settle(errorOf(client.acquireLock('x', { timeout: 50 })));
  expect(error).toMatchObject({ code: 'TIMEOUT', outcome: 'not-applied', cause: { code: 'CONNECTION' } });
});

it('a timeout has a cause if the node has stopped answering, also before its link is given up', async () => {
  const cluster = await start({ nodes: 1, time: 'virtual' });
  const client = cluster.client('client');
  await cluster.settle(client.createLock('x').use(() => undefined));
  const events: string[] = [];
  client.on('disconnected', () => events.push('disconnected'));
  cluster.isolate('client');
  const error = await cluster.settle(errorOf(client.acquireLock('x', { timeout: 450 })));
  expect(error).toMatchObject({ code: 'TIMEOUT', outcome: 'unknown', cause: { code: 'CONNECTION' } });
  expect(events).toEqual([]);
});
