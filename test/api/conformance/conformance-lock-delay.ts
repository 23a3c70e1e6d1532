import { it } from 'vitest';
import { freshName, type Pair } from '../pair.ts';

const by = { actor: 'ann@desk', reason: 'it hangs' };

/** Lock delays. These tests run at the same time, so each has its own `expect`. */
export const delaying = (pair: () => Pair): void => {
  it('keeps a lock unavailable after a forced release', async ({ expect }) => {
    const { subject, other } = pair();
    const name = freshName();
    await subject.acquireLock(name, { lockDelay: 600_000 });

    await other.forceRelease(name, by);

    expect(await other.inspect(name)).toMatchObject({ kind: 'exclusive', holders: [], waiting: 0, lockDelay: 600_000 });
    expect((await subject.list({ prefix: name })).locks).toMatchObject([{ name, holders: [], lockDelay: 600_000 }]);
    expect(await other.tryAcquireLock(name)).toBeNull();
    await other.forceRelease(name, by);
  });

  it('ends by itself, and then the lock is granted to a waiter', async ({ expect }) => {
    const { subject, other } = pair();
    const name = freshName();
    const held = await subject.acquireLock(name, { lockDelay: 1_000 });
    await other.forceRelease(name, by);

    const next = await subject.acquireLock(name);

    expect(next.fencingToken).toBeGreaterThan(held.fencingToken);
    expect((await other.inspect(name)).lockDelay).toBeNull();
    await next.release();
  });

  it('does not follow a release or a steal', async ({ expect }) => {
    const { subject, other } = pair();
    const name = freshName();
    await (await subject.acquireLock(name, { lockDelay: 600_000 })).release();
    const held = await other.tryAcquireLock(name, { lockDelay: 600_000 });
    const stolen = await subject.stealLock(name, by);
    await stolen.release();

    expect(held).not.toBeNull();
    expect(await subject.inspect(name)).toMatchObject({ kind: null, lockDelay: null });
  });

  it('follows a hold that exceeded its maximum hold time, and a forced release ends it', async ({ expect }) => {
    const { subject, other } = pair();
    const [name, second] = [freshName(), freshName()];
    const handle = await subject.acquireLock(name, { maxHold: 2_000, lockDelay: 600_000 });
    const together = other.acquireAll([{ lock: second }, { lock: name }]);
    await expect.poll(async () => (await other.inspect(name)).lockDelay, { interval: 20 }).toBe(600_000);
    const delayed = await other.inspect(name);

    const ended = await subject.forceRelease(name, by);

    expect(handle.signal.reason).toMatchObject({ code: 'LOCK_LOST', reason: 'overdue' });
    expect(delayed).toMatchObject({ holders: [], waiting: 1 });
    expect(ended).toEqual({ count: 0, tokens: [] });
    await (await together).release();
  });

  it('does not affect other holders, and applies to the whole semaphore and to an upgrade', async ({ expect }) => {
    const { subject, other } = pair();
    const [counted, shared] = [freshName(), freshName()];
    const semaphore = subject.createSemaphore(counted, 3);
    const [kept, lost] = [await semaphore.acquire(), await semaphore.acquire({ lockDelay: 600_000 })];
    const upgradeable = await subject.acquireUpgradeableReadLock(shared);
    const reader = await other.acquireReadLock(shared, { lockDelay: 600_000 });
    await other.forceRelease(counted, { ...by, token: lost.fencingToken });
    await subject.forceRelease(shared, { ...by, token: reader.fencingToken });

    const [permit, read] = [await semaphore.tryAcquire(), await other.tryAcquireReadLock(shared)];
    const upgraded = await upgradeable.upgrade({ timeout: 50 }).catch((error: unknown) => error);

    expect([permit, read]).toEqual([null, null]);
    expect(upgraded).toMatchObject({ code: 'TIMEOUT' });
    expect([kept.isHeld, upgradeable.isHeld]).toEqual([true, true]);
    await subject.forceRelease(counted, { ...by, token: lost.fencingToken });
    await subject.forceRelease(shared, { ...by, token: reader.fencingToken });
    await upgradeable.upgrade();
    await (await semaphore.acquire({ permits: 2 })).release();
    await Promise.all([kept.release(), upgradeable.release()]);
  });

  it('refuses an invalid delay at once', ({ expect }) => {
    const { subject } = pair();

    expect(() => subject.createLock(freshName()).acquire({ lockDelay: 3_600_001 })).toThrow(RangeError);
  });
};
