import assert from 'node:assert/strict';
import { once } from 'node:events';
import type { HoldfastProvider, LockHandle } from 'holdfast';
import { Mutex } from 'holdfast/mutex';
import { WebLocks } from 'holdfast/web-locks';
import { atOnce, newName, type Row, type Rows, timed, withNewNames, withOneName } from './row.ts';

const value = JSON.stringify({ state: 'settled', lines: Array.from({ length: 40 }, (_, at) => at * 37) });

const mustHold = (handle: { readonly isHeld: boolean }): void => assert.ok(handle.isHeld);

/** The calls that a client and an embedded node have. */
export const libraryRows = (provider: HoldfastProvider): Rows => ({
  ...lockRows(provider),
  ...stateRows(provider),
  ...queryRows(provider),
  ...sharingRows(provider),
});

/** A row whose calls each get a lock that is held. All names begin with `prefix`. */
const withHolds =
  (provider: HoldfastProvider, work: (holds: readonly LockHandle[], prefix: string) => Promise<unknown>): Row =>
  async (size) => {
    const prefix = `${newName()}/`;
    const holds = await atOnce(size, (at) => provider.acquireLock(prefix + at));
    const ms = await timed(() => work(holds, prefix));
    await Promise.all(holds.map((hold) => hold.release()));
    return ms;
  };

const withEachHold = (provider: HoldfastProvider, call: (hold: LockHandle) => Promise<unknown>): Row =>
  withHolds(provider, (holds) => Promise.all(holds.map(call)));

function lockRows(provider: HoldfastProvider): Rows {
  const webLocks = new WebLocks(provider, { prefix: 'web/' });
  return {
    'a plain pair': withNewNames((name) => provider.createLock(name).use(mustHold)),
    'a pair with limits and metadata': withNewNames((name) => {
      const options = { timeout: 45_000, maxHold: 90_000, signal: new AbortController().signal, metadata: value };
      return provider.createLock(name).use(options, mustHold);
    }),
    'waiters of one lock': withOneName((name) => provider.createLock(name).use(mustHold)),
    'waiters with localHandOff': withOneName((name) => provider.createLock(name).use({ localHandOff: true }, mustHold)),
    'tryAcquire and release': withNewNames(async (name) => {
      const handle = await provider.tryAcquireLock(name);
      assert.ok(handle);
      await handle.release();
    }),
    'tryAcquire of a held lock': withEachHold(provider, async ({ name }) =>
      assert.equal(await provider.tryAcquireLock(name), null),
    ),
    'a sticky lock': withNewNames(async (name) => (await provider.acquireLock(name, { sticky: true })).release()),
    'readers of one lock': withOneName((name) => provider.createReaderWriterLock(name).useRead(mustHold)),
    'a write lock': withNewNames((name) => provider.createReaderWriterLock(name).useWrite(mustHold)),
    'an upgrade': withNewNames(async (name) => {
      await using handle = await provider.acquireUpgradeableReadLock(name);
      const before = handle.fencingToken;
      await handle.upgrade();
      assert.ok(handle.fencingToken > before);
    }),
    'one semaphore of 25': withOneName((name) => provider.createSemaphore(name, 25).use(mustHold)),
    'useAll of 5 locks': withNewNames((name) => {
      const locks = Array.from({ length: 5 }, (_, at) => ({ lock: `${name}/${at}` }));
      return provider.useAll(locks, mustHold);
    }),
    'an owner that reenters': withNewNames((name) => {
      const lock = provider.createLock(name);
      const reenter = (): Promise<void> => lock.use({ reentrant: true }, mustHold);
      return provider.withOwner(name, () => lock.use({ reentrant: true }, reenter));
    }),
    'Web Locks': withNewNames((name) => webLocks.request(name, (lock) => assert.ok(lock))),
    'the mutex': withNewNames((name) => new Mutex(provider, name).runExclusive(mustHold)),
  };
}

const stateRows = (provider: HoldfastProvider): Rows => ({
  'a lease and its release': withNewNames(async (name) => {
    const lease = provider.createLease(name, 'checkout-5512');
    assert.ok(await lease.tryAcquire({ ttl: 75_000 }));
    assert.ok(await lease.release());
  }),
  'the extension of a lease': async (size) => {
    const leases = Array.from({ length: size }, () => provider.createLease(newName(), 'checkout-5512'));
    await Promise.all(leases.map((lease) => lease.tryAcquire({ ttl: 75_000 })));
    const ms = await timed(() =>
      Promise.all(leases.map(async (lease) => assert.ok(await lease.extend({ ttl: 80_000 })))),
    );
    await Promise.all(leases.map((lease) => lease.release()));
    return ms;
  },
  'a guarded pair': withEachHold(provider, (guard) => provider.createLock(newName()).use({ guard }, mustHold)),
  'a register is written': withEachHold(provider, (guard) => provider.createRegister(guard.name).set(value, { guard })),
  'a register is read': async (size) => {
    await using guard = await provider.acquireLock(newName());
    const registers = Array.from({ length: size }, () => provider.createRegister(newName()));
    await Promise.all(registers.map((register) => register.set(value, { guard })));
    return await timed(() =>
      Promise.all(registers.map(async (each) => assert.equal((await each.get())?.value, value))),
    );
  },
});

const queryRows = (provider: HoldfastProvider): Rows => ({
  verify: withEachHold(provider, async (hold) => assert.ok(await provider.verify(hold))),
  inspect: withEachHold(provider, async ({ name, fencingToken }) =>
    assert.equal((await provider.inspect(name)).holders[0]?.token, fencingToken),
  ),
  'list, for each lock': withHolds(provider, async (holds, prefix) =>
    assert.equal((await provider.list({ prefix, limit: holds.length })).locks.length, holds.length),
  ),
  sessions: withNewNames(async () => assert.ok((await provider.sessions()).sessions.length > 0)),
  'a pair and its events': async (size) => {
    const prefix = `${newName()}/`;
    const events = provider.events({ prefix });
    // The events begin before a later query is answered.
    await provider.inspect(prefix);
    const read = async (): Promise<void> => {
      let left = size;
      for await (const { kind } of events) if (kind === 'released' && --left === 0) return;
      assert.fail('the events ended early');
    };
    return await timed(() =>
      Promise.all([read(), atOnce(size, (at) => provider.createLock(prefix + at).use(mustHold))]),
    );
  },
});

function sharingRows(provider: HoldfastProvider): Rows {
  const slot = new Date('2026-06-15T04:30:00Z');
  const fly = async (key: string, keepFor?: number): Promise<boolean> => {
    const result = await provider.singleFlight(key, () => value, keepFor === undefined ? {} : { keepFor });
    assert.equal(result.value, value);
    return result.ran;
  };
  const runJob = async (name: string): Promise<boolean> =>
    (await provider.oncePerTick(name, slot, mustHold, { at: 'end' })).ran;
  /** Times the second call for each name, which must find the work of the first. */
  const repeated =
    (call: (name: string) => Promise<boolean>): Row =>
    async (size) => {
      const names = Array.from({ length: size }, newName);
      await Promise.all(names.map(call));
      return await timed(() => Promise.all(names.map(async (name) => assert.equal(await call(name), false))));
    };
  return {
    'a single flight that runs': withNewNames(async (key) => assert.ok(await fly(key))),
    'callers of one single flight': withOneName((key) => fly(key)),
    'a kept single flight': repeated((key) => fly(key, 20_000)),
    'a scheduled job that runs': withNewNames(async (name) => assert.ok(await runJob(name))),
    'a scheduled job that is done': repeated(runJob),
    'an election': withNewNames((name) =>
      provider.createElection(name).run({ value: 'billing-3:9443', again: false, lead: mustHold }),
    ),
    'partitions, until all are owned': (size) => ownAll(provider, size),
  };
}

async function ownAll(provider: HoldfastProvider, size: number): Promise<number> {
  const end = new AbortController();
  const allOwned = Promise.withResolvers<void>();
  const owned = new Set<number>();
  const running = provider.createPartitions(newName(), size).run({
    signal: end.signal,
    own: async ({ index }, stop) => {
      if (owned.add(index).size === size) allOwned.resolve();
      if (!stop.aborted) await once(stop, 'abort');
    },
  });
  const ms = await timed(() => Promise.race([allOwned.promise, running]));
  end.abort();
  await running;
  assert.equal(owned.size, size);
  return ms;
}
