import { getEventListeners } from 'node:events';
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { checkSignal } from '../../src/api/arguments.ts';
import { Mutex } from '../../src/facades/mutex.ts';
import { WebLocks } from '../../src/facades/web-locks.ts';
import { CancelledError } from '../../src/index.ts';
import { whenAborted } from '../../src/platform/abort-signals.ts';
import { createTestCluster, type TestCluster } from '../../src/testing/public.ts';

let cluster: TestCluster;
beforeAll(async () => {
  cluster = await createTestCluster();
});
afterAll(() => cluster.close());

const listenersOf = (signal: AbortSignal): number => getEventListeners(signal, 'abort').length;

const errorOf = (promise: Promise<unknown>): Promise<unknown> =>
  promise.then(
    () => undefined,
    (error: unknown) => error,
  );

describe('a signal that many calls share', () => {
  it('has one listener however many wait, and none afterwards', async () => {
    const { signal } = new AbortController();
    const node = cluster.node('a');
    const held = await node.acquireLock('shared');
    const mutex = new Mutex(cluster.node('b'), 'shared');
    const locks = new WebLocks(cluster.node('b'), { prefix: 'web/' });

    const waiting = Array.from({ length: 30 }, () => node.acquireLock('shared', { signal }));
    const others = Array.from({ length: 30 }, () => mutex.runExclusive(() => undefined, { signal }));
    const requests = Array.from({ length: 30 }, () => locks.request('x', { signal }, () => undefined));
    const events = Array.from({ length: 30 }, () => node.events({ signal }));
    const leaders = Array.from({ length: 30 }, () => node.createElection('e').observe({ signal }));
    const during = listenersOf(signal);
    await held.release();
    for (const each of waiting) await (await each).release();
    await Promise.all([...others, ...requests, ...events.map((each) => each.return())]);
    await Promise.all(leaders.map((each) => each.return()));

    expect(during).toBe(1);
    expect(listenersOf(signal)).toBe(0);
  });

  it('ends all of them, each with its reason', async () => {
    const controller = new AbortController();
    const { signal } = controller;
    const held = await cluster.node('a').acquireLock('ended');
    const mutex = new Mutex(cluster.node('b'), 'ended');
    const waiting = [
      ...Array.from({ length: 12 }, () => errorOf(cluster.node('a').acquireLock('ended', { signal }))),
      ...Array.from({ length: 12 }, () => errorOf(mutex.acquire({ signal }))),
    ];
    await expect.poll(async () => (await cluster.node('a').inspect('ended')).waiting).toBe(24);

    controller.abort('enough');
    const errors = await cluster.settle(Promise.all(waiting));

    expect(errors).toEqual(waiting.map(() => expect.any(CancelledError)));
    expect(errors).toEqual(waiting.map(() => expect.objectContaining({ cause: 'enough' })));
    expect(listenersOf(signal)).toBe(0);
    await held.release();
  });

  it('retains nothing of finished calls', async () => {
    setFlagsFromString('--expose-gc');
    const collect: () => void = runInNewContext('gc');
    const { signal } = new AbortController();
    const mutex = new Mutex(cluster.node('a'), 'memory');
    const keptAfter = async (calls: number): Promise<number> => {
      for (let call = 0; call < calls; call += 1) await mutex.runExclusive(() => undefined, { signal });
      // Weak references are cleared by one collection and finalized after it.
      for (let round = 0; round < 3; round += 1) {
        collect();
        await new Promise(setImmediate);
      }
      return keptBy(signal);
    };

    const before = await keptAfter(10);
    const after = await keptAfter(100);

    expect(after).toBe(before);
  });
});

/** Signals that Node remembers to have been made of this one by `AbortSignal.any`. */
const keptBy = (signal: AbortSignal): number => {
  const symbol = Object.getOwnPropertySymbols(signal).find(({ description }) => description === 'kDependantSignals');
  const kept: unknown = symbol === undefined ? undefined : Reflect.get(signal, symbol);
  return kept instanceof Set ? kept.size : 0;
};

describe('a foreign signal', () => {
  it('of another VM context ends a wait', async () => {
    const controller: AbortController = runInNewContext('new AbortController()', {
      AbortController: runInNewContext('(Base) => class extends Base {}')(AbortController),
    });
    const held = await cluster.node('a').acquireLock('context');
    const waiting = errorOf(cluster.node('a').acquireLock('context', { signal: controller.signal }));

    controller.abort('enough');

    expect(await cluster.settle(waiting)).toMatchObject({ code: 'CANCELLED', cause: 'enough' });
    await held.release();
  });

  it('of a polyfill is refused', () => {
    expect(() => checkSignal(Object.assign(new EventTarget(), { aborted: false }))).toThrow('AbortSignal');
  });

  it.each([[new AbortController()], [{}], ['x'], [null], [{ aborted: false }]])('is refused if it is %o', (signal) => {
    expect(() => checkSignal(signal)).toThrow(TypeError);
  });
});

it('a listener that fails does not keep the next one from being called', async () => {
  const controller = new AbortController();
  const seen: unknown[] = [];
  const others = process.listeners('uncaughtException');
  process.removeAllListeners('uncaughtException');
  const uncaught = new Promise((resolve) => process.once('uncaughtException', resolve));
  whenAborted(controller.signal, () => {
    throw new Error('a bug');
  });
  whenAborted(controller.signal, () => seen.push('called'));

  controller.abort();

  expect(seen).toEqual(['called']);
  expect(await uncaught).toMatchObject({ message: 'a bug' });
  for (const other of others) process.on('uncaughtException', other);
});
