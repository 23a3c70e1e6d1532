import { describe, expect, it } from 'vitest';
import type { AcquireOptions } from '../../../src/api/locks/acquire-options.ts';
import type { LockHandle } from '../../../src/api/locks/handle.ts';
import { DistributedLock } from '../../../src/api/locks/lock.ts';
import { OwnerScope } from '../../../src/api/locks/owner-scope.ts';
import { silentLogger } from '../../../src/platform/logger.ts';
import { Process, simulatedProcesses, ttlMs } from '../../session/process.ts';

const lockDelay = 60_000;
const maxHold = 20_000;

/** A lock of one process in virtual time. */
const setUp = () => {
  const { clock, cluster } = simulatedProcesses();
  const process = new Process(cluster, clock);
  const { pool, gateway } = process;
  const verify = async (): Promise<boolean> => true;
  const context = {
    pool,
    logger: silentLogger,
    now: () => clock.now(),
    scope: new OwnerScope(),
    delayClose: <T>(release: Promise<T>) => release,
    verify,
  };
  const lock = new DistributedLock('x', context);
  const acquired = async (options: AcquireOptions): Promise<LockHandle> => {
    const acquiring = lock.acquire(options);
    clock.pass(20);
    return acquiring;
  };
  const seen = () => {
    const view = cluster.table.views.inspect('x');
    return { holders: view?.holders.length ?? 0, delayMs: view?.lockDelay ?? null };
  };
  return { clock, gateway, lock, acquired, seen };
};

describe('a hold with a lock-delay that its process has lost', () => {
  it('without heartbeats is not released: its session is abandoned, which starts the delay', async () => {
    const { clock, gateway, acquired, seen } = setUp();
    const handle = await acquired({ lockDelay });
    gateway.losesBeats = true;

    clock.pass(ttlMs - 500);

    expect(handle.signal.reason).toMatchObject({ reason: 'deadline' });
    expect(seen()).toEqual({ holders: 0, delayMs: lockDelay });
  });

  it('at its maximum hold time is not released but abandoned, which starts the delay', async () => {
    const { clock, acquired, seen } = setUp();
    const handle = await acquired({ lockDelay, maxHold });

    clock.pass(maxHold - 500);

    expect(handle.signal.reason).toMatchObject({ reason: 'overdue' });
    expect(seen()).toEqual({ holders: 0, delayMs: lockDelay });
  });
});

describe('a hold without a lock-delay', () => {
  it('is released when it is lost, also with a delay of 0', async () => {
    const { clock, gateway, acquired, seen } = setUp();
    await acquired({ lockDelay: 0 });
    gateway.losesBeats = true;

    clock.pass(ttlMs - 500);

    expect(gateway.ended).toHaveLength(1);
    expect(seen()).toEqual({ holders: 0, delayMs: null });
  });

  it('is requested with a plain acquire if its delay is 0', async () => {
    const { gateway, acquired } = setUp();

    await acquired({ lockDelay: 0 });

    expect(gateway.submitted.map(({ kind }) => kind)).toEqual(['acquire']);
  });
});

it('a lock-delay is a whole number of milliseconds, an hour at most', () => {
  const { lock } = setUp();

  expect(() => lock.acquire({ lockDelay: -1 })).toThrow(RangeError);
  expect(() => lock.acquire({ lockDelay: 0.5 })).toThrow(RangeError);
  expect(() => lock.acquire({ lockDelay: 3_600_001 })).toThrow('lockDelay must be at most 3600000 milliseconds');
  expect(() => lock.acquire({ lockDelay: '1' as unknown as number })).toThrow(TypeError);
});
