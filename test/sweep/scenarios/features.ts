import { Mutex } from '../../../src/facades/mutex.ts';
import { WebLocks } from '../../../src/facades/web-locks.ts';
import type { HoldfastProvider } from '../../../src/index.ts';
import { byCaller } from '../scenario.ts';
import type { Attempt } from '../script.ts';
import type { SweepWorld } from '../sweep-world.ts';

export interface Held {
  readonly fencingToken: number;
  readonly signal: AbortSignal;
  readonly isHeld?: boolean;
}

export type Work = (held: Held) => Promise<void>;

/** A call that runs work under a lock. */
export interface Feature {
  readonly name: string;
  readonly run: (provider: HoldfastProvider, lock: string, work: Work) => Promise<unknown>;
  /**
   * `use` asks for its lock once. `shared` work may be done by somebody else. A `loop` ends in a grace period, and handles the
   * errors of its work. For `handle`, the test itself runs the work and releases.
   */
  readonly kind: 'use' | 'shared' | 'loop' | 'handle';
  /** The lock under which the work runs, if that is not the given one. */
  readonly lockOf?: (name: string) => string;
}

const slot = Date.UTC(2023, 0, 1);

/** Web Locks report a loss as an `AbortError`, as browsers do. Its cause is the error that the rules know. */
const requested = (provider: HoldfastProvider, lock: string, work: Work, options = {}): Promise<unknown> =>
  new WebLocks(provider)
    .request(lock, options, (held) => held && work(held))
    .catch((error: unknown) => Promise.reject(error instanceof DOMException ? error.cause : error));

/** The rival of a steal is a steal, so that loss is no fault. */
async function under(acquired: Promise<Held & AsyncDisposable>, work: Work): Promise<void> {
  try {
    await using handle = await acquired;
    await work(handle);
  } catch (error) {
    if (Object(error).reason !== 'forced') throw error;
  }
}

/** The worker ends after one piece of work. */
function ownOnce(provider: HoldfastProvider, lock: string, work: Work): Promise<void> {
  const done = new AbortController();
  const own = (partition: Held): Promise<void> => work(partition).finally(() => done.abort());
  return provider.createPartitions(lock, 1).run({ signal: done.signal, own });
}

/** One of each way in which the library holds a lock for a callback. */
export const features: readonly Feature[] = [
  { name: 'DistributedLock.use', kind: 'use', run: (p, lock, work) => p.createLock(lock).use(work) },
  {
    name: 'DistributedReaderWriterLock.useWrite',
    kind: 'use',
    run: (p, lock, work) => p.createReaderWriterLock(lock).useWrite(work),
  },
  { name: 'DistributedSemaphore.use', kind: 'use', run: (p, lock, work) => p.createSemaphore(lock, 1).use(work) },
  {
    name: 'provider.useAll',
    kind: 'use',
    run: (p, lock, work) =>
      p.useAll([{ lock }, { lock: `${lock}2` }], (handle) =>
        Promise.all(handle.parts.filter(({ name }) => name === lock).map(work)),
      ),
  },
  { name: 'Mutex.runExclusive', kind: 'use', run: (p, lock, work) => new Mutex(p, lock).runExclusive(work) },
  { name: 'WebLocks.request', kind: 'use', run: requested },
  {
    name: 'provider.oncePerTick',
    kind: 'shared',
    run: (p, lock, work) => p.oncePerTick(lock, slot, work, { at: 'start' }),
  },
  {
    name: 'provider.singleFlight',
    kind: 'shared',
    run: (p, lock, work) => p.singleFlight(lock, work, { keepFor: 60_000 }),
  },
  { name: 'Election.run', kind: 'loop', run: (p, lock, lead) => p.createElection(lock).run({ lead, again: false }) },
  { name: 'Partitions.run', kind: 'loop', run: ownOnce, lockOf: (name) => `${name}/partition/0` },
  {
    name: 'provider.stealLock, with work',
    kind: 'handle',
    run: (p, lock, work) => under(p.stealLock(lock, byCaller), work),
  },
];

/** These take the same path as one of `features`, so they are in no pair. */
export const variants: readonly Feature[] = [
  {
    name: 'DistributedReaderWriterLock.useRead',
    kind: 'use',
    run: (p, lock, work) => p.createReaderWriterLock(lock).useRead(work),
  },
  {
    name: 'DistributedReaderWriterLock.useUpgradeableRead',
    kind: 'use',
    run: (p, lock, work) => p.createReaderWriterLock(lock).useUpgradeableRead(work),
  },
  {
    name: 'WebLocks.request, shared',
    kind: 'use',
    run: (p, lock, work) => requested(p, lock, work, { mode: 'shared' }),
  },
  {
    name: 'provider.oncePerTick, at the end',
    kind: 'shared',
    run: (p, lock, work) => p.oncePerTick(lock, slot, work, { at: 'end' }),
  },
];

/** The caller's call of a feature. Its work has an effect, so it counts. */
export function working(world: SweepWorld, feature: Feature, lock: string, work: Work): Attempt & { runs(): number } {
  const { kind, lockOf } = feature;
  const name = lockOf?.(lock) ?? lock;
  const grants = world.timesOfCaller('granted', name);
  let runs = 0;
  const counted: Work = (held) => {
    runs += 1;
    world.workSignals.push(held.signal);
    world.journal.observe(`the work of ${feature.name} begins`);
    const isCurrent = world.history.table.views.isCurrent({ name, token: held.fencingToken });
    if (held.isHeld === true && !isCurrent && kind !== 'handle')
      world.journal.violate('two-holders', `work begins under ${name}, which has ended`);
    return work(held);
  };
  return {
    call: () => feature.run(world.caller, lock, counted),
    runs: () => runs,
    effects: () => (kind === 'use' ? Math.max(runs, grants()) : runs),
    claims: (result) => {
      if (kind === 'shared') return Object(result).ran;
      return kind === 'loop' && world.callerProcess.closingSince !== undefined ? undefined : true;
    },
    hasWorked: () => runs > 0 && (kind === 'use' || kind === 'shared'),
    finishesInGrace: () => runs > 0,
    exceptions: feature.lockOf === undefined ? [] : ['ownsAgain'],
  };
}
