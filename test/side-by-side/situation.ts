import type { HoldfastProvider } from '../../src/index.ts';
import { RandomStream } from '../../src/testing/random-stream.ts';

export interface Caller {
  readonly provider: HoldfastProvider;
  /** Unique in a run. */
  readonly id: number;
  readonly limit: { readonly timeout: number } | { readonly signal: AbortSignal };
  readonly work: () => Promise<void>;
}

/** What callers do. Only those of a `contended lock` ever wait for each other. */
export const calls = {
  'own lock': ({ provider, id, limit, work }) => provider.createLock(`own/${id}`).use(limit, work),
  'contended lock': ({ provider, id, limit, work }) => provider.createLock(`contended/${id % 5}`).use(limit, work),
  'read lock': ({ provider, limit, work }) => provider.createReaderWriterLock('read').useRead(limit, work),
  semaphore: ({ provider, limit, work }) => provider.createSemaphore('semaphore', 1_000).use(limit, work),
  'two locks': ({ provider, id, limit, work }) =>
    provider.useAll([{ lock: `a/${id}` }, { lock: `b/${id}` }], limit, work),
  lease: ({ provider, id, limit }) =>
    provider.createLease(`lease/${id}`, 'caller').tryAcquire({ ...limit, ttl: 60_000 }),
  'guarded write': ({ provider, id, limit }) =>
    provider
      .createLock(`writer/${id}`)
      .use(limit, (guard) => provider.createRegister(`value/${id}`).set('1', { guard })),
} satisfies Record<string, (caller: Caller) => Promise<unknown>>;

export type CallKind = keyof typeof calls;

const callKinds = Object.keys(calls).filter((kind): kind is CallKind => kind in calls);

const faults = [
  'none',
  'leader paused',
  'follower paused',
  'leader cut off',
  'all disks hang',
  'one disk hangs',
] as const;

export interface Situation {
  /** With 0, the three nodes make the calls. */
  readonly clients: number;
  readonly networkDelayMs: number;
  readonly writeMs: readonly [min: number, max: number];
  readonly callsPerSecond: number;
  readonly limit: 'timeout' | 'signal';
  readonly limitMs: number;
  readonly kinds: readonly CallKind[];
  readonly fault: (typeof faults)[number];
  readonly faultMs: number;
}

export function situationOf(seed: number): Situation {
  const stream = new RandomStream(seed, 'situation');
  return {
    clients: stream.pick([0, 1, 4]),
    networkDelayMs: stream.pick([0, 1, 1, 10, 40]),
    writeMs: stream.pick([
      [1, 1],
      [1, 5],
      [1, 30],
      [5, 150],
      [200, 500],
    ] as const),
    callsPerSecond: stream.pick([10, 50, 200, 400]),
    limit: stream.pick(['timeout', 'timeout', 'signal']),
    limitMs: stream.pick([250, 1_000, 2_000, 5_000]),
    kinds: [...new Set([stream.pick(callKinds), stream.pick(callKinds)])],
    fault: stream.pick(['none', ...faults]),
    faultMs: stream.pick([400, 1_500, 3_000]),
  };
}
