import { expect, it } from 'vitest';
import { codeOf, start } from './start.ts';
import { startSimulated } from './start-simulated.ts';

const maxHold = 5_000;

async function setUp() {
  const cluster = await start({ time: 'virtual', networkDelay: 50 });
  return { cluster, holder: cluster.client('holder'), other: cluster.client('other') };
}

it('an extension moves the limit of each kind of lock, counted from the call, and never back', async () => {
  const { cluster, holder } = await setUp();
  const locks = [{ lock: 'x' }, { lock: 'r', mode: 'read' }, { semaphore: holder.createSemaphore('s', 2) }] as const;
  const all = await cluster.settle(holder.acquireAll(locks, { maxHold }));
  const calledAt = cluster.now;

  const extending = all.extend(20_000);
  expect(all.remaining()).toBeLessThan(maxHold);
  await cluster.settle(extending);
  await cluster.settle(all.extend(2_000));
  await cluster.advance(16_000);

  expect(await cluster.settle(all.verify())).toBe(true);
  const { signal } = all;
  await cluster.until(() => signal.aborted);
  expect(cluster.now - calledAt).toBeCloseTo(18_000, -2);
  await expect(all.extend(20_000)).rejects.toMatchObject({ code: 'LOCK_LOST', reason: 'overdue' });
});

it('a confirmation after the deadline does not revive the hold, and the lock becomes free', async () => {
  const { cluster, holder, other } = await setUp();
  const handle = await cluster.settle(holder.acquireLock('x', { maxHold }));
  await cluster.advance(handle.remaining() - 20);

  expect(await cluster.settle(codeOf(handle.extend(60_000)))).toBe('LOCK_LOST');
  expect(handle.isHeld).toBe(false);
  await cluster.settle(other.acquireLock('x'), 2_000);
});

it.each([true, false])('an extension lasts through an upgrade that is under way (waiting: %s)', async (waits) => {
  const { cluster, holder, other } = await setUp();
  const reader = waits ? await cluster.settle(other.acquireReadLock('r')) : undefined;
  const handle = await cluster.settle(holder.acquireUpgradeableReadLock('r', { maxHold }));
  const upgrading = handle.upgrade();

  await cluster.settle(handle.extend(20_000));
  await cluster.settle(Promise.all([reader?.release(), upgrading]));
  await cluster.advance(15_000);

  expect(await cluster.settle(handle.verify())).toBe(true);
});

it('an extension without a clear meaning is refused with the reason, and the lock stays held', async () => {
  const { cluster, holder } = await setUp();
  const plain = await cluster.settle(holder.acquireLock('x', { owner: 'o' }));
  await expect(plain.extend(maxHold)).rejects.toThrow('it has no maxHold');
  const inner = await cluster.settle(holder.acquireLock('x', { owner: 'o', reentrant: true, maxHold }));
  await expect(cluster.settle(inner.extend(maxHold))).rejects.toThrow('its outermost acquire has no maxHold');
  const turn = await cluster.settle(holder.acquireLock('y', { localHandOff: true, maxHold }));
  await expect(turn.extend(maxHold)).rejects.toThrow('with localHandOff');
  await expect(inner.extend(10)).rejects.toThrow(RangeError);

  expect([plain.isHeld, inner.isHeld, turn.isHeld]).toEqual([true, true, true]);
  await cluster.settle(inner.release());
  expect(await codeOf(inner.extend(maxHold))).toBe('NOT_HELD');
});

it('an extension that a release and a close overtake is no error', async () => {
  const { cluster } = await startSimulated({});
  const holder = cluster.client();
  const one = await cluster.settle(holder.acquireLock('x', { maxHold }));
  const all = await cluster.settle(holder.acquireAll([{ lock: 'y' }, { lock: 'z' }], { maxHold }));

  const calls = [one.extend(maxHold), all.extend(maxHold), one.release(), all.release(), holder.close()];

  expect(await cluster.settle(Promise.all(calls.map(codeOf)))).toEqual(calls.map(() => 'none'));
});
