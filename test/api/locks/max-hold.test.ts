import { describe, expect, it } from 'vitest';
import type { ReentrantOptions } from '../../../src/api/locks/acquire-options.ts';
import type { LockHandle } from '../../../src/api/locks/handle.ts';
import { DistributedLock } from '../../../src/api/locks/lock.ts';
import { OwnerScope } from '../../../src/api/locks/owner-scope.ts';
import { silentLogger } from '../../../src/platform/logger.ts';
import { Process, simulatedProcesses, ttlMs } from '../../session/process.ts';
import { boundsOf } from '../../table/table-harness.ts';

/** 10 % of the bound, or of the TTL if that is more. */
const marginMs = 2_000;
const maxHold = 10 * marginMs;

/** A lock of one process in virtual time. */
const setUp = () => {
  const { clock, cluster } = simulatedProcesses();
  const process = new Process(cluster, clock);
  const { pool } = process;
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
  const acquired = async (options: ReentrantOptions = { maxHold }): Promise<LockHandle> => {
    const acquiring = lock.acquire(options);
    clock.pass(20);
    return acquiring;
  };
  const holders = () => cluster.table.views.inspect('x')?.holders.length ?? 0;
  return { clock, cluster, lock, acquired, holders };
};

describe('a handle with a maximum hold', () => {
  it('is lost one margin before its maximum hold time, and releases the lock', async () => {
    const { clock, acquired, holders } = setUp();
    const grantedAt = clock.now();
    const handle = await acquired();
    clock.pass(maxHold - marginMs - (clock.now() - grantedAt) - 50);
    const before = [handle.isHeld, handle.signal.aborted, holders()];

    clock.pass(100);

    expect(before).toEqual([true, false, 1]);
    expect(handle.signal.reason).toMatchObject({ code: 'LOCK_LOST', reason: 'overdue' });
    expect([handle.isHeld, handle.remaining(), holders()]).toEqual([false, 0, 0]);
    await expect(handle.release()).rejects.toBe(handle.signal.reason);
  });

  it('registers its maximum hold time in the cluster, unlike a handle without one', async () => {
    const { cluster, acquired } = setUp();
    const bounds = () => boundsOf(cluster.table).map(({ holdMsMax }) => holdMsMax);
    const plain = await acquired({ metadata: 'm' });
    expect(bounds()).toEqual([]);
    const releasing = plain.release();

    const handle = acquired();
    await releasing;

    expect((await handle).remaining()).toBeLessThanOrEqual(ttlMs);
    expect(bounds()).toEqual([maxHold]);
  });

  it('is not held when the event loop was blocked past its time, whatever the timers did', async () => {
    const { clock, acquired } = setUp();
    const handle = await acquired({ maxHold: 2 * 1_000 });
    expect(handle.remaining()).toBeLessThanOrEqual(1_000);

    clock.block(1_000);

    expect(handle.isHeld).toBe(false);
    expect(() => handle.assertHeld()).toThrow('its maximum hold has passed');
  });

  it('is lost when the clocks jump, because the elapsed time is unknown', async () => {
    const { clock, acquired } = setUp();
    const handle = await acquired();

    clock.jump({ wallMs: 5_000, uptimeMs: 5_000 });
    clock.pass(10);

    expect(handle.isHeld).toBe(false);
    expect(handle.signal.reason).toMatchObject({ reason: 'overdue' });
  });

  it('reports no loss and sends no request after it is released', async () => {
    const { clock, cluster, acquired } = setUp();
    const handle = await acquired();
    const releasing = handle.release();
    clock.pass(20);
    await releasing;
    const { appliedIndex } = cluster.table;

    clock.pass(2 * maxHold);

    expect(handle.signal.aborted).toBe(false);
    expect(cluster.table.appliedIndex).toBe(appliedIndex);
  });

  it('shares the deadline with re-entries of its owner, and all are lost before any listener runs', async () => {
    const { clock, acquired } = setUp();
    const first = await acquired({ owner: 'ann', maxHold });
    clock.pass(5_000);
    const again = await acquired({ owner: 'ann', reentrant: true });
    const seen: boolean[] = [];
    for (const handle of [first, again]) handle.on('lost', () => seen.push(first.isHeld, again.isHeld));

    clock.pass(maxHold - marginMs - 5_000);

    expect(again.fencingToken).toBe(first.fencingToken);
    expect(seen).toEqual([false, false, false, false]);
  });

  it('aborts the signals of all re-entries at the deadline, although nobody asks whether they are held', async () => {
    const { clock, acquired } = setUp();
    const first = await acquired({ owner: 'ann', maxHold });
    const signals = [first.signal, (await acquired({ owner: 'ann', reentrant: true })).signal];

    clock.pass(maxHold - marginMs - 10);

    expect(signals.map(({ aborted }) => aborted)).toEqual([true, true]);
  });

  it('is not entered after a jump of the clocks, by a request from before its release', async () => {
    const { clock, lock, acquired } = setUp();
    const first = await acquired({ owner: 'ann', maxHold });
    const entering = lock.acquire({ owner: 'ann', reentrant: true });
    const releasing = first.release();

    clock.jump({ wallMs: 5_000, uptimeMs: 5_000 });
    clock.pass(ttlMs);
    await releasing;

    await expect(entering).rejects.toMatchObject({ code: 'LOCK_LOST', reason: 'overdue' });
  });

  it('does not run the function of use if it is lost before that can start', async () => {
    const { clock, lock } = setUp();
    const calls: boolean[] = [];
    const using = lock.use({ maxHold }, (handle) => void calls.push(handle.isHeld));

    clock.pass(maxHold);

    await expect(using).rejects.toMatchObject({ code: 'LOCK_LOST', reason: 'overdue' });
    expect(calls).toEqual([]);
  });

  it('refuses a maximum hold time that leaves no room for the margin', () => {
    const { lock } = setUp();

    expect(() => lock.acquire({ maxHold: 999 })).toThrow(RangeError);
    expect(() => lock.acquire({ maxHold: 2 * (ttlMs / 10) - 1 })).toThrow('maxHold must be 2000 milliseconds or more');
    expect(() => lock.acquire({ maxHold: 'x' as unknown as number })).toThrow(TypeError);
  });
});
