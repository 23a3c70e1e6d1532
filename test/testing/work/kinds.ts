import { randomUUID } from 'node:crypto';
import Fastify from 'fastify';
import { holdfastPlugin } from '../../../src/adapters/fastify.ts';
import { withLock } from '../../../src/adapters/fetch.ts';
import { Mutex } from '../../../src/facades/mutex.ts';
import { WebLocks } from '../../../src/facades/web-locks.ts';
import type { HoldfastClient, HoldfastProvider } from '../../../src/index.ts';

/** What every kind of work is given. */
export interface Held {
  readonly signal: AbortSignal;
}

/** Runs `work` under the lock of this kind. All providers that run the same kind exclude each other. */
type Run = (
  provider: HoldfastProvider,
  work: (held: Held) => unknown,
  options?: { lockDelay: number },
) => Promise<unknown>;

const slot = Date.UTC(2026, 0);

/** Ends a run after its first work, which would otherwise be called again. */
function once(work: (held: Held) => unknown) {
  const ending = new AbortController();
  const run = (held: Held): unknown => {
    ending.abort();
    return work(held);
  };
  return { run, signal: ending.signal };
}

/** The kinds that take acquire options. */
export const kindsWithOptions = {
  use: (provider, work, options) => provider.createLock('x').use(options, work),
  'use with localHandOff': (provider, work, options) =>
    provider.createLock('x').use({ ...options, localHandOff: true }, work),
  'use within a handle of its owner': async (provider, work, options) => {
    const reentrant = { ...options, owner: randomUUID(), reentrant: true };
    await using _outer = await provider.acquireLock('x', reentrant);
    return await provider.createLock('x').use(reentrant, work);
  },
  useAll: (provider, work, options) => provider.useAll([{ lock: 'x' }, { lock: 'y' }], options, work),
  useWrite: (provider, work, options) => provider.createReaderWriterLock('x').useWrite(options, work),
  useUpgradeableRead: (provider, work, options) =>
    provider.createReaderWriterLock('x').useUpgradeableRead(options, work),
  'use of a semaphore': (provider, work, options) => provider.createSemaphore('x', 1).use(options, work),
  runExclusive: (provider, work, options) => new Mutex(provider, 'x').runExclusive(work, options),
} satisfies Record<string, Run>;

/** Every way in which Holdfast runs a function under a lock, apart from the adapters. */
export const kinds: Readonly<Record<string, Run>> = {
  ...kindsWithOptions,
  lead: (provider, work) => provider.createElection('x').run({ lead: work, again: false }),
  own: (provider, work) => {
    const { run, signal } = once(work);
    return provider.createPartitions('x', 1).run({ own: run, signal });
  },
  oncePerTick: (provider, work) => provider.oncePerTick('x', slot, work, { at: 'end' }),
  singleFlight: (provider, work) => provider.singleFlight('x', work),
  'a web lock': (provider, work) => new WebLocks(provider).request('x', (lock) => lock && work(lock)),
};

/** The adapters that need no socket, and so run in virtual time. They answer a failure instead of rejecting. */
export const adapterKinds: Readonly<Record<string, Run>> = {
  'a fetch handler': (provider, work) => {
    const handler = withLock(provider, 'x', async (handle, _request: Request) => {
      await work(handle);
      return new Response(null, { status: 204 });
    });
    return handler(new Request('http://localhost/'));
  },
  'a route of Fastify': async (provider, work) => {
    const app = Fastify();
    await app.register(holdfastPlugin, { provider: provider as HoldfastClient });
    app.get('/', { config: { lock: 'x' } }, async ({ lock }) => (lock && (await work(lock))) ?? 'done');
    return await app.inject('/');
  },
};
