import { once } from 'node:events';
import { setImmediate } from 'node:timers/promises';
import { describe, expect, it, vi } from 'vitest';
import type { Provider } from '../../../src/api/provider/index.ts';
import { Mutex } from '../../../src/facades/mutex.ts';
import { WebLocks } from '../../../src/facades/web-locks.ts';
import type { HoldfastProvider, LockHandle } from '../../../src/index.ts';
import type { TestCluster } from '../../../src/testing/public.ts';
import { simulatedProcesses } from '../../session/process.ts';
import { codeOf, start } from '../../testing/start.ts';
import { manualProvider } from '../provider/manual-provider.ts';

const by = { actor: 'a test', reason: '' };

const virtual = (): Promise<TestCluster> => start({ nodes: 1, time: 'virtual', networkDelay: 1 });

async function takeAway(cluster: TestCluster, name: string): Promise<void> {
  await cluster.settle(cluster.node('a').forceRelease(name, by));
  await cluster.advance(10);
}

describe('a listener for lost', () => {
  it.each([true, false])('is called once if it is added after the loss (others before it: %s)', async (hasOthers) => {
    const cluster = await virtual();
    const handle = await cluster.settle(cluster.client().acquireLock('x'));
    if (hasOthers) handle.on('lost', () => undefined);
    await takeAway(cluster, 'x');
    const lost = vi.fn();
    handle.on('lost', lost);
    expect(await cluster.settle(once(handle, 'lost'), 100)).toEqual([handle.signal.reason]);
    await cluster.advance(20_000);
    expect(lost.mock.calls).toEqual([[expect.objectContaining({ code: 'LOCK_LOST', reason: 'forced' })]]);
  });

  it('is called once if it adds itself again', async () => {
    const cluster = await virtual();
    const handle = await cluster.settle(cluster.client().acquireLock('x'));
    let calls = 0;
    const lost = (): void => {
      calls += 1;
      if (calls < 5) handle.once('lost', lost);
    };
    handle.once('lost', lost);
    await takeAway(cluster, 'x');
    expect(calls).toBe(1);
  });

  it('is called once if the listener of another handle adds it while their session ends', async () => {
    const cluster = await virtual();
    const client = cluster.client();
    const [first, second] = await cluster.settle(Promise.all([client.acquireLock('x'), client.acquireLock('y')]));
    const lost = vi.fn();
    first.on('lost', () => second.on('lost', lost));
    await cluster.settle(client.close());
    expect(lost).toHaveBeenCalledOnce();
  });
});

/** Each of these does its work under the lock `x`. */
type Scope = (provider: HoldfastProvider, work: () => Promise<void>) => Promise<unknown>;

describe('a function that holds a lock while it runs', () => {
  const releasingItself: Readonly<Record<string, Scope>> = {
    use: (provider, work) => provider.createLock('x').use((handle) => work().then(() => codeOf(handle.release()))),
    useAll: (provider, work) =>
      provider.useAll([{ lock: 'y' }, { lock: 'x' }], async (handle) => {
        await work();
        await handle.part('x')?.[Symbol.asyncDispose]();
      }),
  };

  it.each(Object.entries(releasingItself))('fails %s with a loss that its own release has met', async (_, scope) => {
    for (const isKnown of [true, false]) {
      const cluster = await virtual();
      let resume: (() => void) | undefined;
      const code = codeOf(scope(cluster.client('worker'), () => new Promise((resolve) => (resume = resolve))));
      await cluster.until(() => resume !== undefined);
      if (!isKnown) cluster.pause('worker');
      await takeAway(cluster, 'x');
      resume?.();
      await cluster.advance(1);
      cluster.resume('worker');
      expect(await cluster.settle(code)).toBe('LOCK_LOST');
    }
  });
});

it('a web lock whose grant and loss arrive together rejects, and its callback does not run', async () => {
  const cluster = await virtual();
  const first = await cluster.settle(cluster.node('a').acquireWriteLock('x'));
  const callback = vi.fn();
  const request = new WebLocks(cluster.client('worker')).request('x', callback).catch((error: unknown) => error);
  await cluster.advance(100);
  cluster.pause('worker');
  await cluster.settle(first.release());
  await takeAway(cluster, 'x');
  cluster.resume('worker');
  expect(await cluster.settle(request)).toMatchObject({ name: 'AbortError', cause: { code: 'LOCK_LOST' } });
  expect(callback).not.toHaveBeenCalled();
});

function providerOnManualClock() {
  const { clock, process, holders } = simulatedProcesses();
  const { gateway } = process();
  const provider = manualProvider({ gateway, clock });
  return { clock, holders, provider };
}

it.each<[string, (provider: Provider, work: () => void) => Promise<unknown>]>([
  ['use', (provider, work) => provider.createLock('x').use(work)],
  ['useAll', (provider, work) => provider.useAll([{ lock: 'x' }, { lock: 'y' }], work)],
  ['a web lock', (provider, work) => new WebLocks(provider).request('x', work)],
  ['a leader', (provider, lead) => provider.createElection('x').run({ lead, again: false })],
])('the work of %s does not begin if the event loop was blocked from the grant past the deadline', async (_, scope) => {
  const { clock, holders, provider } = providerOnManualClock();
  const work = vi.fn();
  const end = scope(provider, work).catch((error: Error) => error.cause ?? error);
  await setImmediate();
  clock.pass(100);
  expect(holders('x')).toHaveLength(1);

  clock.block(60_000);
  await setImmediate();
  clock.pass(100);

  expect(await end).toMatchObject({ code: 'LOCK_LOST' });
  expect(work).not.toHaveBeenCalled();
});

it('an upgrade fails with the loss if the maximum hold time ends while the machine is suspended', async () => {
  const cluster = await virtual();
  await cluster.settle(cluster.node('a').acquireReadLock('x'));
  const handle = await cluster.settle(cluster.client('worker').acquireUpgradeableReadLock('x', { maxHold: 3_000 }));
  const upgrade = codeOf(handle.upgrade());
  await cluster.advance(100);
  cluster.suspend('worker');
  await cluster.advance(4_000);

  cluster.resume('worker');

  expect(await cluster.settle(upgrade)).toBe('LOCK_LOST');
});

it('query of web locks includes the earlier requests of the caller', async () => {
  const cluster = await virtual();
  const locks = new WebLocks(cluster.client());
  for (const mode of ['exclusive', 'shared', 'exclusive'] as const) {
    void codeOf(locks.request('x', { mode }, () => new Promise(() => undefined)));
  }
  const { held, pending } = await cluster.settle(locks.query());
  expect([held, pending].map((list) => list.map(({ mode }) => mode))).toEqual([['exclusive'], ['shared', 'exclusive']]);
});

it.each([
  ['rejects if its term was lost', (cluster: TestCluster) => takeAway(cluster, 'x'), 'LOCK_LOST'],
  ['resolves if its provider was closed', (cluster: TestCluster) => cluster.settle(cluster.node('a').close()), 'none'],
])('a run of one term whose signal has aborted %s', async (_, interrupt, expected) => {
  const cluster = await virtual();
  const enough = new AbortController();
  let finish: ((result?: unknown) => void) | undefined;
  const lead = (): Promise<unknown> =>
    new Promise((resolve) => {
      finish = resolve;
    });
  const code = codeOf(cluster.node('a').createElection('x').run({ lead, again: false, signal: enough.signal }));
  await cluster.until(() => finish !== undefined);
  enough.abort();
  await interrupt(cluster);
  finish?.();
  expect(await cluster.settle(code)).toBe(expected);
});

describe('the releaser of a mutex', () => {
  it('releases a lock that is in doubt because the clocks have jumped, and warns of no loss', async () => {
    const { clock, holders, provider } = providerOnManualClock();
    const mutex = new Mutex(provider, 'x');
    const acquired = mutex.acquire();
    clock.pass(100);
    const release = await acquired;
    clock.jump({ wallMs: 5_000 });
    expect([release.handle.isHeld, release.handle.signal.aborted]).toEqual([false, false]);
    const warn = vi.spyOn(process, 'emitWarning').mockImplementation(() => undefined);
    const released = release();
    clock.pass(100);
    await released;
    const warnings = warn.mock.calls.map(([text]) => text);
    warn.mockRestore();
    expect({ holders: holders('x'), warnings }).toEqual({ holders: [], warnings: [] });
  });

  it.each(['acquire', 'runExclusive'])(
    'rejects with its loss, and leaves the hold of the next %s alone',
    async (next) => {
      const cluster = await virtual();
      const mutex = new Mutex(cluster.client(), 'x');
      const release = await cluster.settle(mutex.acquire());
      const granted = Promise.withResolvers<LockHandle>();
      if (next === 'acquire') void mutex.acquire().then(({ handle }) => granted.resolve(handle));
      else void mutex.runExclusive((handle) => new Promise(() => granted.resolve(handle)));
      await takeAway(cluster, 'x');
      const handle = await cluster.settle(granted.promise);

      expect([await codeOf(release()), await codeOf(release())]).toEqual(['LOCK_LOST', 'none']);
      await cluster.advance(100);
      expect(handle.isHeld).toBe(true);
    },
  );
});
