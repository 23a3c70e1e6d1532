import { once } from 'node:events';
import { request as httpRequest } from 'node:http';
import { connect } from 'node:http2';
import { createConnection } from 'node:net';
import Fastify, { type FastifyReply, type FastifyServerOptions } from 'fastify';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { holdfastPlugin, type RouteLock } from '../../src/adapters/fastify.ts';
import { start } from '../testing/start.ts';
import { latch } from './latch.ts';

/** A service whose lock is busy. The route `/late` asks for it only when its client has left. */
async function service(http2: boolean, options: Omit<RouteLock, 'name'> = { cancelOnDisconnect: true }) {
  const cluster = await start({ nodes: 1 });
  const provider = cluster.node('a');
  const logged: string[] = [];
  const replies: FastifyReply[] = [];
  const app = Fastify({
    http2,
    logger: { level: 'warn', stream: { write: (line: string) => void logged.push(line) } },
  } as FastifyServerOptions);
  await app.register(holdfastPlugin, { provider });
  const seen = { arrived: 0, closed: 0, runs: 0, statuses: [] as number[] };
  const work = latch();
  app.addHook('preHandler', async ({ url }, reply) => {
    const { raw } = reply;
    replies.push(reply);
    seen.arrived += 1;
    raw.once('close', () => seen.closed++);
    if (url === '/late') await once(raw, 'close');
  });
  app.addHook('onSend', async (_, { statusCode }) => void seen.statuses.push(statusCode));
  app.all('/*', { config: { lock: { name: 'x', ...options } } }, async () => {
    seen.runs += 1;
    await work.opened;
    return 'done';
  });
  const url = await app.listen({ host: '127.0.0.1', port: 0 });
  const session = http2 ? connect(url) : undefined;
  const post = (path = '/'): { destroy(): void } => {
    const headers = { 'content-type': 'application/json' };
    const sent =
      session?.request({ ...headers, ':method': 'POST', ':path': path }) ??
      httpRequest(url + path, { method: 'POST', headers, agent: false });
    sent.on('error', () => {}).end('{}');
    return sent;
  };
  onTestFinished(async () => {
    work.open();
    session?.destroy();
    await app.close();
  });
  const waiters = async (): Promise<number> => (await provider.inspect('x')).queue.length;
  return { url, cluster, work, provider, seen, logged, replies, post, waiters, busy: await provider.acquireLock('x') };
}

describe.each([false, true])('with http2: %s', (http2) => {
  it('cancelOnDisconnect ends the wait of a caller that leaves, but not a handler that has begun', async () => {
    const { provider, seen, post, waiters, busy } = await service(http2);
    const [leaving, staying] = [post(), post()];
    await expect.poll(waiters).toBe(2);

    leaving.destroy();
    await expect.poll(waiters).toBe(1);
    await busy.release();
    await expect.poll(() => seen.runs).toBe(1);
    staying.destroy();

    await expect.poll(() => seen.closed).toBe(2);
    expect(await provider.tryAcquireLock('x')).toBeNull();
    expect(seen.statuses).not.toContain(200);
  });

  it('cancelOnDisconnect begins no wait for a caller that has left during a hook', async () => {
    const { seen, post, waiters } = await service(http2);
    const leaving = post('/late');
    await expect.poll(() => seen.arrived).toBe(1);

    leaving.destroy();

    await expect.poll(() => seen.statuses).toEqual([503]);
    expect([await waiters(), seen.runs]).toEqual([0, 0]);
  });
});

it.each(['stream', 'connection'])(
  'cancelOnDisconnect ends the wait of HEAD over HTTP/2 when its %s closes',
  async (part) => {
    const { url, waiters } = await service(true);
    const session = connect(url);
    onTestFinished(() => session.destroy());
    const stream = session.request({ ':method': 'HEAD', ':path': '/' }).on('error', () => {});
    await expect.poll(waiters).toBe(1);

    (part === 'stream' ? stream : session).destroy();

    await expect.poll(waiters).toBe(0);
  },
);

it('cancelOnDisconnect ends the waits of all pipelined requests of a connection', async () => {
  const { url, waiters } = await service(false);
  const socket = createConnection(Number(new URL(url).port), '127.0.0.1');
  socket.write('POST / HTTP/1.1\r\nHost: shop\r\nContent-Length: 0\r\n\r\n'.repeat(12));
  await expect.poll(waiters).toBe(12);

  socket.destroy();

  await expect.poll(waiters).toBe(0);
});

it('a grant that is on its way when the response closes is released, and the handler does not run', async () => {
  const { cluster, provider, seen, replies, post, waiters, busy } = await service(false);
  post();
  await expect.poll(waiters).toBe(1);

  // The release is ahead of the cancellation, so the cluster grants the lock.
  const released = busy.release();
  replies[0]?.raw.emit('close');
  await released;

  const next = await cluster.settle(provider.acquireLock('x'));
  expect([next.fencingToken, seen.runs]).toEqual([busy.fencingToken + 2, 0]);
});

it('a caller that leaves between the grant and the handler leaves no lock behind', async () => {
  const { provider, seen, post, waiters, busy, work } = await service(false);
  const acquire = provider.acquireLock.bind(provider);
  const left = latch();
  vi.spyOn(provider, 'acquireLock').mockImplementationOnce((...args) => acquire(...args).finally(() => left.opened));
  const leaving = post();
  await expect.poll(waiters).toBe(1);
  await busy.release();

  leaving.destroy();
  await expect.poll(() => seen.closed).toBe(1);
  left.open();
  work.open();

  await expect.poll(async () => (await provider.inspect('x')).holders).toEqual([]);
});

it('cancelOnDisconnect ends the wait without an error if the application has answered meanwhile', async () => {
  const { seen, logged, replies, post, waiters } = await service(false);
  post();
  await expect.poll(waiters).toBe(1);

  void replies[0]?.code(504).send('too late');

  await expect.poll(waiters).toBe(0);
  expect([seen.statuses, seen.runs, logged]).toEqual([[504], 0, []]);
});

it('without cancelOnDisconnect, the handler runs for a caller that has left', async () => {
  const { seen, post, waiters, busy } = await service(false, {});
  const leaving = post();
  await expect.poll(waiters).toBe(1);

  leaving.destroy();
  await expect.poll(() => seen.closed).toBe(1);
  await busy.release();

  await expect.poll(() => seen.runs).toBe(1);
});

it('the signal of a route also ends a wait with cancelOnDisconnect', async () => {
  const stop = new AbortController();
  const { post, waiters } = await service(false, { cancelOnDisconnect: true, signal: stop.signal });
  post();
  await expect.poll(waiters).toBe(1);

  stop.abort();

  await expect.poll(waiters).toBe(0);
});

it('cancelOnDisconnect must be a boolean', async () => {
  // @ts-expect-error
  await expect(service(false, { cancelOnDisconnect: 1 })).rejects.toThrow('cancelOnDisconnect must be true or false');
});
