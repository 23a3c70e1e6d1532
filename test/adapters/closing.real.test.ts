// While a provider closes, the signal of a handler aborts at once, and the next holder starts only after the handler.

import { once } from 'node:events';
import { PassThrough, Readable } from 'node:stream';
import { text } from 'node:stream/consumers';
import { setImmediate } from 'node:timers/promises';
import { NestFactory } from '@nestjs/core';
import Fastify from 'fastify';
import { afterEach, describe, expect, it, onTestFinished, vi } from 'vitest';
import { oncePerTick as cronerJob } from '../../src/adapters/croner.ts';
import { holdfastPlugin } from '../../src/adapters/fastify.ts';
import { withLock } from '../../src/adapters/fetch.ts';
import { currentLock, HoldfastModule, WithLock } from '../../src/adapters/nestjs/index.ts';
import { oncePerTick as nodeCronJob } from '../../src/adapters/node-cron.ts';
import { Holdfast, type LockHandle } from '../../src/index.ts';
import { start } from '../testing/start.ts';
import { fakeTimeouts } from './handler-cluster.ts';
import { latch } from './latch.ts';
import { pausingWork } from './lazy-work.ts';
import { adapters, callbackAdapters, lockedServer } from './locked-servers.ts';
import { decorate, moduleOf } from './nestjs-application.ts';
import { processWarnings } from './warnings.ts';

afterEach(() => void vi.useRealTimers());

async function closingNode() {
  processWarnings();
  const cluster = await start();
  const [provider, other] = [cluster.node(cluster.leader === 'a' ? 'b' : 'a'), cluster.client('next')];
  /** `close` must abort the signal, and keep the lock until `endWork` has ended the work. */
  const expectKept = async (handle: LockHandle, close: () => Promise<unknown>, endWork: () => unknown) => {
    const events: string[] = [];
    const next = other.createLock('x').use(() => void events.push('next holder'));
    const [aborted, closed] = [once(handle.signal, 'abort'), close()];
    await aborted;
    await cluster.advance(500);
    events.push('end of the work');
    endWork();
    await cluster.settle(Promise.all([next, closed]), 400);

    expect(handle.signal.reason).toMatchObject({ code: 'LOCK_LOST', reason: 'closed' });
    expect(events).toEqual(['end of the work', 'next holder']);
  };
  /** The adapter then closes `provider` as its own. */
  const lend = (): void => {
    const opened = vi.spyOn(Holdfast, 'open').mockResolvedValue(provider as never);
    onTestFinished(() => opened.mockRestore());
  };
  return { cluster, provider, other, expectKept, lend };
}

describe.each(adapters)('with %s', (adapter) => {
  it('the lock passes on only when the handler has ended, and its caller gets 500', async () => {
    const { provider, expectKept } = await closingNode();
    const work = latch();
    const { url, begun } = await lockedServer(adapter, provider, 'x', ({ answer }) =>
      work.opened.then(() => answer('done')),
    );
    const answer = fetch(url);

    await expectKept((await begun).handle, () => provider.close(), work.open);
    expect((await answer).status).toBe(adapter.includes('hijacked') ? 200 : 500);
  });

  it('the lock passes on only when the stream of the answer has stopped', async () => {
    const { provider, expectKept } = await closingNode();
    const work = pausingWork();
    const { send, begun } = await lockedServer(adapter, provider, 'x', ({ answer }) =>
      answer(Readable.from(work.chunks())),
    );
    await send();
    await work.paused;

    await expectKept((await begun).handle, () => provider.close(), work.resume);
  });
});

it.each(callbackAdapters)('with %s, the lock passes on only when a callback has answered', async (adapter) => {
  const { provider, expectKept } = await closingNode();
  const { send, begun } = await lockedServer(adapter, provider, 'x', () => undefined);
  await send();
  const { handle, answer } = await begun;

  await expectKept(
    handle,
    () => provider.close(),
    () => answer('done'),
  );
});

it('a body that is cut off while the provider closes still gets its lock delay', async () => {
  const { cluster, provider, other } = await closingNode();
  const stream = Readable.toWeb(new PassThrough()) as ReadableStream;
  const handler = withLock<[Request]>(provider, { name: 'x', lockDelay: 5_000 }, () => new Response(stream));
  const { body } = await handler(new Request('http://127.0.0.1/'));
  const since = cluster.now;

  await Promise.all([provider.close(), body?.cancel()]);

  await cluster.settle(other.acquireLock('x'));
  expect(cluster.now - since).toBeGreaterThan(4_999);
});

it('a handler does not begin if the provider closes between the grant and its start', async () => {
  const { provider } = await closingNode();
  const handler = vi.fn(() => new Response('done'));
  const acquireLock = (name: string) => provider.acquireLock(name).finally(() => provider.close());

  const { status } = await withLock<[Request]>({ acquireLock }, 'x', handler)(new Request('http://127.0.0.1/'));

  expect([status, handler.mock.calls]).toEqual([500, []]);
});

/** Closes an application, and lets the 10 s pass that it gives to work. */
async function afterItsPatience(close: () => Promise<unknown>, handle: LockHandle): Promise<void> {
  fakeTimeouts();
  const closed = close();
  while (!handle.signal.aborted) await Promise.all([vi.advanceTimersByTimeAsync(1_000), setImmediate()]);
  await closed;
}

it('when Fastify closes its provider, a handler that outlasts the 10 s keeps its lock', async () => {
  const { expectKept, lend } = await closingNode();
  const [work, begun] = [latch(), Promise.withResolvers<LockHandle>()];
  const app = Fastify();
  lend();
  await app.register(holdfastPlugin, { dataDir: '' });
  app.get('/', { config: { lock: 'x' } }, async ({ lock }) => {
    begun.resolve(lock as LockHandle);
    await work.opened;
  });
  const answer = app.inject('/').then(({ statusCode }) => statusCode);
  const handle = await begun.promise;

  await expectKept(handle, () => afterItsPatience(() => app.close(), handle), work.open);
  expect(await answer).toBe(500);
});

it('when NestJS shuts down, a lazy result that outlasts the 10 s keeps its lock', async () => {
  const { expectKept, lend } = await closingNode();
  const [work, begun] = [pausingWork(), Promise.withResolvers<LockHandle>()];
  class Reports {
    async *rows(): AsyncGenerator<Buffer> {
      begun.resolve(currentLock() as LockHandle);
      yield* work.chunks();
    }
  }
  decorate(Reports.prototype, 'rows', WithLock('x'));
  lend();
  const module = moduleOf({ imports: [HoldfastModule.forRoot({ dataDir: '' })], providers: [Reports] });
  const app = await NestFactory.createApplicationContext(module, { logger: false });
  const rows = text(await app.get(Reports).rows()).catch((error: unknown) => error);
  const [handle] = await Promise.all([begun.promise, work.paused]);

  await expectKept(handle, () => afterItsPatience(() => app.close(), handle), work.resume);
  expect(await rows).toMatchObject({ code: 'LOCK_LOST' });
});

it.each(['node-cron', 'croner'])('a job of %s keeps its lock until it has ended', async (scheduler) => {
  const { provider, expectKept } = await closingNode();
  const [work, begun] = [latch(), Promise.withResolvers<LockHandle>()];
  const job = (handle: LockHandle): Promise<void> => {
    begun.resolve(handle);
    return work.opened;
  };
  const date = new Date();
  const called =
    scheduler === 'croner'
      ? cronerJob(provider, 'x', job, { at: 'end' })({ currentRun: () => date, previousRuns: () => [date] })
      : nodeCronJob(provider, 'x', job, { at: 'end' })({ date });
  const failure = called.catch((error: unknown) => error);

  await expectKept(await begun.promise, () => provider.close(), work.open);
  expect(await failure).toMatchObject({ code: 'LOCK_LOST' });
});
