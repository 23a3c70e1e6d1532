import { expect, it } from 'vitest';
import { Mutex } from '../../../src/facades/mutex.ts';
import { WebLocks } from '../../../src/facades/web-locks.ts';
import type { HoldfastProvider } from '../../../src/index.ts';
import { silentLogger } from '../../../src/platform/index.ts';
import { start } from '../start.ts';
import { kinds } from './kinds.ts';

const slot = Date.UTC(2026, 0);

function* rows() {
  yield 1;
}

async function* pages() {
  yield 1;
}

const calls: Record<string, (provider: HoldfastProvider, work: () => unknown) => unknown> = {
  use: (provider, work) => provider.createLock('x').use(work),
  useAll: (provider, work) => provider.useAll([{ lock: 'x' }], work),
  useRead: (provider, work) => provider.createReaderWriterLock('x').useRead(work),
  'use of a semaphore': (provider, work) => provider.createSemaphore('x', 2).use(work),
  lead: (provider, lead) => provider.createElection('x').run({ lead }),
  own: (provider, own) => provider.createPartitions('x', 1).run({ own }),
  oncePerTick: (provider, work) => provider.oncePerTick('x', slot, work, { at: 'start' }),
  singleFlight: (provider, work) => provider.singleFlight('x', work),
  'a web lock': (provider, work) => new WebLocks(provider).request('x', work),
  runExclusive: (provider, work) => new Mutex(provider, 'x').runExclusive(work),
};

const typeError = { name: 'TypeError', code: 'INVALID_ARGUMENT', message: expect.stringContaining('generator') };

it('a generator function as work is a TypeError before anything is sent', async () => {
  const node = (await start({ nodes: 1 })).node('a');

  for (const [name, call] of Object.entries(calls)) {
    for (const work of [rows, pages])
      await expect(Promise.try(call, node, work), name).rejects.toMatchObject(typeError);
  }

  expect((await node.sessions()).sessions).toEqual([]);
});

it('work that returns a generator is a TypeError, and its lock is released', async () => {
  const cluster = await start({ nodes: 1 });
  const node = cluster.node('a');

  for (const [name, run] of Object.entries(kinds).filter(([name]) => name !== 'own')) {
    await expect(cluster.settle(run(node, () => rows())), name).rejects.toMatchObject(typeError);
    await expect(cluster.settle(run(node, async () => pages())), name).rejects.toMatchObject(typeError);
  }

  expect((await node.list()).locks).toEqual([]);
});

it('own that returns a generator has failed', async () => {
  const errors: object[] = [];
  const cluster = await start({ nodes: 1, logger: { ...silentLogger, error: (about) => errors.push(about) } });

  await cluster.settle(kinds['own']?.(cluster.node('a'), () => pages()) ?? expect.unreachable());

  expect(errors).toMatchObject([{ err: typeError }]);
});

it.each([
  ['start', false],
  ['end', true],
] as const)('after a job with at: %s has returned a generator, a second call runs: %s', async (at, ran) => {
  const node = (await start({ nodes: 1 })).node('a');
  await expect(node.oncePerTick('x', slot, () => rows(), { at })).rejects.toMatchObject(typeError);

  expect(await node.oncePerTick('x', slot, () => 1, { at })).toMatchObject({ ran });
});
