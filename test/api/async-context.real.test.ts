import { AsyncLocalStorage, createHook } from 'node:async_hooks';
import { getEventListeners } from 'node:events';
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { describe, expect, it, onTestFinished } from 'vitest';
import { Mutex } from '../../src/facades/mutex.ts';
import { WebLocks } from '../../src/facades/web-locks.ts';
import { checkJoiningOptions } from '../../src/host/auto-join/joining-settings.ts';
import { BoundAbortController, bindContext, systemClock } from '../../src/platform/index.ts';
import type { TestCluster } from '../../src/testing/public.ts';
import { start } from '../testing/start.ts';

const storage = new AsyncLocalStorage<string>();
const by = { actor: 'a test', reason: '' };

/** Runs a step in the context in which the callback is given. Everything else runs in another one. */
type Give = <T>(step: () => T) => T;

type Case = (cluster: TestCluster, give: Give, callback: () => void) => Promise<unknown>;

const cases: Readonly<Record<string, Case>> = {
  'a listener of a handle': async (cluster, give, callback) => {
    const handle = await cluster.node('a').acquireLock('x');
    handle.on('lost', () => undefined);
    give(() => handle.on('lost', callback));
    await cluster.node('b').forceRelease('x', by);
  },
  'a listener of the signal of a handle': async (cluster, give, callback) => {
    const { signal } = await cluster.node('a').acquireLock('x');
    give(() => signal.addEventListener('abort', callback));
    await cluster.node('a').close();
  },
  'onabort of the signal of several locks': async (cluster, give, callback) => {
    const { signal } = await cluster.node('a').acquireAll([{ lock: 'x' }, { lock: 'y' }]);
    give(() => Object.assign(signal, { onabort: callback }));
    await cluster.node('b').forceRelease('y', by);
  },
  'a listener of a client': async (cluster, give, callback) => {
    const client = cluster.client();
    const { nodeId } = await client.status();
    give(() => client.once('disconnected', callback));
    cluster.kill(nodeId);
  },
  onQueued: async (cluster, give, onQueued) => {
    await cluster.node('a').acquireLock('x');
    give(() => cluster.node('b').acquireLock('x', { onQueued })).catch(() => undefined);
  },
  lead: (cluster, give, lead) => give(() => cluster.node('a').createElection('x').run({ lead, again: false })),
  'lead in a later term': async (cluster, give, callback) => {
    const enough = new AbortController();
    let terms = 0;
    const lead = (): void => {
      terms += 1;
      if (terms < 2) return;
      callback();
      enough.abort();
    };
    await give(() => cluster.node('a').createElection('x').run({ lead, signal: enough.signal }));
  },
  'a listener of the signal of a term': async (cluster, give, callback) => {
    const enough = new AbortController();
    const lead = (_: unknown, stop: AbortSignal): void => {
      give(() => stop.addEventListener('abort', callback));
      enough.abort();
    };
    await cluster.node('a').createElection('x').run({ lead, signal: enough.signal });
  },
  onError: async (cluster, give, callback) => {
    const enough = new AbortController();
    const onError = (): void => {
      callback();
      enough.abort();
    };
    const options = { lead: () => Promise.reject(new Error('a bug')), onError, signal: enough.signal };
    await give(() => cluster.node('a').createElection('x').run(options));
  },
  'the function of use': (cluster, give, callback) => give(() => cluster.node('a').createLock('x').use(callback)),
  'the callback of a mutex': (cluster, give, callback) =>
    give(() => new Mutex(cluster.node('a'), 'x').runExclusive(callback)),
  'the callback of a web lock': (cluster, give, callback) =>
    give(() => new WebLocks(cluster.node('a')).request('x', callback)),
};

describe('the async context in which a callback was given', () => {
  it.each(Object.entries(cases))('is that of %s', async (_, run) => {
    const cluster = await start({ nodes: 3, time: 'virtual' });
    const seen: unknown[] = [];
    const give: Give = (step) => storage.run('given', step);
    await storage.run('other', async () => {
      await cluster.settle(run(cluster, give, () => void seen.push(storage.getStore())));
      await cluster.until(() => seen.length > 0);
    });
    expect(seen).toEqual(['given']);
  });

  it('is that of discover', () => {
    const { discover } = storage.run('given', () =>
      checkJoiningOptions({
        join: 'auto',
        dataDir: 'unused',
        nodeId: 'd',
        listen: '127.0.0.1:0',
        founders: { a: '127.0.0.1:1', b: '127.0.0.1:2', c: '127.0.0.1:3' },
        discover: () => [String(storage.getStore())],
      }),
    );
    expect(typeof discover === 'function' && discover()).toEqual(['given']);
  });

  it('keeps lead from entering the reentrant lock of the owner that advances the cluster', async () => {
    const cluster = await start({ nodes: 1, time: 'virtual' });
    const node = cluster.node('a');
    await cluster.settle(node.acquireLock('ledger', { owner: 'order', reentrant: true }));
    const entries: unknown[] = [];
    const lead = async (): Promise<unknown> => entries.push(await node.tryAcquireLock('ledger', { reentrant: true }));
    const run = node.withOwner('scheduler', () => node.createElection('x').run({ lead, again: false }));
    await node.withOwner('order', () => cluster.settle(run));
    expect(entries).toEqual([null]);
  });
});

it('runs the timers and turns of the system clock outside the context of their caller', async () => {
  const seenBy = (schedule: (run: () => void) => unknown): Promise<unknown> =>
    new Promise((resolve) => storage.run('caller', () => schedule(() => resolve(storage.getStore()))));
  expect(await seenBy((run) => systemClock.soon(run))).toBeUndefined();
  expect(await seenBy((run) => systemClock.after(0, run))).toBeUndefined();
});

describe('a signal that is handed to users', () => {
  it('adds a listener once, removes it, and calls it as any signal does', () => {
    const controller = new BoundAbortController();
    const { signal } = controller;
    const seen: unknown[] = [];
    const removed = (): unknown => seen.push('removed');
    function kept(this: unknown, { type }: Event): void {
      seen.push(this === signal, type);
    }
    for (const listener of [removed, kept, kept]) signal.addEventListener('abort', listener);
    signal.addEventListener('abort', { handleEvent: () => seen.push('object') });
    signal.removeEventListener('abort', removed);
    expect(getEventListeners(signal, 'abort')).toHaveLength(2);
    controller.abort('why');
    expect(seen).toEqual([true, 'abort', 'object']);
    expect(Object.getPrototypeOf(signal)).toBe(AbortSignal.prototype);
  });

  it('does not pass the context of the abort on to derived signals', () => {
    const controller = new BoundAbortController();
    const seen: unknown[] = [];
    const derived = AbortSignal.any([controller.signal]);
    derived.addEventListener('abort', () => seen.push(storage.getStore()));
    storage.run('other', () => controller.abort('why'));
    expect(seen).toEqual([undefined]);
  });
});

it('keeps the owners of two providers apart', async () => {
  const cluster = await start({ nodes: 1, time: 'virtual' });
  const [one, two, three] = [cluster.client(), cluster.client(), cluster.client()];
  const acquire = () => Promise.all([one, two, three].map((client) => client.acquireReadLock('x')));
  await cluster.settle(one.withOwner('ann', () => two.withOwner('bob', acquire)));
  const { holders } = await cluster.settle(one.inspect('x'));
  const owners = Object.fromEntries(holders.map(({ label, owner }) => [label, owner]));
  expect(owners).toEqual({ 'client-1': 'ann', 'client-2': 'bob', 'client-3': null });
});

it('tells async hooks when the context of a callback is gone, so that tracers can forget it', async () => {
  setFlagsFromString('--expose-gc');
  const collect: () => void = runInNewContext('gc');
  const known = new Set<number>();
  const hook = createHook({
    init: (id, type) => void (type === 'Holdfast' && known.add(id)),
    destroy: (id) => void known.delete(id),
  }).enable();
  onTestFinished(() => void hook.disable());

  bindContext(() => undefined);

  expect(known.size).toBe(1);
  const knownAfterCollection = (): number => {
    collect();
    return known.size;
  };
  await expect.poll(knownAfterCollection).toBe(0);
});
