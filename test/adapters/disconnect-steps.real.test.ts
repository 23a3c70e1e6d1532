// A client leaves, or something throws, at each step of each adapter. Sockets are real, and the adapters' timers are not.

import { once } from 'node:events';
import { connect } from 'node:http2';
import { PassThrough, Readable, Writable } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { pipeline } from 'node:stream/promises';
import { setImmediate } from 'node:timers/promises';
import Fastify, { type FastifyReply } from 'fastify';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { holdfastPlugin } from '../../src/adapters/fastify.ts';
import { latch } from '../../src/adapters/lazy-result.ts';
import type { LockHandle } from '../../src/index.ts';
import { freshName } from '../api/pair.ts';
import { fakeTimeouts, handlerCluster } from './handler-cluster.ts';
import {
  type Adapter,
  adapters,
  type Call,
  callbackAdapters,
  type Handler,
  lockedServer,
  plainRequest,
} from './locked-servers.ts';
import { processWarnings } from './warnings.ts';

const { provider, other, isHeld, waiting } = handlerCluster();

const nothing = (): undefined => undefined;
const fail = (): never => {
  throw new Error('a bug');
};
const sink = (): Writable => new Writable({ write: (_chunk, _encoding, done) => done() });
const upload = (length: number): string =>
  `PUT / HTTP/1.1\r\nHost: shop\r\nContent-Type: application/octet-stream\r\nContent-Length: ${length}\r\n\r\nhalf`;
const [halfUpload, wholeUpload] = [upload(100), upload(4)];
const behindAnother = (text: string): string => `GET /never/answers HTTP/1.1\r\nHost: shop\r\n\r\n${text}`;

type Moment = 'in the queue' | 'under the lock';
const moments: readonly Moment[] = ['in the queue', 'under the lock'];

/** Lets time pass for the adapter, and resolves with the state of the lock. */
async function stateAfter(ms: number, { name, signal }: LockHandle): Promise<string> {
  await isHeld(name);
  await vi.advanceTimersByTimeAsync(ms);
  await setImmediate();
  if (await isHeld(name)) return signal.aborted ? 'held, but aborted' : 'held';
  return signal.aborted ? 'given up' : 'released';
}

/** Resolves when the handler has begun, and its client has left. */
async function deserted(adapter: Adapter, moment: Moment, handler: Handler, text = plainRequest): Promise<Call> {
  const name = freshName();
  const { send, begun } = await lockedServer(adapter, provider(), name, handler);
  const held = await other().acquireLock(name);
  const leave = await send(text);
  while ((await waiting(name)) === 0) await setImmediate();
  fakeTimeouts();
  if (moment === 'in the queue') await leave();
  await held.release();
  const call = await begun;
  await isHeld(name);
  await leave();
  return call;
}

describe.each(adapters)('with %s', (adapter) => {
  describe.each(moments)('after a disconnect %s', (moment) => {
    it.each<[string, (call: Call) => unknown]>([
      ['answers', ({ answer }) => answer('done')],
      ['rejects', fail],
    ])('a handler that works for 14 s runs alone, and releases its lock when it %s', async (_what, end) => {
      const work = latch();
      const { handle } = await deserted(adapter, moment, (call) => work.opened.then(() => end(call)));

      expect(await stateAfter(14_000, handle)).toBe('held');
      work.open();
      expect(await stateAfter(0, handle)).toBe('released');
    });

    it.each<[string, () => Readable]>([
      ['is fed by other work', () => new PassThrough().on('error', nothing)],
      ['never stops', () => new Readable({ read: nothing, destroy: nothing })],
    ])('the signal aborts before the lock passes on if the answer is a stream that %s', async (_what, streamOf) => {
      const warnings = processWarnings();
      const { handle } = await deserted(adapter, moment, ({ answer }) => answer(streamOf()));
      const next = other()
        .createLock(handle.name)
        .use(() => handle.signal.aborted);

      await stateAfter(15_000, handle);
      expect(handle.signal.aborted).toBe(true);
      expect(await next).toBe(true);
      expect(warnings).toEqual([]);
    });
  });

  it.each<[string, Handler]>([
    ['throws at once', fail],
    ['rejects', () => setImmediate().then(fail)],
  ])('the lock is released if the handler %s', async (_what, handler) => {
    const { send, begun } = await lockedServer(adapter, provider(), freshName(), handler);
    await send();
    const { handle } = await begun;

    await expect.poll(() => isHeld(handle.name)).toBe(false);
    expect(handle.signal.aborted).toBe(false);
  });

  it('the lock ends if the stream of the answer fails, and its client then leaves', async () => {
    const stream = new PassThrough().on('error', nothing);
    stream.write('a');
    const { send, begun } = await lockedServer(adapter, provider(), freshName(), ({ answer }) => answer(stream));
    const leave = await send();
    const { handle } = await begun;
    await isHeld(handle.name);
    fakeTimeouts();

    stream.destroy(new Error('a bug'));
    await leave();

    expect(await stateAfter(10_000, handle)).not.toContain('held');
  });

  it('a stream that is read to its end releases the lock without an abort', async () => {
    const stream = Readable.from([Buffer.from('done')]);
    const { url, begun } = await lockedServer(adapter, provider(), freshName(), ({ answer }) => answer(stream));

    expect(await (await fetch(url)).text()).toBe('done');
    const { handle } = await begun;
    await expect.poll(() => isHeld(handle.name)).toBe(false);
    expect(handle.signal.aborted).toBe(false);
  });

  it('the lock ends if the adapter itself throws after the grant', async () => {
    const name = freshName();
    const broken = vi.fn(fail);
    const { send, server } = await lockedServer(adapter, provider(), name, ({ answer }) =>
      adapter === 'the Fetch standard'
        ? Object.defineProperty(new Response(), 'body', { value: { getReader: broken } })
        : answer(Object.assign(new PassThrough(), { listenerCount: broken })),
    );
    // These adapters ask that before they call the handler.
    if (callbackAdapters.includes(adapter))
      server.on('request', (request) => Object.defineProperty(request, 'readableDidRead', { get: broken }));
    await send();

    await expect.poll(() => broken.mock.calls.length).toBeGreaterThan(0);
    await setImmediate();
    expect(await isHeld(name)).toBe(false);
  });
});

/** For Fastify, an async handler that has not hijacked its reply ends when it returns. */
const inCallback =
  (work: Handler): Handler =>
  (call) =>
    void work(call);

const withoutStackTraces: Handler = ({ response }) => {
  const { stackTraceLimit } = Error;
  Error.stackTraceLimit = 0;
  const piped = pipeline(Readable.from(['a']), response).catch(nothing);
  Error.stackTraceLimit = stackTraceLimit;
  return piped;
};

describe.each(callbackAdapters)('a callback in %s', (adapter) => {
  describe.each(moments)('whose client leaves %s', (moment) => {
    it.each<[string, string, Handler]>([
      ['has no upload', plainRequest, nothing],
      ['is behind another request', behindAnother(plainRequest), nothing],
      ['does not read an upload that is cut off', halfUpload, nothing],
      ['looks whether the response has closed', plainRequest, ({ response }) => void response.closed],
    ])('works alone for 14 s and longer if it %s', async (_what, text, handler) => {
      const call = await deserted(adapter, moment, handler, text);
      handler(call);

      expect([await stateAfter(14_000, call.handle), await stateAfter(600_000, call.handle)]).toEqual(['held', 'held']);
      call.answer('done');
      expect(await stateAfter(0, call.handle)).toBe('released');
    });

    it.each<[string, string, Handler]>([
      ['resumes', halfUpload, ({ request, answer }) => request.on('end', () => answer('done')).resume()],
      ['listens to', halfUpload, ({ request }) => request.on('data', nothing)],
      ['pipes', halfUpload, ({ request }) => request.pipe(sink())],
      ['has a pipeline for', halfUpload, ({ request }) => pipeline(request, sink()).catch(nothing)],
      ['iterates over', behindAnother(halfUpload), ({ request }) => buffer(request).catch(nothing)],
      ['is slow to read', wholeUpload, ({ request }) => request.on('readable', nothing)],
    ])('is given up after 10 s if it %s an upload', async (_what, text, handler) => {
      const { handle } = await deserted(adapter, moment, inCallback(handler), text);

      expect([await stateAfter(9_999, handle), await stateAfter(1, handle)]).toEqual(['held', 'given up']);
    });

    it.each<[string, Handler]>([
      ['begins to read the upload', ({ request }) => request.resume()],
      ['writes', ({ response }) => response.write('a')],
      ['destroys the response', ({ response }) => response.destroy()],
      ['catches a failed pipeline', ({ response }) => pipeline(Readable.from(['a']), response).catch(nothing)],
      ['catches a failed pipeline without stack traces', withoutStackTraces],
    ])('is given up 10 s after it %s, however late', async (_what, step) => {
      const call = await deserted(adapter, moment, nothing, halfUpload);
      expect(await stateAfter(20_000, call.handle)).toBe('held');

      await Promise.race([step(call), setImmediate()]);

      expect([await stateAfter(9_999, call.handle), await stateAfter(1, call.handle)]).toEqual(['held', 'given up']);
      expect(call.handle.signal.reason).toMatchObject({ reason: 'closed' });
    });

    it.each<[string, (call: Call) => NodeJS.EventEmitter]>([
      ['response', ({ response }) => response],
      ['request', ({ request }) => request],
      ['socket', ({ request }) => request.socket],
    ])('hears of the close of its %s, although it listens too late', async (_what, partOf) => {
      const call = await deserted(adapter, moment, nothing);

      partOf(call).on('close', () => call.answer('done'));

      expect(await stateAfter(0, call.handle)).toBe('released');
    });
  });

  const firstChunk: Handler = async ({ request }) => {
    for await (const _chunk of request) break;
  };

  it.each<[string, Handler]>([
    ['has read', ({ request }) => request.resume()],
    ['has stopped reading', firstChunk],
  ])('that %s a whole upload keeps its lock until it answers', async (_what, handler) => {
    const { handle, answer } = await deserted(adapter, 'under the lock', inCallback(handler), wholeUpload);

    expect(await stateAfter(60_000, handle)).toBe('held');
    answer('done');
    expect(await stateAfter(0, handle)).toBe('released');
  });

  it.each([
    ['alone', halfUpload],
    ['behind another request', behindAnother(halfUpload)],
  ])('that has stopped reading an upload still notices the disconnect: %s', async (_what, text) => {
    const { handle } = await deserted(adapter, 'under the lock', inCallback(firstChunk), text);

    expect(await stateAfter(10_000, handle)).toBe('given up');
  });
});

it.each(['write', 'end'] as const)('a hijacked reply is given up 10 s after socket.%s', async (method) => {
  const { handle, request } = await deserted('Fastify with a hijacked reply', 'under the lock', nothing);

  request.socket[method]('HTTP/1.1 200 OK\r\n\r\n');

  expect([await stateAfter(9_999, handle), await stateAfter(1, handle)]).toEqual(['held', 'given up']);
});

it.each([plainRequest, halfUpload])(
  'a hijacked reply is given up if it has written to its socket, case %#',
  async (text) => {
    const write: Handler = ({ request }) => void request.socket.write('HTTP/1.1 200 OK\r\n');
    const { handle } = await deserted('Fastify with a hijacked reply', 'under the lock', write, text);

    expect(await stateAfter(10_000, handle)).toBe('given up');
  },
);

describe('with Fastify over HTTP/2', () => {
  /** Resolves when the handler has begun, and its client has left. */
  async function desertedStream(handler: (reply: FastifyReply) => unknown, isWhole = false) {
    const app = Fastify({ http2: true });
    const begun = Promise.withResolvers<{ readonly reply: FastifyReply }>();
    await app.register(holdfastPlugin, { provider: provider() });
    app.addContentTypeParser('*', (_request, _payload, done) => done(null));
    app.put('/', { config: { lock: freshName() } }, (_request, given) => {
      const reply = given as unknown as FastifyReply;
      begun.resolve({ reply });
      return handler(reply);
    });
    const session = connect(await app.listen({ host: '127.0.0.1', port: 0 }));
    onTestFinished(() => app.close());
    const stream = session.request({ ':method': 'PUT', 'content-type': 'text/csv' }).on('error', nothing);
    stream[isWhole ? 'end' : 'write']('half');
    const { reply } = await begun.promise;
    await new Promise((resolve) => session.ping(resolve));
    fakeTimeouts();
    await Promise.all([once(reply.raw, 'close'), session.destroy()]);
    return { reply, handle: reply.request.lock as LockHandle };
  }

  it('a callback works alone for 14 s after its client has left', async () => {
    const { reply, handle } = await desertedStream(nothing);

    expect(await stateAfter(14_000, handle)).toBe('held');
    void reply.send('done');
    expect(await stateAfter(0, handle)).toBe('released');
  });

  it('an async handler releases its lock when it returns', async () => {
    const work = latch();
    const { handle } = await desertedStream(() => work.opened.then(() => 'done'));

    work.open();
    expect(await stateAfter(0, handle)).toBe('released');
  });

  it.each([false, true])('a callback that waits for the end of an upload is given up (whole: %s)', async (isWhole) => {
    const { reply, handle } = await desertedStream(nothing, isWhole);
    expect(await stateAfter(20_000, handle)).toBe('held');

    reply.request.raw.on('end', () => void reply.send('done')).resume();

    expect(await stateAfter(10_000, handle)).toBe('given up');
  });
});

it("a callback is told if Fastify's handlerTimeout has answered in its place", async () => {
  const app = Fastify({ handlerTimeout: 5_000 });
  const begun = Promise.withResolvers<LockHandle>();
  await app.register(holdfastPlugin, { provider: provider() });
  app.get('/', { config: { lock: freshName() } }, ({ lock }) => begun.resolve(lock as LockHandle));
  await app.ready();
  fakeTimeouts();
  const answer = app.inject('/').then(({ statusCode }) => statusCode);

  expect([await stateAfter(5_000, await begun.promise), await answer]).toEqual(['given up', 503]);
});
