import { describe, expect, it } from 'vitest';
import { Mutex } from '../../src/facades/mutex.ts';
import type { LockHandle } from '../../src/index.ts';
import { silentLogger } from '../../src/platform/index.ts';
import { codeOf, start } from './start.ts';

const unconfirmed = { code: 'TIMEOUT', outcome: 'unknown' };
const by = { actor: 'operator', reason: 'stuck' };
const errorOf = (call: Promise<unknown>): Promise<unknown> => call.catch((error: unknown) => error);

describe.each(['a node', 'a client'])('%s', (kind) => {
  const setUp = async () => {
    const cluster = await start({ networkDelay: 1, logger: silentLogger });
    const host = kind === 'a node' ? (cluster.leader === 'a' ? 'c' : 'a') : 'app';
    const locks = kind === 'a node' ? cluster.node(host) : cluster.client(host);
    return { cluster, host, locks, other: cluster.node('b') };
  };

  it.each([false, true])('confirms a release that close follows at once (sticky: %s)', async (sticky) => {
    const { cluster, locks, other } = await setUp();
    const handle = await cluster.settle(locks.acquireLock('job', { sticky }));

    await cluster.settle(Promise.all([handle.release(), locks.close()]));

    expect(await cluster.settle(other.tryAcquireLock('job'))).not.toBeNull();
  });

  it.each(['a waiting upgrade', 'a granted upgrade', 'a downgrade'])(
    'releases a sticky hold behind %s, although close follows at once',
    async (conversion) => {
      const { cluster, locks, other } = await setUp();
      const handle = await cluster.settle(locks.acquireUpgradeableReadLock('job', { sticky: true }));
      const readers = conversion === 'a waiting upgrade' ? [await cluster.settle(other.acquireReadLock('job'))] : [];
      const converted = errorOf(conversion === 'a downgrade' ? handle.downgrade() : handle.upgrade());

      await cluster.settle(Promise.all([converted, handle.release(), locks.close()]));

      expect((await cluster.settle(other.inspect('job'))).holders).toHaveLength(readers.length);
    },
  );

  it('reports neither a loss nor a release if it closes in an outage', async () => {
    const { cluster, host, locks } = await setUp();
    const handle = await cluster.settle(locks.acquireLock('job'));
    cluster.isolate(host);
    const released = errorOf(handle.release());

    await cluster.settle(locks.close());

    expect(await Promise.race([released, 'pending'])).toMatchObject(unconfirmed);
  });

  // Vitest fails at an unhandled rejection.
  it('need not await its releases before it closes in an outage', async () => {
    const { cluster, host, locks } = await setUp();
    const mutex = { release: await cluster.settle(new Mutex(locks, 'mutex').acquire()) };
    const plain = await cluster.settle(locks.acquireLock('plain'));
    const signalled = await cluster.settle(locks.acquireLock('signalled'));
    const both = await cluster.settle(locks.acquireAll([{ lock: 'x' }, { lock: 'y' }]));
    const leadership = await cluster.settle(locks.createElection('leader').campaign('me'));
    cluster.isolate(host);

    for (const each of [mutex, plain, both]) void each.release();
    void signalled.release({ signal: new AbortController().signal });
    void leadership.resign();

    await expect(cluster.settle(locks.close())).resolves.toBeUndefined();
  });

  it.each([
    [false, 'done'],
    [true, expect.objectContaining({ ...unconfirmed, message: expect.stringContaining('may still be held') })],
  ])('does not lose finished work with its other locks (sticky: %s)', async (sticky, expected) => {
    const { cluster, host, locks } = await setUp();
    const kept = await cluster.settle(locks.acquireLock('kept'));
    const used = locks.createLock('job').use({ sticky }, () => {
      cluster.isolate(host);
      return 'done';
    });

    expect(await cluster.settle(errorOf(used))).toEqual(expected);
    expect(kept.signal.reason).toMatchObject({ reason: 'deadline' });
  });

  it.each([
    ['use', () => undefined],
    ['its function', (handle) => errorOf(handle.release())],
  ] satisfies [string, (handle: LockHandle) => unknown][])(
    'rejects if its only lock is sticky, and the release by %s is not confirmed',
    async (_, last) => {
      const { cluster, host, locks, other } = await setUp();
      const used = locks.createLock('job').use({ sticky: true }, async (handle) => {
        cluster.isolate(host);
        await last(handle);
      });

      const outcome = await cluster.settle(errorOf(used));
      await cluster.advance(10_000);

      expect(outcome).toMatchObject({ ...unconfirmed, message: expect.stringContaining('attach it and release it') });
      expect((await cluster.settle(other.inspect('job'))).holders).toMatchObject([{ sticky: true, session: 0 }]);
    },
  );

  it('reports no loss if it learns that its session has expired after the release', async () => {
    const { cluster, host, locks } = await setUp();
    const handle = await cluster.settle(locks.acquireLock('job'));
    cluster.isolate(host);
    await cluster.advance(7_000);
    const released = errorOf(handle.release());
    await cluster.advance(4_500);
    cluster.heal();

    expect(await cluster.settle(released)).toMatchObject({ ...unconfirmed, message: expect.stringContaining('ended') });
  });

  it.each(['lock', 'session'])('reports that an operator had ended its %s, even while it closes', async (what) => {
    const { cluster, host, locks, other } = await setUp();
    const handle = await cluster.settle(locks.acquireLock('job'));
    const { holders } = await cluster.settle(other.inspect('job'));
    cluster.pause(host);
    if (what === 'lock') await cluster.settle(other.forceRelease('job', { ...by, token: handle.fencingToken }));
    else await cluster.settle(other.closeSession(holders[0]?.session ?? 0, by));
    cluster.resume(host);
    const released = errorOf(handle.release());

    await cluster.settle(locks.close());

    expect(await released).toMatchObject({ code: 'LOCK_LOST', reason: 'forced', outcome: 'unknown' });
  });

  it('reports the loss of a lock that it releases after a suspend, and then closes', async () => {
    const { cluster, host, locks } = await setUp();
    const handle = await cluster.settle(locks.acquireLock('job'));
    cluster.suspend(host);
    await cluster.advance(15_000);
    cluster.resume(host);
    const released = codeOf(handle.release());

    await cluster.settle(locks.close());

    expect(await released).toBe('LOCK_LOST');
  });

  it.each([
    ['pause', 0],
    ['pause', 1],
    ['suspend', 0],
    ['suspend', 1],
  ] as const)('gets a lock at the first call after a long %s, before which it held %i', async (stop, held) => {
    const { cluster, host, locks } = await setUp();
    const former = await cluster.settle(locks.acquireLock('former'));
    if (held === 0) await cluster.settle(former.release());
    cluster[stop](host);
    await cluster.advance(15_000);
    cluster.resume(host);

    expect(await cluster.settle(locks.createLock('job').use(() => 'granted'))).toBe('granted');
    expect(former.signal.aborted).toBe(held > 0);
  });
});

it('a client reports a loss if its session is gone before it could have expired', async () => {
  const cluster = await start({ networkDelay: 1, logger: silentLogger, sessionTtl: 60_000 });
  const handle = await cluster.settle(cluster.client('app').acquireLock('job'));
  const { holders } = await cluster.settle(cluster.node('b').inspect('job'));
  cluster.isolate('app');
  await cluster.advance(30_000);
  await cluster.settle(cluster.node('b').closeSession(holders[0]?.session ?? 0, by));
  const released = errorOf(handle.release());
  cluster.heal();

  expect(await cluster.settle(released)).toMatchObject({ code: 'LOCK_LOST', reason: 'session' });
});

it('use does not say not-applied if its function fails to get a second lock', async () => {
  const cluster = await start();
  const locks = cluster.node('a');
  await cluster.node('b').acquireLock('ledger');

  const used = locks.createLock('stock').use(() => locks.acquireLock('ledger', { timeout: 0 }));

  await expect(cluster.settle(used)).rejects.toMatchObject({ code: 'TIMEOUT', outcome: 'unknown' });
});

it.each(['use', 'singleFlight', 'oncePerTick'] as const)(
  '%s does not say applied if its work gives up a second lock just as that is granted',
  async (call) => {
    const cluster = await start({ networkDelay: 1 });
    const locks = cluster.client();
    let outcomeOfStep: unknown;
    const work = async (): Promise<void> => {
      const stop = new AbortController();
      void cluster.advance(1).then(() => stop.abort());
      await locks.acquireLock('ledger', { signal: stop.signal }).catch((error: { readonly outcome: unknown }) => {
        outcomeOfStep = error.outcome;
        throw error;
      });
    };
    const calls: Record<typeof call, () => Promise<unknown>> = {
      use: () => locks.createLock('stock').use(work),
      singleFlight: () => locks.singleFlight('stock', work),
      oncePerTick: () => locks.oncePerTick('stock', Date.UTC(2030, 0), work, { at: 'end' }),
    };

    await expect(cluster.settle(calls[call]())).rejects.toMatchObject({ code: 'CANCELLED', outcome: 'unknown' });
    expect(outcomeOfStep).toBe('applied');
  },
);
