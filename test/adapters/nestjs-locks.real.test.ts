import { once } from 'node:events';
import { PassThrough, Readable } from 'node:stream';
import { text } from 'node:stream/consumers';
import { Controller, Get, StreamableFile } from '@nestjs/common';
import { NestFactory } from '@nestjs/core';
import { ExpressAdapter } from '@nestjs/platform-express';
import { defer, from, isObservable, lastValueFrom, NEVER, type Observable, reduce } from 'rxjs';
import { afterAll, afterEach, beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest';
import { callValues } from '../../src/adapters/nestjs/call-values.ts';
import { currentLock, HOLDFAST, OncePerTick, WithLock } from '../../src/adapters/nestjs/index.ts';
import { type LockHandle, TimeoutError } from '../../src/index.ts';
import { createTestCluster, type TestCluster } from '../../src/testing/public.ts';
import { freshName } from '../api/pair.ts';
import { bodies, pausingWork } from './lazy-work.ts';
import { decorate, moduleOf, recordingLogger } from './nestjs-application.ts';
import { processWarnings } from './warnings.ts';

let cluster: TestCluster;
beforeAll(async () => {
  cluster = await createTestCluster();
});
afterAll(() => cluster.close());
afterEach(() => void vi.useRealTimers());

/** A controller with one decorated method, in a module that provides only `HOLDFAST`, as tests of users do. */
async function serving(method: () => unknown, decoratorFor: (name: string) => MethodDecorator = WithLock) {
  const name = freshName();
  class Orders {
    async call(..._args: unknown[]): Promise<unknown> {
      return method();
    }
  }
  decorate(Orders.prototype, 'call', Get(), decoratorFor(name));
  Controller()(Orders);
  const { logger, log } = recordingLogger();
  const providers = [{ provide: HOLDFAST, useValue: cluster.node('a') }];
  const app = await NestFactory.create(moduleOf({ controllers: [Orders], providers }), new ExpressAdapter(), {
    logger,
    forceCloseConnections: true,
  });
  onTestFinished(() => app.close());
  const isHeld = async (): Promise<boolean> => (await cluster.node('b').inspect(name)).holders.length > 0;
  const get = async (): Promise<Response> => {
    await app.listen(0, '127.0.0.1');
    return fetch(await app.getUrl(), { headers: { connection: 'close' } });
  };
  return { orders: app.get(Orders), name, log, isHeld, get };
}

const results: typeof bodies = [
  ...bodies,
  ['an async generator', (chunks) => chunks],
  ['a StreamableFile', (chunks) => new StreamableFile(Readable.from(chunks))],
  ['an Observable', (chunks) => from(chunks).pipe(reduce((all, chunk) => `${all}${chunk}`, ''))],
];

async function read(result: unknown): Promise<unknown> {
  if (isObservable(result)) return lastValueFrom(result);
  if (result instanceof Response) return result.text();
  return Reflect.apply(text, undefined, [result instanceof StreamableFile ? result.getStream() : result]);
}

async function lose(handle: LockHandle | undefined): Promise<void> {
  if (handle === undefined) throw new Error('the method has no lock');
  const lost = once(handle.signal, 'abort');
  await cluster.node('b').forceRelease(handle.name, { actor: 'operator-ann', reason: '' });
  await lost;
}

describe.each(results)('%s as the result of a method', (kind, resultOf) => {
  it('keeps the lock until Nest has sent it', async () => {
    const work = pausingWork();
    const { get, isHeld } = await serving(() => resultOf(work.chunks()));
    const answer = get();
    await work.paused;

    expect([await isHeld(), await isHeld()]).toEqual([true, true]);
    work.resume();
    expect(await (await answer).text()).toBe('ab');
    await expect.poll(isHeld).toBe(false);
  });

  it('is run to its end under the lock of a scheduled job', async () => {
    const work = pausingWork();
    const tick = (name: string): MethodDecorator => OncePerTick(name, { at: 'end' });
    const { orders, isHeld } = await serving(() => resultOf(work.chunks()), tick);
    const call = orders.call();
    await work.paused;

    expect([await isHeld(), await isHeld()]).toEqual([true, true]);
    work.resume();
    await call;
    expect(await isHeld()).toBe(false);
  });

  it('aborts the signal before the lock passes on if it fails, and its reader gets the error', async () => {
    let signal: AbortSignal | undefined;
    async function* failing(): AsyncGenerator<Buffer> {
      yield Buffer.from('a');
      throw new Error('a bug');
    }
    const { orders, name, log } = await serving(() => {
      signal = currentLock()?.signal;
      return resultOf(failing());
    });
    const result = await orders.call();
    const next = cluster
      .node('b')
      .createLock(name)
      .use(() => signal?.reason);

    await expect(read(result)).rejects.toThrow('a bug');
    // A stream that fails counts as cut off.
    const isThrow = /Observable|generator/.test(kind);
    expect(await next).toMatchObject(
      isThrow ? { name: 'AbortError', cause: { message: 'a bug' } } : { reason: 'closed' },
    );
    expect(log).toEqual([]);
  });

  it('tells its reader of a loss, and nobody else', async () => {
    const work = pausingWork();
    let handle: LockHandle | undefined;
    const { orders, log, isHeld } = await serving(() => {
      handle = currentLock();
      return resultOf(work.chunks());
    });
    const reading = read(await orders.call()).catch((error: unknown) => error);
    await work.paused;
    await lose(handle);
    work.resume();

    expect(await reading).toMatchObject({ code: 'LOCK_LOST', message: 'Internal Server Error' });
    await isHeld();
    expect(log).toEqual([]);
  });

  it('gives up its lock if nobody reads it, and does no work without one', async () => {
    const work = pausingWork();
    const { orders, log, isHeld } = await serving(() => resultOf(work.chunks()));
    vi.useFakeTimers({ toFake: ['setInterval', 'clearInterval'] });
    const result = await orders.call();
    expect(await isHeld()).toBe(true);

    await vi.advanceTimersByTimeAsync(5_000);

    await expect.poll(isHeld).toBe(false);
    expect(log).toEqual([expect.stringContaining('nobody reads the result')]);
    if (!isObservable(result)) await expect(read(result)).rejects.toThrow('no longer has its lock');
  });
});

it('logs the loss under a stream whose reader does not listen for errors', async () => {
  const work = pausingWork();
  let handle: LockHandle | undefined;
  const { orders, log } = await serving(() => {
    handle = currentLock();
    return Readable.from(work.chunks());
  });
  const stream = await orders.call();
  if (stream instanceof Readable) stream.pipe(new PassThrough());
  await work.paused;
  await lose(handle);
  work.resume();

  await expect.poll(() => log).toEqual([expect.stringContaining('operator-ann')]);
});

it('a scheduled method whose Observable fails has its signal aborted', async () => {
  let signal: AbortSignal | undefined;
  const method = (): unknown => {
    signal = currentLock()?.signal;
    return defer(() => Promise.reject(new Error('a bug')));
  };
  const { orders } = await serving(method, (name) => OncePerTick(name, { at: 'end' }));

  await expect(orders.call()).rejects.toThrow('a bug');
  expect(signal?.reason).toMatchObject({ name: 'AbortError', cause: { message: 'a bug' } });
});

describe('an Observable', () => {
  const observableOf = async (call: Promise<unknown>): Promise<Observable<unknown>> => {
    const result = await call;
    if (isObservable(result)) return result;
    throw new Error('expected an Observable');
  };

  it('takes the lock anew for each further subscription', async () => {
    const { orders, isHeld } = await serving(() =>
      defer(async () => currentLock()?.isHeld && currentLock()?.fencingToken),
    );
    const tokens = await observableOf(orders.call());

    const [first, second] = [await lastValueFrom(tokens), await lastValueFrom(tokens)];

    expect(second).toBeGreaterThan(Number(first));
    expect(await isHeld()).toBe(false);
  });

  it('aborts the signal and gives the lock up when its subscriber leaves, which is no error', async () => {
    let signal: AbortSignal | undefined;
    const { orders, isHeld, log } = await serving(() => {
      signal = currentLock()?.signal;
      return NEVER;
    });

    (await observableOf(orders.call())).subscribe().unsubscribe();

    await expect.poll(isHeld).toBe(false);
    expect([signal?.aborted, log]).toEqual([true, []]);
  });

  it('fails with a neutral error if its source meets one of Holdfast, because Nest sends that as an event', async () => {
    const { orders } = await serving(() => defer(() => Promise.reject(new TimeoutError('held by "b"'))));

    const failure = lastValueFrom(await observableOf(orders.call()));
    await expect(failure).rejects.toMatchObject({ code: 'TIMEOUT', message: 'Internal Server Error' });
  });
});

describe('a request', () => {
  it('gets a neutral 503 for a busy lock, whose error reaches other callers unchanged', async () => {
    const { orders, name, get } = await serving(
      () => 'never',
      (lock) => WithLock(lock, { timeout: 0 }),
    );
    await using _held = await cluster.node('b').acquireLock(name);

    expect(await (await get()).json()).toEqual({ statusCode: 503, message: 'Service Unavailable' });
    const error = await orders.call().catch((thrown: unknown) => thrown);
    expect(error).toBeInstanceOf(TimeoutError);
    expect(error).toMatchObject({ holders: [{ label: 'b' }] });
  });

  it.each([
    ['is busy', 503, 'Service Unavailable', freshName()],
    ['has an invalid name', 500, 'Internal server error', '$'],
  ])('whose inner lock %s gets a neutral %i', async (_what, statusCode, message, name) => {
    const inner = await serving(
      () => 'never',
      () => WithLock(() => name, { timeout: 0 }),
    );
    const { orders, get } = await serving(() => inner.orders.call());
    await using _held = statusCode === 503 ? await cluster.node('b').acquireLock(name) : undefined;

    expect(await (await get()).json()).toEqual({ statusCode, message });
    await expect(orders.call()).rejects.toMatchObject({ outcome: 'unknown' });
  });

  it('gets a neutral 500 for a lost lock, which is logged once', async () => {
    const { get, log } = await serving(() => lose(currentLock()));

    expect(await (await get()).json()).toEqual({ statusCode: 500, message: 'Internal server error' });
    expect(log).toEqual([expect.stringContaining('operator-ann')]);
  });
});

describe('the placeholder :id', () => {
  const [user, order] = [{ id: 'ann' }, { id: 7 }];

  it.each([
    ['a parameter, although another argument has such a field', ['user', 'id'], [user, 7]],
    ['a field of the sole argument', ['order'], [order]],
    ['a field of the sole argument of a wrapped method', [''], [order, undefined]],
    ['the only such field', ['order', 'amount', 'options'], [order, 100, {}]],
    ['a field on which all arguments agree', ['order', 'change'], [order, { id: 7 }]],
  ])('is %s', (_what, parameters, args) => {
    expect(callValues('ship', parameters, args).get('id', false)).toBe(7);
  });

  it.each([
    ['two arguments have such a field', ['user', ''], [user, order]],
    ['a decorator hides the parameters', [''], [7, user]],
    ['a hidden parameter has no value', [''], [undefined, user]],
    ['a minifier has renamed them', ['e', 't'], [7, user]],
    ['a bundler has renamed one', ['id2', 'user'], [7, user]],
  ])('is refused if %s', (_what, parameters, args) => {
    expect(() => callValues('ship', parameters, args).get('id', false)).toThrow(/cannot tell which.*pass a function/);
  });

  it('stays text within a word, with one warning', async () => {
    const warnings = processWarnings();
    const { orders } = await serving(
      () => currentLock()?.name,
      () => WithLock('order-:id'),
    );

    expect([await orders.call(order), await orders.call(order)]).toEqual(['order-:id', 'order-:id']);
    expect(warnings).toEqual([expect.stringContaining('order-:id')]);
  });
});

it('wrong options of a decorator throw where the class is declared', () => {
  class Jobs {
    report(): void {}
  }
  const withoutAt: MethodDecorator = Reflect.apply(OncePerTick, undefined, ['report', {}]);

  expect(() => WithLock('x', { timeout: -1 })).toThrow('timeout must be');
  expect(() => decorate(Jobs.prototype, 'report', withoutAt)).toThrow('needs the option at');
});
