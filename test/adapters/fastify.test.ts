import { EventEmitter, once } from 'node:events';
import { request as httpRequest } from 'node:http';
import Fastify, { type FastifyInstance, type FastifyPluginCallback, type FastifyReply } from 'fastify';
import { afterAll, beforeAll, describe, expect, expectTypeOf, it, onTestFinished, vi } from 'vitest';
import { type HoldfastPluginOptions, holdfastPlugin } from '../../src/adapters/fastify.ts';
import { FleetProvider, Holdfast, type JoiningOptions } from '../../src/index.ts';
import { createTestCluster, type TestCluster } from '../../src/testing/public.ts';
import { temporaryDirectory } from '../support/directory.ts';
import { quick } from '../support/quick.ts';

let cluster: TestCluster;
beforeAll(async () => {
  cluster = await createTestCluster();
});
afterAll(() => cluster.close());

async function application() {
  const app = Fastify();
  await app.register(holdfastPlugin, { provider: cluster.node('a') });
  return app;
}

it("takes the options of join: 'auto' and of a shared node, and then provides a FleetProvider", async () => {
  expectTypeOf<JoiningOptions | { provider: FleetProvider }>().toExtend<HoldfastPluginOptions>();
  using directory = temporaryDirectory();
  const app = Fastify();
  await app.register(holdfastPlugin, { ...quick, dataDir: directory.path, shared: true });
  app.get('/', { config: { lock: 'x' } }, async (request) => request.lock?.name);

  expect((await app.inject('/')).body).toBe('x');
  expect(app.holdfast instanceof FleetProvider && app.holdfast.role).toBe('host');
  await app.close();
});

it.each([
  ['open', { dataDir: '' }],
  ['connect', { endpoints: [] }],
] as const)('calls Holdfast.%s, so that a test of the application can replace it', async (call, options) => {
  const replaced = vi.spyOn(Holdfast, call).mockRejectedValue(new Error('replaced'));
  onTestFinished(() => replaced.mockRestore());

  await expect(async () => await Fastify().register(holdfastPlugin, options)).rejects.toThrow('replaced');
});

describe('a route with a lock', () => {
  it('holds the lock until the response is sent, also with a callback or an error', async () => {
    const app = await application();
    const config = { lock: 'orders/:id' };
    const seen: unknown[] = [];
    const check = async (): Promise<void> => {
      seen.push((await app.holdfast.inspect('orders/7')).holders.length);
    };
    app.get('/later/:id', { config }, (_request, reply) => {
      check().then(() => reply.send('sent'), reply.send);
    });
    app.get('/now/:id', { config }, async (request) => request.lock?.name);
    app.get('/error/:id', { config }, async () => {
      throw new Error('a bug');
    });
    const get = async (url: string): Promise<unknown> => (await app.inject(url)).body;

    expect([await get('/later/7'), await get('/now/7')]).toEqual(['sent', 'orders/7']);
    expect(await get('/error/7')).toContain('a bug');
    await expect.poll(async () => (await app.holdfast.inspect('orders/7')).holders).toEqual([]);
    expect(seen).toEqual([1]);
    await app.close();
  });

  it('responds 503 while another process holds the lock', async () => {
    const app = await application();
    app.get('/', { config: { lock: { name: 'taken', timeout: 0 } } }, async () => 'never');
    const held = await cluster.node('b').acquireLock('taken');
    const answer = await app.inject('/');

    expect(answer.statusCode).toBe(503);
    await held.release();
    await app.close();
    expect(cluster.node('a').status().role).not.toBe('stopped');
  });

  it('never runs unlocked if it was declared before the plugin was loaded', async () => {
    const app = Fastify();
    const config = { lock: 'early' };
    let runs = 0;
    const handler = async (): Promise<number> => ++runs;
    app.register((child, _options, done) => {
      child.get('/child', { config }, handler);
      done();
    });
    app.register(holdfastPlugin, { provider: cluster.node('a') });
    app.get('/early', { config }, handler);
    app.get('/free', async () => 'free');
    app.register((child, _options, done) => {
      child.get('/late', { config }, async (request) => request.lock?.name);
      done();
    });

    for (const url of ['/early', '/child']) expect((await app.inject(url)).body).toContain('await app.register');
    expect(runs).toBe(0);
    expect([(await app.inject('/free')).body, (await app.inject('/late')).body]).toEqual(['free', 'early']);
    expect((await app.inject({ method: 'HEAD', url: '/late' })).statusCode).toBe(200);
    expect((await app.inject('/unknown')).statusCode).toBe(404);
    await app.close();
  });

  it('never runs unlocked if the plugin is inside another plugin, which does not have the route', async () => {
    const app = Fastify();
    const handler = vi.fn(async () => 'ran');
    const config = { lock: 'beside' };
    const scope =
      (declare: (child: FastifyInstance) => unknown): FastifyPluginCallback =>
      (child, _options, done) => {
        declare(child);
        done();
      };
    const inside = scope((child) => child.get('/inside', { config }, async (request) => request.lock?.name));
    const withPlugin = scope((child) =>
      child.register(holdfastPlugin, { provider: cluster.node('a') }).register(inside),
    );
    await app.register(scope((child) => child.get('/before', { config }, handler)));
    await app.register(scope((child) => child.register(withPlugin)));
    await app.register(scope((child) => child.get('/after', { config }, handler)));
    app.get('/root', { config }, handler);

    for (const url of ['/before', '/after', '/root']) expect((await app.inject(url)).body).toContain('cannot take its');
    expect([handler.mock.calls, (await app.inject('/inside')).body]).toEqual([[], 'beside']);
    await app.close();
  });

  it('responds when an async handler returns nothing', async () => {
    const app = await application();
    app.get('/', { config: { lock: 'empty' } }, async (_request, reply) => void reply.code(204));

    expect((await app.inject('/')).statusCode).toBe(204);
    expect((await app.holdfast.inspect('empty')).holders).toEqual([]);
    await app.close();
  });

  it('does not run if the request was answered while it waited', async () => {
    const app = await application();
    const replies: FastifyReply[] = [];
    let runs = 0;
    app.addHook('preHandler', async (_request, reply) => void replies.push(reply));
    app.get('/', { config: { lock: 'slow' } }, async () => ++runs);
    const held = await cluster.node('b').acquireLock('slow');
    const answer = fetch(await app.listen({ host: '127.0.0.1', port: 0 }));
    await expect.poll(async () => (await app.holdfast.inspect('slow')).queue).toHaveLength(1);
    void replies[0]?.code(504).send();
    await answer;
    await held.release();

    await expect.poll(async () => (await app.holdfast.inspect('slow')).holders).toEqual([]);
    expect(runs).toBe(0);
    await app.close();
  });

  it('responds 400 if a parameter is not valid in a lock name', async () => {
    const app = await application();
    app.get('/:id', { config: { lock: 'orders/:id' } }, async () => 'never');

    expect((await app.inject('/%01')).statusCode).toBe(400);
    await app.close();
  });
});

describe('a handler whose client has disconnected', () => {
  /** Returns the reply of a request that the handler has begun, and that its client has given up. */
  async function abandoned(app: FastifyInstance, lock: string, handler: (reply: FastifyReply) => unknown) {
    const calls = new EventEmitter();
    app.get('/', { config: { lock } }, (_request, reply) => {
      calls.emit('call', reply);
      return handler(reply);
    });
    const request = httpRequest(await app.listen({ host: '127.0.0.1', port: 0 })).end();
    const reply: FastifyReply = (await once(calls, 'call'))[0];
    request.on('error', () => undefined).destroy();
    await once(reply.raw, 'close');
    await app.holdfast.inspect(lock);
    return { reply };
  }

  const send = (reply: FastifyReply): void => void reply.send('done');

  it.each([
    ['has a callback', () => undefined, send],
    ['returns its reply', async (reply: FastifyReply) => reply, send],
    ['ends the raw response', () => undefined, (reply: FastifyReply) => void reply.raw.end()],
  ])('holds the lock until it responds, if it %s', async (name, handler, answer) => {
    const app = await application();
    const { reply } = await abandoned(app, name, handler);

    expect(await cluster.node('b').tryAcquireLock(name)).toBeNull();
    answer(reply);
    await expect.poll(async () => (await app.holdfast.inspect(name)).holders).toEqual([]);
    await app.close();
  });

  it('can finish its work when the application closes', async () => {
    using directory = temporaryDirectory();
    const app = Fastify();
    await app.register(holdfastPlugin, { ...quick, dataDir: directory.path });
    const work = new EventEmitter();
    const { reply } = await abandoned(app, 'closing', () => once(work, 'end'));
    const closing = app.close();
    await once(app.server, 'close');
    for (const name of ['second', 'third']) await app.holdfast.createLock(name).use(() => undefined);

    expect(reply.request.lock?.isHeld).toBe(true);
    work.emit('end');
    await closing;
  });
});
