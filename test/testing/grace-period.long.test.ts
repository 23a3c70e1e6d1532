import { describe, expect, it, onTestFinished, vi } from 'vitest';
import type { LockProvider } from '../../src/index.ts';
import type { TestCluster } from '../../src/testing/public.ts';
import { SimulatedHost } from '../../src/testing/simulated-host.ts';
import { codeOf, start } from './start.ts';

const gracePeriod = 20_000;

/** Work that holds the lock `report` until it is told to end. */
const workOf = async (cluster: TestCluster, locks: LockProvider) => {
  let end = (): void => undefined;
  const ending = new Promise<void>((resolve) => {
    end = resolve;
  });
  let hasBegun = false;
  const own = { owner: 'reporter', reentrant: true };
  const done = locks.createLock('report').use(own, async (handle) => {
    hasBegun = true;
    await ending;
    // What the work needs to end is not refused.
    await (await locks.acquireLock('report', own)).release();
    await locks.createRegister('reports').set('written', { guard: handle });
    return handle.isHeld;
  });
  done.catch(() => undefined);
  await cluster.until(() => hasBegun);
  return { end, done };
};

describe.each([
  ['a node', (cluster: TestCluster) => cluster.node('a')],
  ['a client', (cluster: TestCluster) => cluster.client()],
])('%s that closes with a grace period', (_name, openIn) => {
  it('lets work that holds a lock finish, and starts no new work', async () => {
    const cluster = await start();
    const locks = openIn(cluster);
    const other = cluster.node('b');
    await other.acquireLock('busy');
    const waiting = codeOf(locks.acquireLock('busy'));
    const work = await workOf(cluster, locks);
    const next = other.acquireLock('report');

    const closed = locks.close({ gracePeriod });
    const refused = await Promise.all([cluster.settle(waiting), codeOf(locks.acquireLock('free'))]);
    await cluster.advance(gracePeriod / 2);
    const isBusy = (await other.tryAcquireLock('report')) === null;
    work.end();
    const since = cluster.now;

    expect(await cluster.settle(work.done)).toBe(true);
    expect((await cluster.settle(next)).isHeld).toBe(true);
    await cluster.settle(closed);
    expect({ refused, isBusy }).toEqual({ refused: ['SHUTTING_DOWN', 'SHUTTING_DOWN'], isBusy: true });
    expect(cluster.now - since).toBeLessThan(gracePeriod / 4);
    expect((await other.createRegister('reports').get())?.value).toBe('written');
  });

  it.each([
    ['is over', gracePeriod],
    ['is ended by a second call', 0],
  ])('releases the lock when the grace period %s', async (_when, ms) => {
    const cluster = await start();
    const locks = openIn(cluster);
    await workOf(cluster, locks);

    const closed = locks.close({ gracePeriod });
    if (ms > 0) await cluster.advance(ms);
    else locks.close();
    const next = await cluster.settle(cluster.node('b').acquireLock('report'));
    await cluster.settle(closed);

    expect(next.isHeld).toBe(true);
    expect(await codeOf(locks.acquireLock('x'))).toBe('SHUTTING_DOWN');
  });

  it.each(['before', 'after'])('grants an owner a second lock, for which it asks %s the call', async (when) => {
    const cluster = await start();
    const locks = openIn(cluster);
    const rival = await cluster.node('b').acquireLock('ledger');
    const stock = await locks.createReaderWriterLock('stock').acquireRead({ owner: 'order' });
    const ask = () => locks.withOwner('order', () => locks.createLock('ledger').use(() => 'booked'));
    const early = when === 'before' ? ask() : undefined;
    await cluster.advance(100);

    const closed = locks.close({ gracePeriod });
    const booked = early ?? ask();
    await cluster.advance(5_000);
    await rival.release();

    expect(await cluster.settle(booked)).toBe('booked');
    const since = cluster.now;
    await stock.release();
    await cluster.settle(closed);
    expect(cluster.now - since).toBeLessThan(gracePeriod / 4);
  });

  it('refuses an owner whose locks are released, lost, or held by another process', async () => {
    const cluster = await start();
    const locks = openIn(cluster);
    await workOf(cluster, locks);
    await (await locks.acquireLock('x', { owner: 'released' })).release();
    await locks.acquireLock('y', { owner: 'lost', maxHold: 2_000 });
    await cluster.node('b').acquireLock('z', { owner: 'elsewhere' });
    await cluster.advance(2_000);

    void locks.close({ gracePeriod });

    for (const owner of ['released', 'lost', 'elsewhere']) {
      expect(await codeOf(locks.acquireLock('free', { owner }))).toBe('SHUTTING_DOWN');
    }
  });

  it('resigns an election when its work has ended', async () => {
    const cluster = await start();
    const locks = openIn(cluster);
    let leads = false;
    const running = locks.createElection('scheduler').run({
      lead: async (leadership) => {
        leads = true;
        await new Promise((resolve) => leadership.signal.addEventListener('abort', resolve));
      },
    });
    await cluster.until(() => leads);

    const closed = locks.close({ gracePeriod });

    await cluster.settle(running);
    await cluster.settle(closed);
    expect(await cluster.node('b').tryAcquireLock('scheduler')).not.toBeNull();
  });
});

it('an invalid grace period is refused, and nothing closes', async () => {
  const cluster = await start({ nodes: 1 });
  const node = cluster.node('a');

  expect(() => Reflect.apply(node.close, node, [{ gracePeriod: '10s' }])).toThrow('gracePeriod must be a number');
  expect((await node.acquireLock('x')).isHeld).toBe(true);
});

it('a node sends its clients away when the grace period ends, before it waits for its own releases', async () => {
  const cluster = await start();
  const node = cluster.node('a');
  const steps: string[] = [];
  const retire = vi.spyOn(SimulatedHost.prototype, 'retire').mockImplementation(() => void steps.push('retired'));
  onTestFinished(() => retire.mockRestore());
  const handle = await node.acquireLock('report');
  handle.signal.addEventListener('abort', () => steps.push('handle ended'));

  const closed = node.close({ gracePeriod });
  await cluster.advance(gracePeriod / 2);
  steps.push('half time');
  await cluster.settle(closed);

  expect(steps).toEqual(['half time', 'retired', 'handle ended']);
});
