import { once } from 'node:events';
import { request as httpRequest } from 'node:http';
import { connect } from 'node:net';
import { PassThrough, Readable } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import { setImmediate } from 'node:timers/promises';
import Fastify, { type FastifyReply, type FastifyRequest } from 'fastify';
import { afterAll, afterEach, beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest';
import { holdfastPlugin } from '../../src/adapters/fastify.ts';
import { TimeoutError } from '../../src/index.ts';
import { createTestCluster, type TestCluster } from '../../src/testing/public.ts';
import { freshName } from '../api/pair.ts';
import { temporaryDirectory } from '../support/directory.ts';
import { freePorts } from '../support/ports.ts';
import { quick } from '../support/quick.ts';
import { pollMsMax } from '../support/waiting.ts';
import { latch } from './latch.ts';
import { bodies, pausingWork } from './lazy-work.ts';
import { processWarnings } from './warnings.ts';

let cluster: TestCluster;
beforeAll(async () => {
  cluster = await createTestCluster();
});
afterAll(() => cluster.close());
afterEach(() => void vi.useRealTimers());

type Handler = (request: FastifyRequest, reply: FastifyReply) => unknown;

/** An application with one locked route, and the lines of its log. */
async function serving(handler: Handler, options: { readonly timeout?: number } = {}) {
  const name = freshName();
  const log: string[] = [];
  const app = Fastify({ logger: { level: 'warn', stream: { write: (line: string) => void log.push(line) } } });
  onTestFinished(() => app.close());
  await app.register(holdfastPlugin, { provider: cluster.node('a') });
  app.get('/', { config: { lock: { name, ...options } } }, handler);
  const isHeld = async (): Promise<boolean> => (await cluster.node('b').inspect(name)).holders.length > 0;
  return { app, name, log, isHeld };
}

/** Sends a request, and disconnects once `when` has resolved. */
async function leave(url: string, when: Promise<unknown>, replies: readonly FastifyReply[]): Promise<void> {
  const request = httpRequest(url).on('error', () => undefined);
  request.end();
  await when;
  request.destroy();
  await Promise.all(replies.map(({ raw }) => once(raw, 'close')));
}

const loopback = { host: '127.0.0.1', port: 0 };

it.each(['waits', 'runs'])(
  'the lock of a pipelined request whose client leaves while it %s ends with its answer',
  async (state) => {
    const [begun, closed] = [latch(), latch()];
    const replies: FastifyReply[] = [];
    const { app, name, isHeld } = await serving((_request, reply) => {
      replies.push(reply);
      begun.open();
    });
    app.get('/never/answers', ({ raw }) => void raw.socket.once('close', closed.open));
    const held = state === 'waits' ? await cluster.node('b').acquireLock(name) : undefined;
    const queueLength = async () => (await cluster.node('b').inspect(name)).queue.length;
    const client = connect(Number(new URL(await app.listen(loopback)).port), loopback.host);
    client.write(['/never/answers', '/'].map((path) => `GET ${path} HTTP/1.1\r\nHost: x\r\n\r\n`).join(''));
    await (held === undefined ? begun.opened : expect.poll(queueLength).toBe(1));

    client.destroy();
    await closed.opened;
    await held?.release();
    await begun.opened;
    expect(await isHeld()).toBe(true);
    void replies[0]?.send('late');

    await expect.poll(isHeld).toBe(false);
  },
);

it('the lock of a pipelined request whose stream has failed ends when its client leaves', async () => {
  async function* failing() {
    yield 'a';
    await setImmediate();
    throw new Error('a bug');
  }
  const replies: FastifyReply[] = [];
  const { app, isHeld } = await serving((_request, reply) => {
    replies.push(reply);
    return Readable.from(failing());
  });
  app.get('/never/answers', () => undefined);
  const client = connect(Number(new URL(await app.listen(loopback)).port), loopback.host);
  client.write(['/never/answers', '/'].map((path) => `GET ${path} HTTP/1.1\r\nHost: x\r\n\r\n`).join(''));
  await expect.poll(() => replies[0]?.raw.destroyed).toBe(true);

  client.destroy();

  await expect.poll(isHeld).toBe(false);
});

describe.each(bodies)('%s as the answer', (_kind, bodyOf) => {
  it.each(['return', 'send'])('keeps the lock until it has ended: %s', async (way) => {
    const work = pausingWork();
    const { app, isHeld } = await serving((_request, reply) => {
      const body = bodyOf(work.chunks());
      return way === 'send' ? void reply.send(body) : Promise.resolve(body);
    });
    const answer = app.inject('/').then(({ body }) => body);
    await work.paused;

    expect([await isHeld(), await isHeld()]).toEqual([true, true]);
    work.resume();
    expect(await answer).toBe('ab');
    await expect.poll(isHeld).toBe(false);
  });

  it('keeps the lock after its client has left, until its work has stopped', async () => {
    const work = pausingWork();
    const replies: FastifyReply[] = [];
    const { app, isHeld } = await serving(async (_request, reply) => {
      replies.push(reply);
      return bodyOf(work.chunks());
    });
    await leave(await app.listen(loopback), work.paused, replies);

    expect([await isHeld(), await isHeld()]).toEqual([true, true]);
    work.resume();
    await expect.poll(isHeld).toBe(false);
  });
});

it('a stream that is read after the answer to HEAD keeps the lock', async () => {
  const work = pausingWork();
  const { app, isHeld } = await serving(async () => Readable.from(work.chunks()));
  // Fastify 5.12.10 does this itself. Its latest release destroys the stream.
  app.addHook('onSend', async (_request, _reply, payload) => {
    (payload as Readable).resume();
    return '';
  });
  await Promise.all([app.inject({ method: 'HEAD', url: '/' }), work.paused]);

  expect([await isHeld(), await isHeld()]).toEqual([true, true]);
  work.resume();
  await expect.poll(isHeld).toBe(false);
});

describe('a hijacked reply', () => {
  async function hijacked() {
    const begun = latch();
    const replies: FastifyReply[] = [];
    const served = await serving(async (_request, reply) => {
      replies.push(reply.hijack());
      reply.raw.write('a');
      begun.open();
    });
    return { ...served, replies, begun: begun.opened, url: await served.app.listen(loopback) };
  }

  it('keeps the lock until it is ended', async () => {
    const { url, replies, isHeld } = await hijacked();
    const answer = await fetch(url, { headers: { connection: 'close' } });

    expect([await isHeld(), await isHeld()]).toEqual([true, true]);
    replies[0]?.raw.end('b');
    expect(await answer.text()).toBe('ab');
    await expect.poll(isHeld).toBe(false);
  });

  it('that is never ended keeps the lock until it has been silent for 10 s without a client', async () => {
    const { url, replies, begun, isHeld, log } = await hijacked();
    vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] });
    await leave(url, begun, replies);
    await isHeld();
    await vi.advanceTimersByTimeAsync(9_000);
    replies[0]?.raw.write('b');
    await vi.advanceTimersByTimeAsync(9_000);

    expect(await isHeld()).toBe(true);
    await vi.advanceTimersByTimeAsync(1_000);
    await expect.poll(isHeld).toBe(false);
    expect(log).toEqual([expect.stringMatching(/GET \/: .*the response was not ended.*Await all work/)]);
  });
});

describe('reply.send', () => {
  it.each<[string, (reply: FastifyReply) => unknown]>([
    ['a callback', (reply) => void setImmediate().then(() => void reply.send('done'))],
    ['a handler that returns the reply', (reply) => reply.send('done')],
    ['an async handler', async (reply) => void reply.send('done')],
  ])('of %s ends the lock, and is sent once, although a hook defers it', async (_what, handler) => {
    const [deferred, saved] = [latch(), latch()];
    const { app, log, isHeld } = await serving((_request, reply) => handler(reply));
    const hook = vi.fn(async () => {
      deferred.open();
      await saved.opened;
    });
    app.addHook('onSend', hook);
    const answer = app.inject('/').then(({ body }) => body);
    await deferred.opened;

    await expect.poll(isHeld).toBe(false);
    saved.open();
    expect([await answer, hook.mock.calls.length, log]).toEqual(['done', 1, []]);
  });

  it.each(['thrown', 'returned'])('with a stream has 10 s to end once the handler has %s an error', async (how) => {
    const [bug, begun] = [new Error('a bug'), latch()];
    let signal: AbortSignal | undefined;
    let ofRequest: AbortSignal | undefined;
    const { app, isHeld, log } = await serving(async (request, reply) => {
      [signal, ofRequest] = [request.lock?.signal, request.signal];
      const body = new PassThrough();
      void reply.send(body);
      body.write('part');
      await begun.opened;
      return how === 'thrown' ? Promise.reject(bug) : bug;
    });
    const response = await fetch(await app.listen(loopback));
    const text = response.text().catch(() => 'cut off');
    vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] });

    begun.open();
    await setImmediate();

    expect([signal?.reason.cause, log]).toEqual([bug, [expect.stringContaining('a bug')]]);
    await vi.advanceTimersByTimeAsync(10_000);
    vi.useRealTimers();
    expect(await text).toBe('cut off');
    await expect.poll(isHeld).toBe(false);
    expect(ofRequest?.aborted).toBe(true);
  });

  it('with a stream that fails with its handler leaves the answer to the error handler', async () => {
    const { app, isHeld } = await serving(async (_request, reply) => {
      const body = new PassThrough();
      void reply.send(body);
      await pipeline(new Readable({ read: () => undefined }).destroy(new Error('a bug')), body);
    });
    app.setErrorHandler(async (_error, _request, reply) => {
      await setImmediate();
      return await reply.code(502).send('hidden');
    });

    expect(await app.inject('/')).toMatchObject({ statusCode: 502, body: 'hidden' });
    await expect.poll(isHeld).toBe(false);
  });

  it('with a web stream that fails with its handler hides the message of a lock error behind a slow hook', async () => {
    const { app } = await serving(async (_request, reply) => {
      const { readable, writable } = new TransformStream();
      void reply.send(readable);
      const error = new TimeoutError('lock "secret" was not acquired');
      await writable.abort(error);
      throw error;
    });
    app.addHook('onSend', async (_request, _reply, payload) => await setImmediate(payload));

    const { statusCode, body } = await app.inject('/');

    expect([statusCode, body.includes('secret')]).toEqual([500, false]);
  });

  it('with an error aborts the signal at once, and the lock lasts until the handler has settled', async () => {
    const [done, bug] = [latch(), new Error('a bug')];
    let signal: AbortSignal | undefined;
    const { app, isHeld } = await serving(async ({ lock }, reply) => {
      signal = lock?.signal;
      void reply.send(bug);
      await done.opened;
    });

    expect((await app.inject('/')).json()).toMatchObject({ statusCode: 500, message: 'a bug' });
    expect([signal?.reason.name, signal?.reason.cause, await isHeld()]).toEqual(['AbortError', bug, true]);
    done.open();
    await expect.poll(isHeld).toBe(false);
  });
});

it.each([
  ['an error', new Error('a bug'), true],
  ['a value that cannot be sent', 1n, false],
])('the signal aborts only for a failure of the handler itself, which returns %s', async (_what, value, isAborted) => {
  let signal: AbortSignal | undefined;
  const { app } = await serving(async ({ lock }) => {
    signal = lock?.signal;
    return value;
  });

  expect([(await app.inject('/')).statusCode, signal?.aborted]).toEqual([500, isAborted]);
});

describe('a lock that is lost during a request', () => {
  const lose = async ({ lock }: FastifyRequest): Promise<void> => {
    if (lock === null) throw new Error('the route has no lock');
    const lost = once(lock.signal, 'abort');
    await cluster.node('b').forceRelease(lock.name, { actor: 'operator-ann', reason: '' });
    await lost;
  };

  it.each<[string, Handler]>([
    ['returns a value', (request, reply) => lose(request).then(() => `status ${reply.code(201).statusCode}`)],
    ['returns a stream', (request) => lose(request).then(() => Readable.from(['done']))],
    ['sends a value', (request, reply) => void lose(request).then(() => void reply.code(201).send('done'))],
    ['disposes of the lock', (request) => lose(request).then(() => request.lock?.[Symbol.asyncDispose]())],
    ['throws the loss', (request) => lose(request).then(() => request.lock?.assertHeld())],
  ])('gives a neutral 500 and one line in the log if the handler then %s', async (_what, handler) => {
    const { app, log } = await serving(handler);
    const errors: unknown[] = [];
    app.addHook('onError', async (_request, _reply, error) => void errors.push(error));
    const answer = await app.inject('/');
    await app.close();

    expect(errors).toMatchObject([{ cause: { code: 'LOCK_LOST', outcome: 'unknown' } }]);
    expect(answer.json()).toMatchObject({ statusCode: 500, code: 'LOCK_LOST', message: 'Internal Server Error' });
    expect(log).toEqual([expect.stringContaining('operator-ann')]);
  });

  it.each<[string, Handler, number]>([
    ['has answered', (_request, reply) => lose(reply.send('done').request), 200],
    ['throws another error', (request) => lose(request).then(() => Promise.reject(new Error('a bug'))), 500],
  ])('is logged once if the handler %s', async (_what, handler, status) => {
    const { app, log } = await serving(handler);

    expect((await app.inject('/')).statusCode).toBe(status);
    await expect.poll(() => log.filter((line) => line.includes('operator-ann'))).toHaveLength(1);
  });
});

describe('an error of Holdfast', () => {
  it('reaches the caller as its status only, and an error handler with its class and cause', async () => {
    const { app, name } = await serving(async () => 'never', { timeout: 0 });
    const errors: unknown[] = [];
    app.addHook('onError', async (_request, _reply, error) => void errors.push(error));
    await using _held = await cluster.node('b').acquireLock(name, { owner: 'customer-17' });

    const text = 'Service Unavailable';
    expect((await app.inject('/')).json()).toEqual({ statusCode: 503, code: 'TIMEOUT', error: text, message: text });
    expect(errors[0]).toBeInstanceOf(TimeoutError);
    expect(errors[0]).toMatchObject({ cause: { holders: [{ label: 'b' }] } });
  });

  it('is neutral also if the handler has met it', async () => {
    await using held = await cluster.node('b').acquireLock(freshName());
    const { app } = await serving(() => cluster.node('a').acquireLock(held.name, { timeout: 0 }));

    expect((await app.inject('/')).json()).toMatchObject({ statusCode: 500, message: 'Internal Server Error' });
  });

  it.each<[string, (error: Error, reply: FastifyReply) => unknown]>([
    ['the reply', (error, reply) => reply.code(409).send(error)],
    ['the error', (error) => Promise.reject(Object.assign(error, { statusCode: 409 }))],
  ])('keeps a status that the handler has set on %s', async (_where, fail) => {
    await using held = await cluster.node('b').acquireLock(freshName());
    const acquire = () => cluster.node('a').acquireLock(held.name, { timeout: 0 });
    const { app } = await serving((_request, reply) => acquire().catch((error: Error) => fail(error, reply)));

    expect((await app.inject('/')).json()).toMatchObject({ statusCode: 409, message: 'Conflict' });
  });
});

it('a request that waits for its lock gets 503 when the application closes, and does not block that', async () => {
  const { app, name } = await serving(async () => 'never');
  await using _held = await cluster.node('b').acquireLock(name);
  const answer = fetch(await app.listen(loopback));
  await expect.poll(async () => (await app.holdfast.inspect(name)).waiting).toBe(1);
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] });

  const closed = app.close();
  await vi.waitUntil(() => !app.server.listening, pollMsMax);
  await vi.advanceTimersByTimeAsync(2_000);

  expect((await answer).status).toBe(503);
  await closed;
});

describe('the lock of a route', () => {
  it('keeps a placeholder within a word as text, with one warning, and a function can fill it', async () => {
    const warnings = processWarnings();
    const { app } = await serving(() => undefined);
    const handler: Handler = async (request) => request.lock?.name;
    const name = ({ params }: FastifyRequest<{ Params: { id: string } }>): string => `order-${params.id}`;
    app.get('/text/:row-:seat', { config: { lock: 'seats/:row-:seat' } }, handler);
    app.get('/plain/:id', { config: { lock: 'cache:orders/:id' } }, handler);
    app.get('/function/:id', { config: { lock: { name } } }, handler);
    const names: string[] = [];
    for (const url of ['/text/3-9', '/text/3-8', '/plain/7', '/function/7']) names.push((await app.inject(url)).body);

    expect(names).toEqual(['seats/3-:seat', 'seats/3-:seat', 'cache:orders/7', 'order-7']);
    expect(warnings).toEqual([expect.stringMatching(/:seat is not filled in.*function.*seats\/:row-:seat/)]);
  });

  it('has its options checked when the route is declared', async () => {
    await expect(serving(() => undefined, { timeout: -1 })).rejects.toThrow('timeout must be');
  });
});

it("the plugin's own node writes to the log of the application", async () => {
  using directory = temporaryDirectory();
  const log: string[] = [];
  const app = Fastify({ logger: { level: 'warn', stream: { write: (line: string) => void log.push(line) } } });
  await app.register(holdfastPlugin, { ...quick, logger: undefined, dataDir: directory.path });
  const handle = await app.holdfast.acquireLock('x');
  handle.on('lost', () => {
    throw new Error('a bug in a listener');
  });

  await app.close();

  expect(log).toContainEqual(expect.stringContaining('a bug in a listener'));
});

describe('a plugin whose cluster is not there', () => {
  it("fails before Fastify's pluginTimeout, names it, and leaves no node running", async () => {
    using directory = temporaryDirectory();
    const app = Fastify({ pluginTimeout: 300 });
    const [a = '', b = '', c = ''] = (await freePorts(3)).map((port) => `127.0.0.1:${port}`);
    const options = { ...quick, nodeId: 'a', listen: a, members: { a, b, c }, dataDir: directory.path };

    const registering = async (): Promise<unknown> => await app.register(holdfastPlugin, options);
    vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] });
    const registered = registering().catch((error: unknown) => error);
    while (vi.getTimerCount() < 2) await setImmediate();
    await vi.advanceTimersByTimeAsync(300);
    expect(await registered).toMatchObject({
      code: 'NOT_READY',
      message: expect.stringContaining('pluginTimeout'),
    });
    vi.useRealTimers();
    await app.close();

    const again = Fastify({ pluginTimeout: 0 });
    await expect(again.register(holdfastPlugin, { ...options, readyTimeout: 1 }).ready()).rejects.toThrow(
      'is not ready after 1 ms',
    );
  });
});
