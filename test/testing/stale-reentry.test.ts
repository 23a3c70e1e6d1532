import { expect, it } from 'vitest';
import { Mutex } from '../../src/facades/mutex.ts';
import { silentLogger } from '../../src/platform/index.ts';
import { processWarnings } from '../adapters/warnings.ts';
import { codeOf, start } from './start.ts';

const options = { owner: 'order-7', reentrant: true };

async function withLog() {
  const warnings: object[] = [];
  const warn = (about: object, text: string): void => {
    if (text.includes('guard')) warnings.push(about);
  };
  const cluster = await start({ nodes: 1, logger: { ...silentLogger, warn } });
  const node = cluster.node('a');
  const force = () => node.forceRelease('ledger', { actor: 'ann', reason: 'it hangs' });
  return { node, warnings, force, lock: node.createLock('ledger') };
}

it('a reentrant call after a loss gets a new hold, with one warning that names guard', async () => {
  const { lock, force, warnings } = await withLog();
  const outer = await lock.acquire(options);
  await force();

  const token = await lock.use(options, ({ fencingToken }) => fencingToken);
  await lock.acquire(options);

  expect(token).toBeGreaterThan(outer.fencingToken);
  expect(warnings).toMatchObject([{ lock: 'ledger', owner: 'order-7' }]);
});

it('a reentrant call after a loss is warned of while any lost handle is not released', async () => {
  const { lock, force, warnings } = await withLog();
  await lock.acquire(options);
  const inner = await lock.acquire(options);
  await force();
  await codeOf(inner.release());

  await lock.acquire(options);

  expect(warnings).toHaveLength(1);
});

it('there is no warning with the lost hold as guard, for another owner or lock, or after the release', async () => {
  const { node, lock, force, warnings } = await withLog();
  const outer = await lock.acquire(options);
  await force();

  expect(await codeOf(lock.acquire({ ...options, guard: outer }))).toBe('FENCED');
  await lock.use({ ...options, owner: 'order-8' }, () => undefined);
  await node.acquireLock('stock', options);
  await codeOf(outer.release());
  await lock.acquire(options);

  expect(warnings).toEqual([]);
});

it('the release of a lost mutex counts as its release', async () => {
  const { node, force, warnings } = await withLog();
  processWarnings();
  const mutex = new Mutex(node, 'ledger');
  await mutex.acquire(options);
  await force();
  await mutex.release();

  await mutex.acquire(options);

  expect(warnings).toEqual([]);
});
