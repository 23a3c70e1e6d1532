import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { Mutex } from '../../src/facades/mutex.ts';
import { WebLocks } from '../../src/facades/web-locks.ts';
import { createFence, guardedUpdate } from '../../src/fencing/index.ts';
import type { HoldfastNode } from '../../src/index.ts';
import { forgetWarnings } from '../../src/platform/ignored-input.ts';
import { checkClientOptions, checkNodeOptions } from '../../src/settings.ts';
import { start } from '../testing/start.ts';

let warnings: unknown[];

beforeEach(() => {
  warnings = [];
  forgetWarnings();
  vi.spyOn(process, 'emitWarning').mockImplementation((text) => void warnings.push(text));
});

afterEach(() => void vi.restoreAllMocks());

/** Calls a method as a program without types can. */
const call = <T extends object>(target: T, method: keyof T, ...args: unknown[]): unknown =>
  Reflect.apply(Object(target[method]), target, args);

const timeout = { timeout: 200 };
const { signal } = new AbortController();
const update = { dialect: 'sqlite', table: 't', token: 1, set: {}, where: { id: 1 }, column: 'f' } as const;

it.each<[string, (node: HoldfastNode, name: string) => unknown]>([
  ['createLock ignores its argument 2: pass options to acquire', (node) => call(node, 'createLock', 'x', 30)],
  ['createLease ignores its argument 3', (node) => call(node, 'createLease', 'x', 'id', '30s')],
  ['createSemaphore ignores its argument 3', (node) => call(node, 'createSemaphore', 'x', 1, 0)],
  ['use and useAll ignore', (node, name) => call(node.createLock(name), 'use', {}, () => 1, 5_000)],
  ['ignores a signal', (node, name) => call(node, 'inspect', name, signal)],
  ['lease ignores a signal', (node, name) => call(node.createLease(name, 'id'), 'release', signal)],
  ['lease ignores a collection', (node, name) => call(node.createLease(name, 'id'), 'release', [])],
  [
    'extend ignores a signal',
    async (node, name) => call(await node.acquireLock(name, { maxHold: 60_000 }), 'extend', 60_000, signal),
  ],
  ['ignores a signal', async (node, name) => call(await node.acquireUpgradeableReadLock(name), 'upgrade', signal)],
  ['AbortSignal.timeout(ms)', async (node) => call(await node.acquireLock('x'), 'release', timeout)],
  ['members ignores the option "timeout"', (node) => call(node, 'members', timeout)],
  ['transferLeader ignores', (node) => call(node, 'transferLeader', 'a', timeout)],
  ['close ignores a number', (node) => call(node, 'close', 5_000)],
  ['close ignores this value of leave', (node) => call(node, 'close', { leave: 'true' })],
  ['new WebLocks ignores the option "port"', (node) => Reflect.construct(WebLocks, [node, { prefix: 'a/', port: 1 }])],
  ['request ignores the option "timeout"', (node) => call(new WebLocks(node), 'request', 'x', timeout, () => 1)],
  ['a fence ignores the option "rows"', () => call({ createFence }, 'createFence', { seen: [], rows: [] })],
  ['guardedUpdate ignores the option "column"', () => guardedUpdate(update)],
])('a call succeeds twice, and warns once: %s', async (text, mistake) => {
  const node = (await start({ nodes: 1 })).node('a');

  for (const name of ['one', 'two']) await mistake(node, name);

  expect(warnings).toEqual([expect.stringContaining(text)]);
});

it.each<[string, (node: HoldfastNode, name: string) => unknown]>([
  ['acquire', (node, name) => call(node.createLock(name), 'acquire', {}, () => 1)],
  ['tryAcquire', (node, name) => call(node.createSemaphore(name, 2), 'tryAcquire', {}, () => 1)],
  ['acquireAll', (node, lock) => call(node, 'acquireAll', [{ lock }], {}, () => 1)],
  ['tryAcquireAll', (node, lock) => call(node, 'tryAcquireAll', [{ lock }], {}, () => 1)],
  ['tryAcquireReadLock', (node, name) => call(node, 'tryAcquireReadLock', name, {}, () => 1)],
  ['tryAcquireSemaphore', (node, name) => call(node, 'tryAcquireSemaphore', name, 2, {}, () => 1)],
  ['campaign', (node, name) => call(node.createElection(name), 'campaign', 'v', {}, () => 1)],
  ['acquireLock', (node, name) => call(node, 'acquireLock', name, {}, () => undefined)],
  ['campaign', (node, name) => call(node.createElection(name), 'campaign', 'v', () => 1)],
  ['acquire', (node, name) => call(new Mutex(node, name), 'acquire', {}, () => 1)],
])('%s refuses a function that it would never run, and takes no lock', async (name, mistake) => {
  const node = (await start({ nodes: 1 })).node('a');

  await expect(async () => await mistake(node, 'x')).rejects.toMatchObject({
    code: 'INVALID_ARGUMENT',
    message: expect.stringContaining(`${name} runs no function`),
  });
  expect(await node.tryAcquireLock('x')).not.toBeNull();
});

it('what a call gets as a callback causes no warning', async () => {
  const node = (await start({ nodes: 1 })).node('a');

  expect(Array.from({ length: 300 }, () => 'x').map(node.createLock, node)).toHaveLength(300);
  for (const given of [null, 1, 'SIGTERM', new Error('failed'), new Event('abort')]) {
    await call(await node.acquireLock('x'), 'release', given);
  }

  expect(warnings).toEqual([]);
});

it('close(null) closes a client and a node', async () => {
  const cluster = await start({ nodes: 1 });
  for (const provider of [cluster.client(), cluster.node('a')]) {
    await call(provider, 'close', null);
    await expect(provider.inspect('x')).rejects.toMatchObject({ code: 'SHUTTING_DOWN' });
  }
});

it('an error names what is right', async () => {
  const node = (await start({ nodes: 1 })).node('a');
  const handle = await node.acquireLock('x', { maxHold: 60_000 });

  await expect(handle.extend(-1)).rejects.toThrow('at least 2000, not -1');
  expect(() => call(node, 'acquireLock', 'x', { ttl: 5_000 })).toThrow('use maxHold');
  expect(() => checkClientOptions({ endpoints: ['a:1,b:2'] })).toThrow('split the list');
  expect(() => checkNodeOptions({ dataDir: 'data', label: 'a\nb' })).toThrow(/^label is /);
});

it('the release of a lease before any connection names its whole timeout', async () => {
  const cluster = await start({ nodes: 1, time: 'virtual' });
  cluster.isolate('a');

  await expect(cluster.settle(cluster.client().createLease('x', 'id').release(timeout))).rejects.toThrow(
    'within 200 ms',
  );
});
