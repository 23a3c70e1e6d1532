import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it } from 'vitest';
import type { LockHandle } from '../../src/api/locks/index.ts';
import { WebLocks } from '../../src/facades/web-locks.ts';
import type { Logger } from '../../src/platform/logger.ts';
import { createTestCluster, type TestCluster } from '../../src/testing/public.ts';

const by = { actor: 'a test', reason: '' };
const bug = (): never => {
  throw new Error('a bug');
};

/** Each makes a callback throw whose result is not awaited. */
const callbacks: readonly (readonly [string, (cluster: TestCluster) => Promise<unknown>])[] = [
  [
    'a listener of a handle',
    async (cluster) => {
      const handle = await cluster.node('a').acquireLock('x');
      handle.on('lost', bug);
      await cluster.node('b').forceRelease('x', by);
    },
  ],
  [
    'onQueued',
    async (cluster) => {
      const handle = await cluster.node('a').acquireLock('x');
      let next: Promise<LockHandle> | undefined;
      await new Promise<void>((resolve) => {
        const onQueued = (): never => {
          resolve();
          return bug();
        };
        next = cluster.node('b').acquireLock('x', { onQueued });
      });
      await handle.release();
      await (await next)?.release();
    },
  ],
  [
    'lead',
    async (cluster) => {
      const enough = new AbortController();
      const lead = (): never => {
        enough.abort();
        return bug();
      };
      await cluster.node('a').createElection('x').run({ lead, signal: enough.signal });
    },
  ],
  [
    'the callback of a web lock that was lost',
    async (cluster) => {
      let lost: Promise<unknown> | undefined;
      await new Promise<void>((granted) => {
        lost = new WebLocks(cluster.node('a')).request('x', async (lock) => {
          granted();
          await new Promise((resolve) => lock?.signal.addEventListener('abort', resolve));
          bug();
        });
      });
      await cluster.node('b').forceRelease('x', by);
      await expect(lost).rejects.toMatchObject({ name: 'AbortError' });
    },
  ],
];

describe('without a logger', () => {
  let cluster: TestCluster;
  let warnings: Error[] = [];
  const remember = (warning: Error): void => {
    warnings.push(warning);
  };
  beforeAll(async () => {
    cluster = await createTestCluster();
  });
  beforeEach(() => {
    warnings = [];
    process.on('warning', remember);
  });
  afterEach(() => {
    process.off('warning', remember);
  });
  afterAll(() => cluster.close());

  it.each(callbacks)('an error thrown by %s becomes a process warning; the node continues', async (_name, provoke) => {
    await cluster.settle(provoke(cluster));

    await expect.poll(() => warnings.length).toBe(1);
    expect(warnings[0]).toMatchObject({
      name: 'HoldfastWarning',
      message: expect.stringMatching(/"x".*: a bug$/),
      detail: expect.stringContaining('callbacks.test.ts'),
    });
    expect(await cluster.node('a').tryAcquireLock('after')).not.toBeNull();
    await cluster.node('a').forceRelease('after', by);
  });
});

it.each(callbacks.slice(0, 3))('with a logger, an error thrown by %s is logged', async (_name, provoke) => {
  const errors: object[] = [];
  const quiet = (): void => undefined;
  const logger: Logger = { debug: quiet, info: quiet, warn: quiet, error: (context) => errors.push(context) };
  await using cluster = await createTestCluster({ logger });

  await cluster.settle(provoke(cluster));

  await expect.poll(() => errors).toEqual([expect.objectContaining({ err: new Error('a bug') })]);
});

it('a logger that throws stops neither node nor lock', async () => {
  await using cluster = await createTestCluster({ logger: { debug: bug, info: bug, warn: bug, error: bug } });

  const handle = await cluster.node('a').acquireLock('x');

  expect(handle.isHeld).toBe(true);
  expect(cluster.node('a').status().reason).toBeUndefined();
  await handle.release();
});
