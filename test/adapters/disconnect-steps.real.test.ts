// A client leaves, or something throws, at each step of each adapter. Sockets are real, and the adapters' timers are not.

import { once } from 'node:events';
import { connect } from 'node:http2';
import { PassThrough, Readable, Writable } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import { setImmediate } from 'node:timers/promises';
import Fastify, { type FastifyReply } from 'fastify';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { holdfastPlugin } from '../../src/adapters/fastify.ts';
import type { LockHandle } from '../../src/index.ts';
import { freshName } from '../api/pair.ts';
import { fakeTimeouts, handlerCluster } from './handler-cluster.ts';
import { latch } from './latch.ts';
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

const { provider, other, isHeld, waiting, stateAfter } = handlerCluster();

const nothing = (): undefined => undefined;
const fail = (): never => {
  throw new Error('a bug');
};
const halfUpload = 'PUT / HTTP/1.1\r\nHost: shop\r\nContent-Type: text/csv\r\nContent-Length: 100\r\n\r\nhalf';
const behindAnother = (text: string): string => `GET /never/answers HTTP/1.1\r\nHost: shop\r\n\r\n${text}`;

type Moment = 'in the queue' | 'under the lock';
const moments: readonly Moment[] = ['in the queue', 'under the lock'];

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
    it.each<[string, (call: Call) => unknown, string]>([
      ['answers', ({ answer }) => answer('done'), 'released'],
      ['rejects', fail, 'failed'],
    ])('a handler that works for ten minutes runs alone, and its lock ends when it %s', async (_what, end, state) => {
      const work = latch();
      const { handle } = await deserted(adapter, moment, (call) => work.opened.then(() => end(call)));

      expect(await stateAfter(600_000, handle)).toBe('held');
      work.open();
      expect(await stateAfter(0, handle)).toBe(state);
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

      await stateAfter(300_000, handle);
      expect(handle.signal.aborted).toBe(true);
      expect(await next).toBe(true);
      expect(warnings).toEqual([]);
    });
  });

  it.each<[string, Handler]>([
    ['throws at once', fail],
    ['rejects', () => setImmediate().then(fail)],
  ])('the signal aborts before the lock passes on, and without a loss, if the handler %s', async (_what, handler) => {
    const name = freshName();
    const { send, begun } = await lockedServer(adapter, provider(), name, handler);
    const held = await other().acquireLock(name);
    await send();
    while ((await waiting(name)) === 0) await setImmediate();
    const next = other()
      .createLock(name)
      .use(async () => (await begun).handle.signal.reason);
    await held.release();

    expect(await next).toMatchObject({ name: 'AbortError', cause: { message: 'a bug' } });
    expect((await begun).handle.loss).toBeUndefined();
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
    // These adapters listen for `pipe` before they call the handler.
    if (callbackAdapters.includes(adapter))
      server.on('request', (_request, response) =>
        response.on('newListener', (event: string) => event === 'pipe' && broken()),
      );
    await send();

    await expect.poll(() => broken.mock.calls.length).toBeGreaterThan(0);
    await setImmediate();
    expect(await isHeld(name)).toBe(false);
  });
});

/** The states of the lock just before and after a time limit. */
const around = async (ms: number, { handle }: Call): Promise<readonly string[]> => [
  await stateAfter(ms - 1, handle),
  await stateAfter(1, handle),
];

describe.each(callbackAdapters)('a callback in %s', (adapter) => {
  describe.each(moments)('whose client leaves %s', (moment) => {
    it.each([
      ['has no upload', plainRequest],
      ['is behind another request', behindAnother(plainRequest)],
      ['waits for the end of an upload', halfUpload],
    ])('works alone for up to 60 s if it %s', async (_what, text) => {
      const call = await deserted(adapter, moment, ({ request }) => void request.resume(), text);

      expect(await stateAfter(59_999, call.handle)).toBe('held');
      call.answer('done');
      expect(await stateAfter(0, call.handle)).toBe('released');
    });

    it('is given up after 60 s if its upload is incomplete', async () => {
      const call = await deserted(adapter, moment, ({ request }) => void request.resume(), halfUpload);

      expect(await around(60_000, call)).toEqual(['held', 'given up']);
    });

    const limitMs = moment === 'in the queue' ? 60_000 : 300_000;

    it(`is given up after ${limitMs / 1_000} s without an answer`, async () => {
      const call = await deserted(adapter, moment, nothing);

      expect(await around(limitMs, call)).toEqual(['held', 'given up']);
      expect(call.handle.signal.reason).toMatchObject({ code: 'LOCK_LOST', reason: 'closed' });
    });

    it.each<[string, Handler]>([
      ['writes', ({ response }) => response.write('a')],
      ['sends its headers', ({ response }) => response.flushHeaders()],
    ])('is given up 10 s after it %s', async (_what, step) => {
      const call = await deserted(adapter, moment, nothing);
      expect(await stateAfter(55_000, call.handle)).toBe('held');

      step(call);

      expect(await around(10_000, call)).toEqual(['held', 'given up']);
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

  it('keeps its lock for as long as its client stays', async () => {
    const { send, begun } = await lockedServer(adapter, provider(), freshName(), nothing);
    fakeTimeouts();
    await send();

    expect(await stateAfter(600_000, (await begun).handle)).toBe('held');
  });

  it('that has stopped reading an upload still notices the disconnect', async () => {
    const firstChunk = async ({ request }: Call): Promise<void> => {
      for await (const _chunk of request) break;
    };
    const { handle } = await deserted(adapter, 'under the lock', (call) => void firstChunk(call), halfUpload);

    expect(await stateAfter(60_000, handle)).toBe('given up');
  });
});

describe.each(['Express', 'Fastify with a hijacked reply'] as const)('an async handler in %s', (adapter) => {
  it.each<[string, Handler, string, number]>([
    ['without output', nothing, plainRequest, 300_000],
    ['without output, and has not read its whole upload', nothing, halfUpload.replace('100', '4'), 300_000],
    ['during an upload', nothing, halfUpload, 10_000],
    ['after some output', ({ response }) => void response.write('a'), plainRequest, 10_000],
  ])('has its time limit if it settles before its client leaves, %s', async (_what, step, text, limitMs) => {
    const call = await deserted(adapter, 'under the lock', async (given) => step(given), text);

    expect(await around(limitMs, call)).toEqual(['held', 'given up']);
  });

  describe.each(moments)('whose client leaves %s', (moment) => {
    /** Resolves when the handler has returned, long after the disconnect. */
    async function returned(lastStep: Handler): Promise<Call> {
      const work = latch();
      const call = await deserted(adapter, moment, (given) => work.opened.then(() => lastStep(given)));
      expect(await stateAfter(100_000, call.handle)).toBe('held');
      work.open();
      return call;
    }

    it.each<[string, Handler]>([
      ['skips its answer', nothing],
      ['catches a failed pipeline', ({ response }) => pipeline(Readable.from(['a']), response).catch(nothing)],
      [
        'catches a failed pipeTo',
        ({ response }) => new Response('a').body?.pipeTo(Writable.toWeb(response)).catch(nothing),
      ],
    ])('is given up 10 s after it has settled if it %s', async (_what, lastStep) => {
      expect(await around(10_000, await returned(lastStep))).toEqual(['held', 'given up']);
    });

    it('can leave its answer to a callback for 10 s', async () => {
      const { handle, answer } = await returned(nothing);

      expect(await stateAfter(9_999, handle)).toBe('held');
      answer('done');
      expect(await stateAfter(0, handle)).toBe('released');
    });
  });
});

describe('with Fastify over HTTP/2', () => {
  /** Resolves when the handler has begun, and its client has left. */
  async function desertedStream(handler: (reply: FastifyReply) => unknown, upload: 'write' | 'end' = 'write') {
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
    stream[upload]('half');
    const { reply } = await begun.promise;
    await new Promise((resolve) => session.ping(resolve));
    fakeTimeouts();
    await Promise.all([once(reply.raw, 'close'), session.destroy()]);
    return { reply, handle: reply.request.lock as LockHandle };
  }

  it('a callback works alone for up to 60 s after its client has left', async () => {
    const { reply, handle } = await desertedStream(nothing);

    expect(await stateAfter(59_999, handle)).toBe('held');
    void reply.send('done');
    expect(await stateAfter(0, handle)).toBe('released');
  });

  it('an async handler releases its lock when it returns', async () => {
    const work = latch();
    const { handle } = await desertedStream(() => work.opened.then(() => 'done'));

    work.open();
    expect(await stateAfter(0, handle)).toBe('released');
  });

  it.each<[string, (reply: FastifyReply) => unknown, number]>([
    ['a callback', nothing, 60_000],
    ['a handler that returns the reply', (reply) => reply, 60_000],
    ['an async handler that returns the reply', async (reply) => reply, 10_000],
  ])('%s is given up without an answer', async (_what, handler, ms) => {
    const { handle } = await desertedStream(handler);

    expect([await stateAfter(ms - 1, handle), await stateAfter(1, handle)]).toEqual(['held', 'given up']);
  });

  it.each<[string, (reply: FastifyReply) => unknown]>([
    ['a callback', nothing],
    ['a callback that has read it', (reply) => void reply.request.raw.resume()],
    ['an async handler that returns the reply', async (reply) => reply],
  ])('after a whole upload, %s has five minutes', async (_what, handler) => {
    const { handle } = await desertedStream(handler, 'end');

    expect([await stateAfter(299_999, handle), await stateAfter(1, handle)]).toEqual(['held', 'given up']);
  });

  it('a handler that works after it has awaited the reply keeps its lock for that', async () => {
    const work = latch();
    const { handle } = await desertedStream(async (reply) => {
      await reply;
      await work.opened;
    });

    expect(await stateAfter(100_000, handle)).toBe('held');
    work.open();
    expect(await stateAfter(0, handle)).toBe('given up');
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

  expect([await stateAfter(5_000, await begun.promise), await answer]).toEqual(['failed', 503]);
});
