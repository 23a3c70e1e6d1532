import { describe, expect, it } from 'vitest';
import type { LockHandle } from '../../../src/api/locks/handle.ts';
import { DistributedLock } from '../../../src/api/locks/lock.ts';
import { OwnerScope } from '../../../src/api/locks/owner-scope.ts';
import type { Logger } from '../../../src/platform/logger.ts';
import { Process, simulatedProcesses, ttlMs } from '../../session/process.ts';

/** A lock of one process in virtual time. */
const setUp = () => {
  const { clock, cluster } = simulatedProcesses();
  const process = new Process(cluster, clock);
  const logged: string[] = [];
  const log = (_context: object, text: string): void => {
    logged.push(text);
  };
  const logger: Logger = { debug: log, info: log, warn: log, error: log };
  const lock = new DistributedLock('x', {
    pool: process.pool,
    logger,
    now: () => clock.now(),
    scope: new OwnerScope(),
    delayClose: <T>(release: Promise<T>) => release,
    verify: async () => true,
  });
  const acquired = async (): Promise<LockHandle> => {
    const acquiring = lock.acquire();
    clock.pass(20);
    return acquiring;
  };
  const endSession = (): void => {
    cluster.closeSession(cluster.table.views.sessions()[0]?.session ?? 0);
    clock.pass(20);
  };
  return { clock, process, lock, logged, acquired, endSession };
};

describe('a handle', () => {
  it('refuses unknown events, and listeners that are not functions', async () => {
    const { acquired } = setUp();
    const handle = await acquired();
    const on = (...args: readonly unknown[]): unknown => Reflect.apply(handle.on, handle, args);

    expect(() => on('losst', () => {})).toThrow(
      'a lock handle emits jeopardy, recovered, revokeRequested, contended, lost, not "losst"',
    );
    expect(() => on('toString', () => {})).toThrow(TypeError);
    expect(() => on('lost', 'me')).toThrow('a listener must be a function');
  });
});

describe('a handle whose lock is lost', () => {
  it('aborts its signal with the LockLostError before it calls its listeners', async () => {
    const { acquired, endSession } = setUp();
    const handle = await acquired();
    const { signal } = handle;
    const seen: unknown[] = [];
    handle.on('lost', (error) => seen.push(signal.aborted, signal.reason === error, handle.isHeld));

    endSession();

    expect(seen).toEqual([true, true, false]);
    expect(signal.reason).toMatchObject({ code: 'LOCK_LOST', reason: 'session' });
    expect(() => handle.assertHeld()).toThrow(signal.reason);
  });

  it('is not current any more, whatever the cluster says of its hold', async () => {
    const { acquired, endSession } = setUp();
    const handle = await acquired();
    const before = await handle.verify();

    endSession();

    expect([before, await handle.verify()]).toEqual([true, false]);
  });

  it('has an aborted signal even if the signal is first read after the loss', async () => {
    const { acquired, endSession } = setUp();
    const handle = await acquired();

    endSession();

    expect(handle.signal.aborted).toBe(true);
  });

  it('still notifies the other listeners, and other handles, when a listener throws', async () => {
    const { acquired, endSession, logged } = setUp();
    const handle = await acquired();
    const heard: string[] = [];
    handle.on('lost', () => {
      throw new Error('a mistake of the user');
    });
    handle.on('lost', () => heard.push('second'));

    endSession();

    expect(heard).toEqual(['second']);
    expect(logged).toEqual(['a listener of a lock handle threw']);
  });

  it('rejects the first release and makes later ones no-ops', async () => {
    const { acquired, endSession } = setUp();
    const handle = await acquired();
    endSession();

    await expect(handle.release()).rejects.toMatchObject({ code: 'LOCK_LOST' });

    await expect(handle.release()).resolves.toBeUndefined();
  });

  it('does not call removed listeners', async () => {
    const { acquired, clock, process } = setUp();
    const handle = await acquired();
    const heard: string[] = [];
    const quiet = (): void => {
      heard.push('quiet');
    };
    handle
      .on('jeopardy', quiet)
      .off('jeopardy', quiet)
      .on('jeopardy', (remainingMs) => heard.push(`jeopardy:${remainingMs > 0}`))
      .on('recovered', () => heard.push('recovered'));

    process.gateway.losesBeats = true;
    clock.pass(ttlMs / 2);
    process.gateway.losesBeats = false;
    clock.pass(ttlMs / 4);

    expect(heard).toEqual(['jeopardy:true', 'recovered']);
  });
});

describe('use', () => {
  it('rejects with the loss if the lock was lost before the callback finished', async () => {
    const { lock, clock, endSession } = setUp();
    const using = lock.use(() => {
      endSession();
      return 'done';
    });
    clock.pass(20);

    await expect(using).rejects.toMatchObject({ code: 'LOCK_LOST' });
  });

  it('propagates the error of the callback even when the lock was lost as well', async () => {
    const { lock, clock, endSession } = setUp();
    const mine = new Error('mine');
    const using = lock.use(() => {
      endSession();
      throw mine;
    });
    clock.pass(20);

    await expect(using).rejects.toBe(mine);
  });

  it('returns the result even if the release is not confirmed', async () => {
    const { lock, clock, process, logged } = setUp();
    let isInside = false;
    const using = lock.use(() => {
      process.gateway.cut();
      isInside = true;
      return 'done';
    });
    clock.pass(20);
    await expect.poll(() => isInside).toBe(true);
    // The release is sent in a later microtask; its limit is one TTL.
    await Promise.resolve();
    clock.pass(ttlMs + 1);

    await expect(using).resolves.toBe('done');
    expect(logged).toEqual(['the release of a lock is not confirmed yet']);
  });

  it('is a TypeError without a function, or with the options after the function', () => {
    const { lock } = setUp();

    const wrong = expect.objectContaining({ name: 'TypeError', code: 'INVALID_ARGUMENT' });

    expect(() => Reflect.apply(lock.use, lock, [{ timeout: 5 }])).toThrow(wrong);
    expect(() => Reflect.apply(lock.use, lock, [() => 1, { timeout: 5 }])).toThrow('the options before the function');
  });
});

describe('an acquire that is aborted by the signal of a lost lock', () => {
  it.each(['end', 'close'] as const)('rejects, and nothing is thrown into the signal (%s)', async (how) => {
    const { clock, cluster } = simulatedProcesses();
    const logger: Logger = { debug: () => {}, info: () => {}, warn: () => {}, error: () => {} };
    const [rival, owner] = [new Process(cluster, clock), new Process(cluster, clock)];
    const lockOf = (of: Process, name: string): DistributedLock =>
      new DistributedLock(name, {
        pool: of.pool,
        logger,
        now: () => clock.now(),
        scope: new OwnerScope(),
        delayClose: <T>(release: Promise<T>) => release,
        verify: async () => true,
      });
    const held = [lockOf(rival, 'inner').acquire(), lockOf(owner, 'outer').acquire()] as const;
    clock.pass(20);
    const outer = await held[1];
    await held[0];
    const inner = lockOf(owner, 'inner').acquire({ signal: outer.signal });
    const outcome = inner.catch((error: unknown) => error);
    clock.pass(20);

    if (how === 'close') owner.pool.close(() => {});
    else cluster.closeSession(cluster.table.views.sessions()[1]?.session ?? 0);
    clock.pass(20);

    // What an abort listener throws surfaces as an uncaught exception, which fails the run.
    expect(await outcome).toMatchObject({ code: 'CANCELLED', outcome: 'unknown' });
  });
});
