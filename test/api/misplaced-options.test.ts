import { EventEmitter } from 'node:events';
import { beforeEach, describe, expect, it } from 'vitest';
import { Mutex } from '../../src/facades/mutex.ts';
import { WebLocks } from '../../src/facades/web-locks.ts';
import { createFence, Fence } from '../../src/fencing/index.ts';
import { Holdfast } from '../../src/index.ts';
import { processWarnings } from '../adapters/warnings.ts';
import { start } from '../testing/start.ts';

/** Without types, as in a program in JavaScript. */
const untyped = (value: object) => Object(value);

let node: ReturnType<typeof untyped>;

beforeEach(async () => {
  processWarnings();
  node = (await start({ nodes: 1 })).node('a');
});

const delay = { lockDelay: 30_000 };
const { signal } = new AbortController();
const seen = new Map([['account/7', 42]]);
const work = () => 1;

class NodeOptions {
  sealed = true;
}

class Options {
  lockDelay = 30_000;
}

it.each<[string, () => unknown]>([
  ['open takes no options as argument 2: pass all options in one', () => untyped(Holdfast).open({}, { sealed: true })],
  ['open takes no options as argument 2', () => untyped(Holdfast).open({}, new NodeOptions())],
  ['a fence takes { seen, resourcesMax }, not a number', () => untyped(createFence)(5)],
  ['not a string', () => untyped(createFence)(JSON.stringify([...seen]))],
  ['connect takes no options as argument 2', () => untyped(Holdfast).connect({}, { clusterId: 'c' })],
  ['createLock takes no options as argument 2: pass options to acquire or use', () => node.createLock('x', delay)],
  ['createLock takes no options', () => node.createLock('x', signal)],
  ['createLock takes no options', () => node.createLock('x', delay, work)],
  ['createLock takes no options', () => node.createLock('x', new Options())],
  ['not the option "lockDelay"', () => node.createSemaphore('x', 1, new Options())],
  ['before the function', () => node.createLock('x').use({}, work, new Options())],
  ['createReaderWriterLock takes no options', () => node.createReaderWriterLock('x', delay)],
  ['not the option "lockDelay": pass other options to acquire', () => node.createSemaphore('x', 1, delay)],
  ['not the option "lockDelay"', () => node.createSemaphore('x', 1, { followLimit: true, ...delay })],
  ['createSemaphore takes { followLimit }, not a signal', () => node.createSemaphore('x', 1, signal)],
  ['createSemaphore takes no options as argument 4', () => node.createSemaphore('x', 1, {}, delay)],
  ['createLease takes no options', () => node.createLease('x', 'id', { ttl: 5_000 })],
  ['createElection takes no options', () => node.createElection('x', { value: 'v' })],
  ['createPartitions takes no options', () => node.createPartitions('x', 2, { signal })],
  ['createRegister takes no options', () => node.createRegister('x', { signal })],
  ['acquireLock takes no options as argument 3', () => node.acquireLock('x', undefined, delay)],
  ['acquireWrite takes no options', () => node.createReaderWriterLock('x').acquireWrite({}, signal)],
  ['tryAcquire takes no options', () => node.createLease('x', 'id').tryAcquire({ ttl: 5_000 }, { signal })],
  ['an acquire takes an object of options, not a signal: pass { signal }', () => node.acquireLock('x', signal)],
  ['not a promise: pass one such as { timeout', () => node.tryAcquireLock('x', Promise.resolve(delay))],
  ['not a date', () => node.acquireSemaphore('x', 1, new Date())],
  ['not a signal', () => node.acquireAll([{ lock: 'x' }], signal)],
  ['not a signal', () => node.createLock('x').use(signal, work)],
  ['not a signal', () => untyped(new Mutex(node, 'x')).runExclusive(work, signal)],
  ['campaign takes an object of options, not a number', () => node.createElection('x').campaign('v', 200)],
  ['a lock has no permits: pass { semaphore', () => node.acquireAll([{ lock: 'x', permits: 2 }])],
  ['use and useAll take the options before the function', () => node.createLock('x').use({}, work, delay)],
  ['before the function', () => node.createSemaphore('x', 1).use({}, work, signal)],
  ['before the function', () => node.useAll([{ lock: 'x' }], {}, work, delay)],
  ['new Mutex takes no options as argument 3', () => new (untyped(Mutex))(node, 'x', delay)],
  ['new WebLocks takes { prefix }, not a string', () => new (untyped(WebLocks))(node, 'shop/')],
  ['not the option "prefx"', () => new (untyped(WebLocks))(node, { prefx: 'shop/' })],
  ['new WebLocks takes no options as argument 3', () => new (untyped(WebLocks))(node, {}, { prefix: 'shop/' })],
  ['not a collection: to restore a fence, pass { seen: fence.seen() }', () => createFence(untyped(seen))],
  ['not a collection', () => new Fence(untyped([...seen]))],
  ['a fence takes no options as argument 2', () => untyped(createFence)({ resourcesMax: 9 }, seen)],
  ['seen must be a collection', () => createFence(untyped(createFence()))],
  ['not the option "account/7"', () => createFence(Object.fromEntries(seen))],
  ['a fence takes no options as argument 2', () => untyped(createFence)({ resourcesMax: 9 }, { seen })],
  ['a fence takes no options as argument 2', () => new (untyped(Fence))(undefined, { seen })],
])('a misplaced option is refused, and takes no lock (%#): %s', async (text, slip) => {
  await expect(async () => await slip()).rejects.toMatchObject({
    name: 'TypeError',
    code: 'INVALID_ARGUMENT',
    message: expect.stringContaining(text),
  });
  expect(await node.tryAcquireLock('x')).not.toBeNull();
});

describe('a harmless call works:', () => {
  const names = ['x', 'y'];
  const isHeld = async (name: string) => (await node.inspect(name)).holders.length > 0;

  it('a mapper that gets an index, as from Array.from and p-map', () => {
    const named = names.map((name) => ({ name }));

    expect(Array.from(names, node.createLock, node)).toMatchObject(named);
    expect(Array.from(names, node.createElection, node)).toMatchObject(named);
    expect(Array.from([2, 3], node.createSemaphore.bind(node, 'x'))).toMatchObject([{ maxCount: 2 }, { maxCount: 3 }]);
  });

  it('a mapper with bound arguments, whose elements are objects', async () => {
    const [jobs, lock] = [[{ id: 1 }, { id: 2 }], node.createLock('x')];

    expect(await Promise.all(jobs.map(lock.use.bind(lock, {}, work)))).toEqual([1, 1]);
    expect(await Promise.all(Array.from(jobs, node.acquireSemaphore.bind(node, 'y', 2, {})))).toHaveLength(2);
  });

  it('a callback with bound arguments, after a result of any kind', async () => {
    const lock = node.createLock('x');

    for (const result of [{ rows: 1 }, await node.acquireLock('y')])
      expect(await Promise.resolve(result).then(lock.use.bind(lock, {}, work))).toBe(1);
    expect(await Promise.resolve({ rows: 1 }).then(lock.acquire.bind(lock, {}))).toMatchObject({ isHeld: true });
  });

  it('createFence as a callback that gets a name', () => {
    expect(new Map().getOrInsertComputed('x', untyped(createFence))).toBeInstanceOf(Fence);
  });

  it('options that set nothing', async () => {
    const unset = { timeout: undefined };

    expect(node.createLock('x', unset).name).toBe('x');
    expect(node.createSemaphore('x', 2, unset).maxCount).toBe(2);
    expect(createFence(untyped(unset)).seen().size).toBe(0);
    expect(Reflect.construct(WebLocks, [node, ''])).toBeInstanceOf(WebLocks);
    expect(await node.createElection('e').campaign('v', false)).toBeDefined();
    expect(await node.acquireAll([{ lock: 'x', permits: 1 }], {}, {})).toBeDefined();
  });

  it('a wider object for a constructor', async () => {
    const settings = { prefix: 'shop/', seen, port: 3000 };

    expect(createFence(settings).highest('account/7')).toBe(42);
    expect(await new WebLocks(node, settings).request('cart', () => isHeld('shop/cart'))).toBe(true);
  });

  it.each([[{ rows: 1 }], [[]], [new Date()], ['done']])('.then(release) after the result %j', async (result) => {
    const handle = await node.acquireLock('x');

    await Promise.resolve(result).then(handle.release.bind(handle));

    expect(await isHeld('x')).toBe(false);
  });

  it('one { timeout, signal } for an acquire, its release and close', async () => {
    const shared = { timeout: 60_000, signal };

    await (await node.acquireLock('x', shared)).release(shared);
    expect(await isHeld('x')).toBe(false);
    await node.close(shared);

    await expect(isHeld('x')).rejects.toMatchObject({ code: 'SHUTTING_DOWN' });
  });

  it.each([
    ["process.on('SIGTERM', close)", ['SIGTERM', 15]],
    ['close-with-grace', [{ signal: 'SIGTERM', err: undefined, manual: undefined }, work]],
  ])('%s', async (_caller, values) => {
    const emitter = new EventEmitter().on('stop', node.close.bind(node));

    emitter.emit('stop', ...values);

    await expect.poll(() => isHeld('x').catch(({ code }) => code)).toBe('SHUTTING_DOWN');
  });
});
