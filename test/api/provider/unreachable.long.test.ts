import { afterEach, describe, expect, it } from 'vitest';
import type { LockProvider } from '../../../src/index.ts';
import type { Logger } from '../../../src/platform/logger.ts';
import { createTestCluster, type TestCluster } from '../../../src/testing/public.ts';

const by = { actor: 'a test', reason: '' };
const timeout = 3_000;

const calls: readonly (readonly [string, (provider: LockProvider) => Promise<unknown>])[] = [
  ['acquireLock', (provider) => provider.acquireLock('x', { timeout })],
  ['tryAcquireLock', (provider) => provider.tryAcquireLock('x')],
  ['acquireAll', (provider) => provider.acquireAll([{ lock: 'x' }, { lock: 'y' }], { timeout })],
  ['campaign', (provider) => provider.createElection('x').campaign('', { timeout })],
  ['stealLock', (provider) => provider.stealLock('x', by)],
  ['forceRelease', (provider) => provider.forceRelease('x', by)],
  ['changeSemaphoreLimit', (provider) => provider.changeSemaphoreLimit('s', 3)],
  ['inspect', (provider) => provider.inspect('x')],
  ['sessions', (provider) => provider.sessions()],
  ['register.get', (provider) => provider.createRegister('r').get()],
  ['register.set', (provider) => provider.createRegister('r').set('v', { guard: { name: 'x', token: 1 } })],
  ['leader', (provider) => provider.createElection('x').leader()],
];

let cluster: TestCluster | undefined;
afterEach(() => cluster?.close());

/** A provider without a connection, which knows no leader any more. */
const cutOff = async (
  who: 'node' | 'client',
): Promise<{ readonly all: TestCluster; readonly provider: LockProvider }> => {
  const all = await createTestCluster();
  cluster = all;
  const provider = who === 'node' ? all.node('a') : all.client('shop');
  await provider.sessions();
  all.isolate(who === 'node' ? 'a' : 'shop');
  await all.advance(9_000);
  return { all, provider };
};

const known = { node: /knows no leader/, client: /no node that serves could be reached \(.+\)/ };

describe.each(['node', 'client'] as const)('a %s that cannot reach the cluster', (who) => {
  it.each(calls)('reports that in the error of %s', async (_name, call) => {
    const { all, provider } = await cutOff(who);

    const error: unknown = await all.settle(call(provider).catch((thrown: unknown) => thrown));

    expect(error).toMatchObject({ message: expect.stringMatching(known[who]) });
    const { code, cause } = Object(error);
    expect(['CONNECTION', 'NOT_READY']).toContain(code === 'TIMEOUT' ? cause?.code : code);
  });
});

it.each(['node', 'client'] as const)('a lock lost because its %s is cut off names that cause', async (who) => {
  const all = await createTestCluster();
  cluster = all;
  const provider = who === 'node' ? all.node('a') : all.client('shop');
  const handle = await provider.acquireLock('x');

  all.isolate(who === 'node' ? 'a' : 'shop');
  await all.until(() => !handle.isHeld);

  expect(() => handle.assertHeld()).toThrow(known[who]);
  expect(() => handle.assertHeld()).toThrow('no heartbeat was acknowledged in time');
});

const held: readonly (readonly [string, (provider: LockProvider) => Promise<{ release(): Promise<void> }>])[] = [
  ['an exclusive lock', (provider) => provider.acquireLock('x')],
  ['a read lock', (provider) => provider.acquireReadLock('x')],
  ['a permit', (provider) => provider.createSemaphore('x', 2).acquire()],
  ['several locks', (provider) => provider.acquireAll([{ lock: 'x' }, { lock: 'y', mode: 'read' }])],
];

it.each(held)('the error for an unconfirmed release of %s names the cause', async (_name, acquire) => {
  const all = await createTestCluster();
  cluster = all;
  const handle = await acquire(all.client('shop'));

  all.isolate('shop');
  const error: unknown = await all.settle(handle.release().catch((thrown: unknown) => thrown));

  expect(error).toMatchObject({ code: 'TIMEOUT', outcome: 'unknown', cause: { code: 'CONNECTION' } });
});

it('the error for a busy lock names no cause', async () => {
  const all = await createTestCluster();
  cluster = all;
  await all.node('a').acquireLock('x');

  const error: unknown = await all.settle(
    all
      .node('b')
      .acquireLock('x', { timeout })
      .catch((thrown: unknown) => thrown),
  );

  expect(error).toMatchObject({ code: 'TIMEOUT', outcome: 'not-applied' });
  expect(Object(error).cause).toBeUndefined();
  expect(error).toMatchObject({
    message: expect.stringMatching(/\(the request is out of the queue\); the lock is held/),
  });
});

describe('a request without a timeout', () => {
  const warned = (): { readonly logger: Logger; readonly warnings: string[] } => {
    const warnings: string[] = [];
    const quiet = (): void => undefined;
    const warn = (_context: object, text: string): void => {
      if (text.includes('requests wait')) warnings.push(text);
    };
    return { logger: { debug: quiet, info: quiet, warn, error: quiet }, warnings };
  };

  const waits: readonly (readonly [string, (provider: LockProvider, after: number) => Promise<unknown>])[] = [
    ['a lock', (provider) => provider.acquireLock('x')],
    ['events', (provider, after) => provider.events({ prefix: 'x', after }).next()],
    ['a leader', (provider) => provider.createElection('x').observe().next()],
  ];

  it.each(waits)('for %s of an unreachable cluster logs one warning, and is served later', async (_what, wait) => {
    const { logger, warnings } = warned();
    const all = await createTestCluster({ logger });
    cluster = all;
    const client = all.client('shop');
    const { appliedIndex } = await client.sessions();
    all.isolate('shop');

    const waiting = wait(client, appliedIndex);
    await all.advance(60_000);
    const before = [...warnings];
    all.heal();
    await (await all.settle(all.node('a').acquireLock('x'))).release();

    expect(before).toEqual([expect.stringMatching(/cluster that cannot be reached: no node that serves/)]);
    expect(await all.settle(waiting)).toBeDefined();
  });

  it('for a lock that others hold logs no warning', async () => {
    const { logger, warnings } = warned();
    const all = await createTestCluster({ logger });
    cluster = all;
    const held = await all.node('a').acquireLock('x');
    const waiting = all.node('b').acquireLock('x');

    await all.advance(60_000);
    await held.release();
    await all.settle(waiting);

    expect(warnings).toEqual([]);
  });
});
