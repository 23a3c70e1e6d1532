// Generators as work, jobs that throw, and the `SuppressedError` of a block that throws after it has lost its lock.

import Fastify from 'fastify';
import { describe, expect, it } from 'vitest';
import { oncePerTick as cronerJob } from '../../src/adapters/croner.ts';
import { withLock as withExpressLock } from '../../src/adapters/express.ts';
import { holdfastPlugin } from '../../src/adapters/fastify.ts';
import { withLock as withFetchLock } from '../../src/adapters/fetch.ts';
import { OncePerTick, WithLock } from '../../src/adapters/nestjs/index.ts';
import { oncePerTick as nodeCronJob } from '../../src/adapters/node-cron.ts';
import { ConnectionError, type LockHandle, LockLostError } from '../../src/index.ts';
import { freshName } from '../api/pair.ts';
import { handlerCluster } from './handler-cluster.ts';
import { adapters, lockedServer } from './locked-servers.ts';
import { decorate } from './nestjs-application.ts';
import { processWarnings } from './warnings.ts';

const { provider, isHeld, lose } = handlerCluster();

function* steps(): Generator<string> {
  yield 'a';
}
async function* asyncSteps(): AsyncGenerator<string> {
  yield 'a';
}

describe.each([steps, asyncSteps])('the generator function %o', (work) => {
  it.each([withExpressLock, withFetchLock])('is refused as a handler, case %#', (wrap) => {
    expect(() => Reflect.apply(wrap, undefined, [provider(), 'x', work])).toThrow('must not be a generator function');
  });

  it.each([cronerJob, nodeCronJob])('is refused as a job, case %#', (wrap) => {
    expect(() => wrap<unknown>(provider(), 'x', work, { at: 'end' })).toThrow('must not be a generator function');
  });

  it('is refused when a route of Fastify is declared', async () => {
    const app = Fastify();
    await app.register(holdfastPlugin, { provider: provider() });

    expect(() => app.get('/', { config: { lock: 'x' } }, work)).toThrow('must not be a generator function');
  });
});

it.each(['node-cron', 'croner'])('a job of %s that throws has its signal aborted', async (scheduler) => {
  const [date, bug] = [new Date(), new Error('a bug')];
  let signal: AbortSignal | undefined;
  const job = (handle: LockHandle): Promise<never> => {
    ({ signal } = handle);
    return Promise.reject(bug);
  };
  const called =
    scheduler === 'croner'
      ? cronerJob(provider(), freshName(), job, { at: 'end' })({ currentRun: () => date, previousRuns: () => [date] })
      : nodeCronJob(provider(), freshName(), job, { at: 'end' })({ date });

  await expect(called).rejects.toBe(bug);
  expect(signal?.reason).toMatchObject({ name: 'AbortError', cause: bug });
});

it.each([WithLock('x'), OncePerTick('x', { at: 'end' })])(
  'NestJS takes only async generators, case %#',
  (decorator) => {
    const methods = { steps, asyncSteps };

    expect(() => decorate(methods, 'steps', decorator)).toThrow('the method steps must not be a generator function');
    expect(() => decorate(methods, 'asyncSteps', decorator)).not.toThrow();
  },
);

/** Throws a `SuppressedError` with the loss of another lock, and the error of the block. */
async function failingBlock(): Promise<void> {
  const inner = await provider().acquireLock(freshName());
  await lose(inner);
  const stack = new AsyncDisposableStack();
  stack.use(inner);
  stack.defer(() => Promise.reject(new Error('a bug')));
  await stack.disposeAsync();
}

describe.each(adapters.filter((adapter) => !adapter.includes('hijacked')))('with %s', (adapter) => {
  it.each(adapter.startsWith('NestJS') ? [steps] : [steps, asyncSteps])(
    'a handler that returns the generator of %o fails, and releases its lock',
    async (work) => {
      const name = freshName();
      const { url } = await lockedServer(adapter, provider(), name, () => work());

      expect((await fetch(url)).status).toBe(500);
      expect(await isHeld(name)).toBe(false);
    },
  );

  it('a SuppressedError with a loss gives 500, and no message of Holdfast', async () => {
    const { url } = await lockedServer(adapter, provider(), freshName(), failingBlock);
    const answer = await fetch(url);

    expect(answer.status).toBe(500);
    expect(await answer.text()).not.toMatch(/operator-ann|token|suppressed/i);
  });
});

describe('a SuppressedError', () => {
  const request = (): Request => new Request('http://127.0.0.1/');

  it('reaches the error handler with the class of the loss, and with both errors in its cause', async () => {
    const handler = withFetchLock<[Request]>(provider(), freshName(), () => failingBlock().then(() => new Response()));
    const error = await handler(request()).catch((thrown: unknown) => thrown);

    expect(error).toBeInstanceOf(LockLostError);
    expect(error).toMatchObject({
      message: 'Internal Server Error',
      cause: { error: { code: 'LOCK_LOST' }, suppressed: { message: 'a bug' } },
    });
  });

  it('gives the status of a refusal that is nested in it', async () => {
    const refusal = new SuppressedError(new Error('a bug'), new ConnectionError('no node answers'));
    const name = () => Promise.reject(new SuppressedError(new Error('another bug'), refusal));

    expect((await withFetchLock<[Request]>(provider(), { name }, () => new Response())(request())).status).toBe(503);
  });

  it("with the loss of the route's own lock gives 500 in Fastify, whatever status the handler has set", async () => {
    const app = Fastify();
    await app.register(holdfastPlugin, { provider: provider() });
    app.get('/', { config: { lock: freshName() } }, async ({ lock }, reply) => {
      await using held = lock;
      if (held !== null) await lose(held);
      void reply.code(404);
      throw new Error('not found');
    });

    expect((await app.inject('/')).json()).toMatchObject({ statusCode: 500, code: 'LOCK_LOST' });
  });

  it('with a loss becomes a warning if croner discards errors', async () => {
    const warnings = processWarnings();
    const date = new Date();
    const job = { options: { catch: true }, currentRun: () => date, previousRuns: () => [date] };

    await expect(cronerJob(provider(), freshName(), failingBlock, { at: 'end' })(job)).rejects.toThrow(SuppressedError);
    expect(warnings).toEqual([expect.stringMatching(/a job failed.*operator-ann/)]);
  });
});
