// How the hold ends for each way in which the stream of an answer can end.

import { PassThrough, Readable, Stream, Transform, Writable } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import { setImmediate } from 'node:timers/promises';
import Fastify from 'fastify';
import { concatMap, firstValueFrom, from, type Observable } from 'rxjs';
import { describe, expect, it, onTestFinished } from 'vitest';
import { withLock } from '../../src/adapters/express.ts';
import { holdfastPlugin } from '../../src/adapters/fastify.ts';
import { followNestResult } from '../../src/adapters/nestjs/nest-results.ts';
import type { LockHandle } from '../../src/index.ts';
import { freshName } from '../api/pair.ts';
import { expressApplication } from './express-application.ts';
import { handlerCluster } from './handler-cluster.ts';
import { type Call, lockedServer } from './locked-servers.ts';

const { provider, other, isHeld } = handlerCluster();

const nothing = (): undefined => undefined;

/** What the handler knows when the next holder begins. */
const outcome = (handle: LockHandle): Promise<string> =>
  other()
    .createLock(handle.name)
    .use(() => (handle.signal.aborted ? (handle.loss?.reason ?? 'failed') : 'released'));

const bug = new Error('a bug');

const failing = (): Readable =>
  new Readable({
    read() {
      this.destroy(bug);
    },
  });

describe.each(['Express', 'Fastify'] as const)('a handler of %s that writes to the response of Node.js', (adapter) => {
  describe.each<[string, (source: PassThrough) => Readable | ReadableStream]>([
    ['a stream', (source) => source],
    ['a web stream', (source) => Readable.toWeb(source) as ReadableStream],
  ])('with a pipeline from %s', (_kind, sourceOf) => {
    it.each<[string, (call: Call, error: unknown) => unknown]>([
      ['rejects', (_call, error) => Promise.reject(error)],
      ['ends the response', ({ response }) => void response.end()],
    ])('is told of a disconnect before its lock passes on, if it then %s', async (_what, onError) => {
      const source = new PassThrough().on('error', nothing);
      source.write('a');
      const { send, begun } = await lockedServer(adapter, provider(), freshName(), (call) =>
        pipeline(sourceOf(source), call.response).catch((error) => onError(call, error)),
      );
      const leave = await send();
      const { handle } = await begun;

      await leave();
      source.write('b');

      expect(await outcome(handle)).toBe('closed');
    });

    it('releases its lock if the client reads it all', async () => {
      const { url, begun } = await lockedServer(adapter, provider(), freshName(), ({ response }) =>
        pipeline(sourceOf(new PassThrough().end('done')), response),
      );

      expect(await (await fetch(url)).text()).toBe('done');
      expect(await outcome((await begun).handle)).toBe('released');
    });
  });

  it.each<[string, (source: PassThrough, call: Call) => unknown, string]>([
    [
      'a later stream of its pipeline fails',
      (source, { response }) => pipeline(source, new Transform({ transform: (_, __, done) => done(bug) }), response),
      'closed',
    ],
    [
      'it throws beside a pipeline from a web stream',
      (source, { response }) =>
        Promise.all([pipeline(Readable.toWeb(source) as ReadableStream, response), Promise.reject(bug)]),
      'failed',
    ],
  ])('is told before its lock passes on if %s', async (_what, handle, expected) => {
    const source = new PassThrough().on('error', nothing);
    source.write('a');
    const { send, begun } = await lockedServer(adapter, provider(), freshName(), (call) => handle(source, call));
    await send();

    expect(await outcome((await begun).handle)).toBe(expected);
  });

  it('is told of a disconnect during pipeTo before its lock passes on, if it then ends the response', async () => {
    const source = new PassThrough().on('error', nothing);
    source.write('a');
    const { send, begun } = await lockedServer(adapter, provider(), freshName(), ({ response }) =>
      Readable.toWeb(source)
        .pipeTo(Writable.toWeb(response))
        .catch(() => void response.end()),
    );
    const leave = await send();
    const { handle } = await begun;

    await leave();
    source.write('b');

    expect(await outcome(handle)).toBe('closed');
  });

  it('releases its lock after a stream without readableEnded, and leaves no listener on it', async () => {
    const source = new Stream();
    const { url, begun } = await lockedServer(adapter, provider(), freshName(), ({ response }) => {
      source.pipe(response);
      source.emit('data', 'done');
      source.emit('end');
    });

    expect(await (await fetch(url)).text()).toBe('done');
    expect(await outcome((await begun).handle)).toBe('released');
    expect(source.listenerCount('end')).toBe(0);
  });
});

it('a stream of the next handler of Express does not count', async () => {
  const { app, url, close } = await expressApplication();
  onTestFinished(close);
  const begun = Promise.withResolvers<LockHandle>();
  const source = new PassThrough();
  const locked = withLock(provider(), freshName(), async (handle, _request, _response, next) => {
    begun.resolve(handle);
    await setImmediate();
    next();
  });
  app.get('/', locked, (_request, response) => source.pipe(response));
  const answer = fetch(url);

  expect(await outcome(await begun.promise)).toBe('released');
  source.end('done');
  expect(await (await answer).text()).toBe('done');
});

it.each(['Fastify', 'NestJS on Express', 'NestJS on Fastify'] as const)(
  'with %s, a returned stream that fails counts as cut off',
  async (adapter) => {
    const { send, begun } = await lockedServer(adapter, provider(), freshName(), ({ answer }) => answer(failing()));
    await send();

    expect(await outcome((await begun).handle)).toBe('closed');
  },
);

it('with Fastify, a stream that is destroyed with an error at the disconnect counts as cut off', async () => {
  const { send, begun } = await lockedServer('Fastify', provider(), freshName(), ({ answer, response }) => {
    const source = new PassThrough().on('error', nothing);
    response.prependListener('close', () => source.destroy(new Error('the client has left')));
    answer(source);
  });
  const leave = await send();
  const { handle } = await begun;
  await isHeld(handle.name);

  await leave();

  expect(await outcome(handle)).toBe('closed');
});

it.each([
  ['web stream', () => new ReadableStream()],
  ['stream', () => new Readable({ read: nothing })],
])('with Fastify, HEAD cuts a %s off', async (_, body) => {
  const app = Fastify();
  const begun = Promise.withResolvers<LockHandle>();
  await app.register(holdfastPlugin, { provider: provider() });
  app.get('/', { config: { lock: freshName() } }, async ({ lock }) => {
    begun.resolve(lock as LockHandle);
    return body();
  });

  await app.inject({ method: 'HEAD', url: '/' });

  expect(await outcome(await begun.promise)).toBe('closed');
});

it('firstValueFrom cuts an Observable off, before its next step begins', async () => {
  const shipped: number[] = [];
  const source = from([1, 2]).pipe(concatMap(async (order) => shipped.push(order)));
  const lazy = followNestResult(source, () => Promise.reject(new Error('a second subscription')), nothing);

  await firstValueFrom(lazy?.value as Observable<unknown>);
  await lazy?.ended;

  expect([shipped, lazy?.isComplete()]).toEqual([[1], false]);
});
