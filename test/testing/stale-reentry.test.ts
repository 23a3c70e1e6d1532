import { expect, it } from 'vitest';
import { Mutex } from '../../src/facades/mutex.ts';
import { processWarnings } from '../adapters/warnings.ts';
import { codeOf, start } from './start.ts';

const options = { owner: 'order-7', reentrant: true };

async function setUp() {
  const node = (await start({ nodes: 1 })).node('a');
  const lock = node.createLock('ledger');
  const force = () => node.forceRelease('ledger', { actor: 'ann', reason: 'it hangs' });
  return { node, lock, force, reenter: () => codeOf(lock.use(options, () => undefined)) };
}

it('after a loss under use, reentries fail until its function has settled', async () => {
  const { lock, force, reenter } = await setUp();
  const codes: unknown[] = [];

  await codeOf(
    lock.use(options, async (handle) => {
      await force();
      codes.push(await reenter(), await reenter());
      await codeOf(handle.release());
      codes.push(await reenter());
    }),
  );

  expect([...codes, await reenter()]).toEqual(['LOCK_LOST', 'LOCK_LOST', 'LOCK_LOST', 'none']);
});

it('after a loss under use, a reentry does not enter a newer hold of its owner', async () => {
  const { lock, force, reenter } = await setUp();
  let code: unknown;

  await codeOf(
    lock.use(options, async () => {
      await force();
      await lock.acquire({ owner: options.owner });
      code = await reenter();
    }),
  );

  expect(code).toBe('LOCK_LOST');
});

it('after the loss of a plain handle, the owner gets one refusal with the cause, and then a new hold', async () => {
  const { lock, force, reenter } = await setUp();
  await lock.acquire(options);
  await force();

  const refusals = await Promise.allSettled([lock.acquire(options), lock.tryAcquire(options)]);

  const reason = { code: 'LOCK_LOST', reason: 'forced', outcome: 'not-applied', by: { actor: 'ann' } };
  expect(refusals).toMatchObject([{ reason }, { reason }]);
  expect(await reenter()).toBe('none');
});

it('a reentry is refused while any lost handle is not released', async () => {
  const { lock, force, reenter } = await setUp();
  await lock.acquire(options);
  const inner = await lock.acquire(options);
  await force();
  await codeOf(inner.release());

  expect(await reenter()).toBe('LOCK_LOST');
});

it('a loss refuses no other owner or lock, and nothing after the release. As a guard, it fences', async () => {
  const { node, lock, force, reenter } = await setUp();
  const outer = await lock.acquire(options);
  await force();

  expect(await codeOf(lock.acquire({ ...options, guard: outer }))).toBe('FENCED');
  await lock.use({ ...options, owner: 'order-8' }, () => undefined);
  await node.acquireLock('stock', options);
  await codeOf(outer.release());

  expect(await reenter()).toBe('none');
});

it('the release of a lost mutex counts as its release', async () => {
  const { node, force } = await setUp();
  processWarnings();
  const mutex = new Mutex(node, 'ledger');
  const release = await mutex.acquire(options);
  await force();
  expect(await codeOf(release())).toBe('LOCK_LOST');

  expect(await codeOf(mutex.acquire(options))).toBe('none');
});
