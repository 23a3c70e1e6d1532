import { once } from 'node:events';
import { setTimeout as sleep } from 'node:timers/promises';
import { describe, expect, it } from 'vitest';
import type { CompositeHandle, HoldfastProvider, LockHandle } from '../../src/index.ts';
import { codeOf, start } from './start.ts';

const by = { actor: 'ann', reason: 'it hangs' };
const loss = { code: 'LOCK_LOST', reason: 'forced', outcome: 'unknown' };

type Handle = LockHandle | CompositeHandle;

async function lost<H extends Handle>(acquire: (node: HoldfastProvider) => Promise<H>): Promise<H> {
  const node = (await start({ nodes: 1 })).node('a');
  const handle = await acquire(node);
  await node.forceRelease('x', by);
  if (!handle.signal.aborted) await once(handle.signal, 'abort');
  return handle;
}

describe.each<[string, (node: HoldfastProvider) => Promise<Handle>]>([
  ['a handle', (node) => node.acquireLock('x', { maxHold: 5_000 })],
  ['a composite handle', (node) => node.acquireAll([{ lock: 'w' }, { lock: 'x' }], { maxHold: 5_000 })],
])('the disposal of %s that is lost', (_, acquire) => {
  it('rejects with the loss, once', async () => {
    const handle = await lost(acquire);

    await expect(handle[Symbol.asyncDispose]()).rejects.toMatchObject(loss);
    await expect(handle[Symbol.asyncDispose]()).resolves.toBeUndefined();
  });

  it.each<[string, (handle: Handle) => unknown]>([
    ['assertHeld', (handle) => handle.assertHeld()],
    ['release', (handle) => handle.release()],
    ['release with a signal', (handle) => handle.release({ signal: AbortSignal.abort() })],
    ['extend', (handle) => handle.extend(5_000)],
  ])('resolves if %s has thrown the loss', async (_, call) => {
    const handle = await lost(acquire);
    expect(await codeOf(Promise.try(call, handle))).toBe('LOCK_LOST');

    await expect(handle[Symbol.asyncDispose]()).resolves.toBeUndefined();
  });

  it('keeps the error of the block beside the loss', async () => {
    const failure = new Error('the block has failed');
    const block = async (): Promise<void> => {
      await using _handle = await lost(acquire);
      throw failure;
    };

    await expect(block()).rejects.toMatchObject({ name: 'SuppressedError', error: loss, suppressed: failure });
  });
});

it('a disposal resolves if an upgrade or a proclamation has thrown the loss', async () => {
  const reader = await lost((node) => node.acquireUpgradeableReadLock('x'));
  const leadership = await lost((node) => node.createElection('x').campaign(''));
  expect([await codeOf(reader.upgrade()), await codeOf(leadership.proclaim('up'))]).toEqual(['LOCK_LOST', 'LOCK_LOST']);

  await reader[Symbol.asyncDispose]();
  await leadership[Symbol.asyncDispose]();
});

it('a disposal rejects with a loss that only the answer to its release shows, also if a signal has ended the wait for that', async () => {
  const cluster = await start({ nodes: 1, networkDelay: 10 });
  const handle = await cluster.settle(cluster.client().acquireLock('x'));
  await cluster.node('a').forceRelease('x', by);
  expect(await codeOf(handle.release({ signal: AbortSignal.abort() }))).toBe('CANCELLED');

  await expect(cluster.settle(handle[Symbol.asyncDispose]())).rejects.toMatchObject(loss);
});

it('lead has not failed if its stop signal ends a block whose own lock is lost too', async () => {
  const cluster = await start({ nodes: 1 });
  const [client, ending, errors] = [cluster.client(), new AbortController(), [] as unknown[]];
  const run = client.createElection('x').run({
    signal: ending.signal,
    onError: (error) => errors.push(error),
    lead: async (_, signal) => {
      await using inner = await client.acquireLock('y');
      await cluster.lose(inner);
      ending.abort();
      await sleep(0, undefined, { signal });
    },
  });

  await cluster.settle(run);

  expect(errors).toEqual([]);
});
