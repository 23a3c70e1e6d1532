import { describe, expect, it } from 'vitest';
import type { HoldfastProvider } from '../../../src/index.ts';
import { silentLogger } from '../../../src/platform/index.ts';
import type { TestCluster } from '../../../src/testing/public.ts';
import { closeTimeoutMs } from '../../../src/testing/test-hosts.ts';
import { codeOf, start } from '../start.ts';
import { type Held, kinds, kindsWithOptions } from './kinds.ts';

/** Starts work that ends only when the test says so. */
async function beginWork(cluster: TestCluster, run: (work: (held: Held) => Promise<void>) => Promise<unknown>) {
  const [begun, ending] = [Promise.withResolvers<Held>(), Promise.withResolvers<void>()];
  const outcome = codeOf(
    run((held) => {
      begun.resolve(held);
      return ending.promise;
    }),
  );
  return { signal: (await cluster.settle(begun.promise)).signal, end: ending.resolve, outcome };
}

const useX =
  (provider: HoldfastProvider, options = {}) =>
  (work: (held: Held) => Promise<void>) =>
    provider.createLock('x').use(options, work);

describe('close()', () => {
  it.each(Object.entries(kinds))('aborts %s at once, and passes its lock on when it has settled', async (_, run) => {
    const cluster = await start({ nodes: 1 });
    const holder = cluster.client();
    const work = await beginWork(cluster, (each) => run(holder, each));
    let rivalBeganAt: number | undefined;
    void codeOf(run(cluster.client(), () => (rivalBeganAt ??= cluster.now)));

    const closed = holder.close();
    expect(work.signal.reason).toMatchObject({ code: 'LOCK_LOST', reason: 'closed' });
    await cluster.advance(closeTimeoutMs - 1);
    const endedAt = cluster.now;
    work.end();
    await closed;
    await cluster.until(() => rivalBeganAt !== undefined);

    expect(rivalBeganAt).toBe(endedAt);
  });

  it.each(Object.entries(kindsWithOptions))('starts the lockDelay of %s when that has settled', async (_, run) => {
    const cluster = await start({ nodes: 1 });
    const holder = cluster.client();
    const work = await beginWork(cluster, (each) => run(holder, each, { lockDelay: 5_000 }));
    // It keeps the session open.
    await beginWork(cluster, (each) => holder.createLock('other').use(each));
    void holder.close();
    await cluster.advance(100);
    const endedAt = cluster.now;

    work.end();
    const rivalBeganAt = await cluster.settle(run(cluster.client(), () => cluster.now, undefined));

    expect(rivalBeganAt).toBeGreaterThanOrEqual(endedAt + 5_000);
    expect(rivalBeganAt).toBeLessThan(endedAt + 5_500);
  });

  it.each([
    ['alone', false, {}],
    ['beside work', true, {}],
    ['after a grace period', false, { gracePeriod: 100 }],
  ])('starts the lockDelay of a plain handle %s, but not that of a released one', async (_, hasWork, options) => {
    const cluster = await start({ nodes: 1 });
    const [holder, other] = [cluster.client(), cluster.node('a')];
    const delayed = { lockDelay: 60_000, owner: 'task', reentrant: true };
    await Promise.all(['plain', 'plain'].map((name) => holder.acquireLock(name, delayed)));
    const released = await holder.acquireLock('released', delayed);
    if (hasWork) await beginWork(cluster, useX(holder));

    void released.release();
    await cluster.settle(holder.close(options));

    expect((await other.list()).locks).toMatchObject([{ name: 'plain', holders: [] }]);
    expect(await other.tryAcquireLock('plain')).toBeNull();
  });

  it.each([1, 4, 8, 12])('starts no lockDelay for an acquire that it ends after %i ms', async (ms) => {
    const cluster = await start({ nodes: 1, networkDelay: 10 });
    const [holder, other] = [cluster.client(), cluster.node('a')];
    await cluster.settle(Promise.all([holder.acquireLock('x', { lockDelay: 60_000 }), holder.acquireLock('plain')]));
    const acquired = codeOf(holder.acquireLock('y', { lockDelay: 60_000 }));
    await cluster.advance(ms);

    await cluster.settle(holder.close());

    expect(await acquired).toBe('SHUTTING_DOWN');
    expect((await other.list()).locks).toMatchObject([{ name: 'x', lockDelay: 60_000 }]);
    expect((await other.recentLosses({ limit: 10 })).losses).toMatchObject([{ name: 'x' }]);
  });

  it('starts no lockDelay for a local turn that no caller has got', async () => {
    const cluster = await start({ nodes: 1 });
    const holder = cluster.client();
    const options = { localHandOff: true, lockDelay: 60_000 };
    const first = await holder.acquireLock('x', options);
    const second = codeOf(holder.acquireLock('x', options));

    await first.release();
    await cluster.settle(holder.close());

    expect(await second).toBe('SHUTTING_DOWN');
    expect((await cluster.node('a').list()).locks).toEqual([]);
  });

  it('lets a write under a hold with a lockDelay finish', async () => {
    const cluster = await start({ nodes: 1, networkDelay: 10 });
    const holder = cluster.client();
    const guard = await cluster.settle(holder.acquireLock('x', { lockDelay: 60_000 }));
    const writes = ['one', 'two'].map((name) => codeOf(holder.createRegister(name).set('v', { guard })));

    await cluster.settle(holder.close());

    expect(await Promise.all(writes)).toEqual(['none', 'none']);
    expect(await cluster.node('a').inspect('x')).toMatchObject({ lockDelay: 60_000 });
  });

  it.each(['acquire', 'use'])(
    'keeps a sticky hold with a lockDelay that its owner has entered with %s',
    async (way) => {
      const cluster = await start({ nodes: 1 });
      const holder = cluster.client();
      await holder.acquireLock('x', { sticky: true, owner: 'task', lockDelay: 60_000 });
      const reentry = { reentrant: true, owner: 'task' };
      const work = way === 'use' ? await beginWork(cluster, useX(holder, reentry)) : undefined;
      if (work === undefined) await holder.acquireLock('x', reentry);

      const closed = holder.close();
      work?.end();
      await cluster.settle(closed);

      expect((await cluster.node('a').inspect('x')).holders).toMatchObject([{ sticky: true }]);
    },
  );

  it('starts the lockDelay of a hold beside which its owner has asked for a sticky one', async () => {
    const cluster = await start({ nodes: 1, networkDelay: 5 });
    const holder = cluster.client();
    const first = holder.acquireLock('x', { reentrant: true, owner: 'task', lockDelay: 60_000 });
    await cluster.settle(Promise.all([first, codeOf(holder.acquireLock('x', { sticky: true, owner: 'task' }))]));

    await cluster.settle(holder.close());

    expect(await cluster.node('a').inspect('x')).toMatchObject({ holders: [], lockDelay: 60_000 });
  });

  it('starts the lockDelay of a reentry whose sticky handle was released', async () => {
    const cluster = await start({ nodes: 1 });
    const holder = cluster.client();
    const sticky = await holder.acquireLock('x', { sticky: true, owner: 'task', lockDelay: 60_000 });
    await holder.acquireLock('x', { reentrant: true, owner: 'task' });
    await sticky.release();

    await cluster.settle(holder.close());

    expect(await cluster.node('a').inspect('x')).toMatchObject({ holders: [], lockDelay: 60_000 });
  });

  it('waits for the report of an earlier loss, so that no other lock is delayed', async () => {
    const cluster = await start({ nodes: 1, networkDelay: 10 });
    const holder = cluster.client();
    const { signal } = await cluster.settle(holder.acquireLock('x', { lockDelay: 60_000, maxHold: 2_000 }));
    const closed = Promise.withResolvers<void>();
    signal.addEventListener('abort', () => {
      void codeOf(holder.acquireLock('y', { lockDelay: 60_000 }));
      closed.resolve(Promise.resolve().then(() => holder.close()));
    });

    await cluster.settle(closed.promise);

    expect((await cluster.node('a').list()).locks).toMatchObject([{ name: 'x', lockDelay: 60_000 }]);
  });

  it('ends a session in order if only a sticky hold of it has a lockDelay', async () => {
    const cluster = await start({ nodes: 1 });
    const holder = cluster.client();
    await holder.acquireLock('sticky', { sticky: true, lockDelay: 5_000 });
    await holder.acquireLock('plain');

    await cluster.settle(holder.close());

    const { losses } = await cluster.node('a').recentLosses({ limit: 10 });
    expect(losses).toMatchObject([{ name: 'plain', cause: 'closed' }]);
  });

  it.each([
    [{}, 'close with a grace period'],
    [{ gracePeriod: 2_000 }, 'a longer grace period'],
  ])('with %j inside a block of await using says to close after the block', async (options, advice) => {
    const cluster = await start({ nodes: 1 });
    const holder = cluster.client();
    const migrate = async (): Promise<void> => {
      await using _handle = await holder.acquireLock('x');
      await holder.close(options);
    };

    await expect(cluster.settle(migrate())).rejects.toThrow(new RegExp(`after the block of "await using".*${advice}$`));
  });

  it('loses a lock whose work outlasts closeTimeout, with its lockDelay and a line in the log', async () => {
    const lines: string[] = [];
    const cluster = await start({ nodes: 1, logger: { ...silentLogger, warn: (_, text) => lines.push(text) } });
    const holder = cluster.client();
    await beginWork(cluster, useX(holder, { lockDelay: 3_000 }));
    const since = cluster.now;

    await cluster.settle(holder.close());
    expect(cluster.now - since).toBe(closeTimeoutMs);
    await cluster.settle(cluster.node('a').acquireLock('x'));

    expect(cluster.now - since).toBeGreaterThanOrEqual(closeTimeoutMs + 3_000);
    expect(lines).toContainEqual(expect.stringContaining('lost lock "x": its work had not ended within closeTimeout'));
  });

  it('releases each lock on its own, and plain handles at once', async () => {
    const cluster = await start({ nodes: 1 });
    const [holder, other] = [cluster.client(), cluster.node('a')];
    const plain = await holder.acquireLock('plain');
    await holder.acquireLock('sticky', { sticky: true });
    const quick = await beginWork(cluster, (work) => holder.createLock('quick').use(work));
    await beginWork(cluster, useX(holder));
    const held = async () => {
      await cluster.advance(1);
      return (await other.list()).locks.map(({ name }) => name);
    };

    void holder.close();

    expect(plain.signal.reason).toMatchObject({ reason: 'closed' });
    expect(await held()).toEqual(['quick', 'sticky', 'x']);
    quick.end();
    expect(await held()).toEqual(['sticky', 'x']);
  });

  it('refuses new and waiting acquires while the work ends, but lets that read and write', async () => {
    const cluster = await start({ nodes: 1 });
    const holder = cluster.client();
    await cluster.node('a').acquireLock('busy');
    const own = { owner: 'task', reentrant: true };
    await beginWork(cluster, useX(holder, own));
    const guard = await holder.acquireLock('x', own);
    const waiting = codeOf(holder.acquireLock('busy', own));
    await cluster.advance(1);

    void holder.close();
    const calls = [
      holder.acquireLock('x', own),
      holder.tryAcquireLock('free'),
      holder.createLease('lease', 'id').tryAcquire({ ttl: 5_000 }),
    ];

    expect(await Promise.all([waiting, ...calls.map(codeOf)])).toEqual(Array(4).fill('SHUTTING_DOWN'));
    await holder.createRegister('progress').set('rolled back', { guard });
    expect(await holder.inspect('busy')).toMatchObject({ waiting: 0 });
  });

  it('leaves no sticky hold to a waiting request, although it frees what that waits for', async () => {
    const cluster = await start({ nodes: 1, networkDelay: 5 });
    const [holder, other] = [cluster.client(), cluster.node('a')];
    const work = await beginWork(cluster, useX(holder));
    await cluster.settle(Promise.all([holder.acquireLock('own'), other.acquireReadLock('shared')]));
    const waits = [
      holder.acquireLock('own', { sticky: true }),
      holder.acquireWriteLock('shared'),
      holder.acquireReadLock('shared', { sticky: true }),
    ].map(codeOf);
    await cluster.advance(100);

    const closed = holder.close();
    work.end();
    await cluster.settle(closed);

    expect(await Promise.all(waits)).toEqual(Array(3).fill('SHUTTING_DOWN'));
    expect((await other.list()).locks).toMatchObject([{ name: 'shared', holders: [{ label: 'a' }] }]);
  });

  it('keeps a node serving its clients while the work ends', async () => {
    const cluster = await start({ nodes: 1 });
    const client = cluster.client();
    await client.inspect('x');
    await beginWork(cluster, useX(cluster.node('a')));

    void cluster.node('a').close();
    await cluster.advance(closeTimeoutMs - 1);

    expect(await client.tryAcquireLock('other')).not.toBeNull();
  });

  it('waits for the work after a grace period too', async () => {
    const cluster = await start({ nodes: 1 });
    const holder = cluster.client();
    const work = await beginWork(cluster, useX(holder));

    void holder.close({ gracePeriod: 20_000 });
    await cluster.advance(20_000 + closeTimeoutMs - 1);

    expect(work.signal.aborted).toBe(true);
    expect(await cluster.node('a').tryAcquireLock('x')).toBeNull();
  });

  it('stops waiting for work whose lock is released by force', async () => {
    const cluster = await start({ nodes: 1 });
    const holder = cluster.client();
    await beginWork(cluster, useX(holder));
    const since = cluster.now;

    const closed = holder.close();
    await cluster.node('a').forceRelease('x', { actor: 'ann', reason: 'it hangs' });
    await cluster.settle(closed);

    expect(cluster.now).toBe(since);
  });

  it.each(['use', 'oncePerTick', 'singleFlight'])(
    'fails %s if its function returns after the signal, and keeps no result',
    async (kind) => {
      const cluster = await start({ nodes: 1 });
      const [holder, run] = [cluster.client(), kinds[kind] ?? expect.unreachable()];
      const work = await beginWork(cluster, (each) => run(holder, each));
      // It keeps the session open.
      await beginWork(cluster, (each) => holder.createLock('other').use(each));
      let runs = 0;

      void holder.close();
      work.end();

      expect(await work.outcome).toBe('LOCK_LOST');
      await cluster.settle(run(cluster.client(), () => (runs += 1)));
      expect(runs).toBe(1);
    },
  );
});
