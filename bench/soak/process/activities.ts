import { randomBytes, randomInt } from 'node:crypto';
import { once } from 'node:events';
import { setTimeout as pause } from 'node:timers/promises';
import type { HoldfastProvider, Partitions } from 'holdfast';
import type { Tally } from '../tally.ts';

/** Something that users do again and again. */
export interface Activity {
  /** The mean pause between two runs, in each process. */
  readonly pauseMs: number;
  readonly run: (provider: HoldfastProvider, tally: Tally) => Promise<unknown>;
}

/** All have the same length, so that a full buffer of them has a constant size. */
export const newName = (prefix: string): string => `${prefix}/${randomBytes(8).toString('hex')}`;

/** A name that all processes use at the same time, and never again after `forMs`. */
export const currentName = (prefix: string, forMs: number): string => `${prefix}/${Math.floor(Date.now() / forMs)}`;

export const currentPartitions = (provider: HoldfastProvider): Partitions =>
  provider.createPartitions(currentName('shards', 300_000), 8);

export const untilAborted = async (signal: AbortSignal): Promise<unknown> => signal.aborted || once(signal, 'abort');

const patient = { timeout: 20_000 } as const;

/** What nodes and clients do, each kind in a loop of its own. */
export const activities: Readonly<Record<string, Activity>> = {
  'bursts of 10 new names': {
    pauseMs: 4_000,
    run: (provider) => Promise.all(Array.from({ length: 10 }, () => pair(provider))),
  },
  'contended pairs': {
    pauseMs: 2_000,
    run: (provider) => provider.createLock(currentName('hot', 10_000)).use({ timeout: 300 }, () => pause(400)),
  },
  'cancelled waits': { pauseMs: 20_000, run: cancelWait },
  'upgrades, semaphores and sets of locks': { pauseMs: 15_000, run: useOtherKinds },
  'registers written and deleted': { pauseMs: 20_000, run: useRegister },
  'forced releases': { pauseMs: 20_000, run: forceRelease },
  'single flights': {
    pauseMs: 3_000,
    run: (provider) => {
      const work = (): Promise<string> => pause(200, newName('result'));
      return provider.singleFlight(currentName('flight', 2_000), work, { ...patient, keepFor: 5_000 });
    },
  },
  'partition workers': {
    pauseMs: 30_000,
    run: (provider) =>
      currentPartitions(provider).run({
        own: (_, stop) => untilAborted(stop),
        signal: AbortSignal.timeout(randomInt(10_000, 50_000)),
      }),
  },
  campaigns: { pauseMs: 20_000, run: campaign },
  'event readers': { pauseMs: 20_000, run: readEvents },
  'rounds of queries': { pauseMs: 10_000, run: query },
};

export async function pair(provider: HoldfastProvider): Promise<void> {
  const options = { ...patient, owner: newName('owner'), metadata: newName('metadata') };
  await (await provider.acquireLock(newName('pair'), options)).release();
}

async function cancelWait(provider: HoldfastProvider): Promise<void> {
  const lock = provider.createLock(newName('cancelled'));
  await lock.use(patient, async () => {
    const signal = AbortSignal.timeout(200);
    await lock.acquire({ signal, onQueued: () => undefined }).then(
      (handle) => handle.release(),
      (error: unknown) => (signal.aborted ? undefined : Promise.reject(error)),
    );
  });
}

async function useOtherKinds(provider: HoldfastProvider): Promise<void> {
  await using reader = await provider.acquireUpgradeableReadLock(newName('document'), patient);
  await reader.upgrade(patient);
  await using _permit = await provider.acquireSemaphore(currentName('pool', 60_000), 2, patient);
  const locks = [newName('from'), newName('to')].map((lock) => ({ lock }));
  await provider.useAll(locks, { ...patient, maxHold: 60_000, lockDelay: 1_000 }, () => undefined);
}

/** The names recur, because a register outlives a failed run by design. */
async function useRegister(provider: HoldfastProvider): Promise<void> {
  const name = `register/${randomInt(10)}`;
  await using guard = await provider.acquireLock(`guard/${name}`, patient);
  const register = provider.createRegister(name);
  await register.set(newName('value'), { guard });
  await register.get();
  await register.delete({ guard });
}

async function forceRelease(provider: HoldfastProvider): Promise<void> {
  const name = newName('forced');
  const handle = await provider.acquireLock(name, patient);
  try {
    await provider.forceRelease(name, { actor: newName('actor'), reason: newName('reason') });
  } finally {
    // It reports the loss.
    await handle.release().catch(() => undefined);
  }
}

async function campaign(provider: HoldfastProvider): Promise<void> {
  const election = provider.createElection(currentName('election', 60_000));
  await using leaders = election.observe();
  await leaders.next();
  await using _leadership = await election.campaign(newName('candidate'), patient);
  await pause(3_000);
}

/** Half of the readers wait for events that never come. */
async function readEvents(provider: HoldfastProvider, tally: Tally): Promise<void> {
  const signal = AbortSignal.timeout(10_000);
  const prefix = randomInt(2) === 0 ? '' : newName('unused');
  try {
    for await (const _event of provider.events({ prefix, signal })) tally.add('events read');
  } catch (error) {
    if (!signal.aborted) throw error;
  }
}

async function query(provider: HoldfastProvider): Promise<void> {
  await provider.list({ limit: 100 });
  await provider.inspect(newName('unused'));
  await provider.sessions();
  await provider.members();
  await currentPartitions(provider).assignment();
  provider.metrics();
}
