import { Mutex } from '../../../src/facades/mutex.ts';
import type { AcquireOptions, HoldfastProvider, QueuePlace } from '../../../src/index.ts';
import { makeCall } from '../../combinations/call-rules.ts';
import { type Scenario, scenario } from '../scenario.ts';
import type { Script } from '../script.ts';
import type { Handle, SweepWorld } from '../sweep-world.ts';

/** Asks for the lock `x`. */
type Take = (provider: HoldfastProvider) => Promise<Handle | null>;

const exclusive: Take = (p) => p.acquireLock('x');
const write: Take = (p) => p.acquireWriteLock('x');
const allPermits: Take = (p) => p.acquireSemaphore('x', 2, { permits: 2 });
const both = [{ lock: 'x' }, { lock: 'y' }];

/** By call: how it asks, and how the rival does. */
const takes: Readonly<Record<string, readonly [Take, Take]>> = {
  'provider.acquireLock': [exclusive, exclusive],
  'provider.tryAcquireLock': [(p) => p.tryAcquireLock('x'), exclusive],
  'provider.acquireReadLock': [(p) => p.acquireReadLock('x'), write],
  'provider.tryAcquireReadLock': [(p) => p.tryAcquireReadLock('x'), write],
  'provider.acquireUpgradeableReadLock': [(p) => p.acquireUpgradeableReadLock('x'), write],
  'provider.tryAcquireUpgradeableReadLock': [(p) => p.tryAcquireUpgradeableReadLock('x'), write],
  'provider.acquireWriteLock': [write, write],
  'provider.tryAcquireWriteLock': [(p) => p.tryAcquireWriteLock('x'), write],
  'provider.acquireSemaphore': [(p) => p.acquireSemaphore('x', 2), allPermits],
  'provider.tryAcquireSemaphore': [(p) => p.tryAcquireSemaphore('x', 2), allPermits],
  'provider.acquireAll': [(p) => p.acquireAll(both), exclusive],
  'provider.tryAcquireAll': [(p) => p.tryAcquireAll(both), exclusive],
  'DistributedLock.acquire': [(p) => p.createLock('x').acquire({ maxHold: 60_000 }), exclusive],
  'DistributedLock.acquire, with localHandOff': [(p) => p.createLock('x').acquire({ localHandOff: true }), exclusive],
  'DistributedLock.tryAcquire': [(p) => p.createLock('x').tryAcquire(), exclusive],
  'DistributedReaderWriterLock.acquireRead': [(p) => p.createReaderWriterLock('x').acquireRead(), write],
  'DistributedReaderWriterLock.tryAcquireRead': [(p) => p.createReaderWriterLock('x').tryAcquireRead(), write],
  'DistributedReaderWriterLock.acquireUpgradeableRead': [
    (p) => p.createReaderWriterLock('x').acquireUpgradeableRead(),
    write,
  ],
  'DistributedReaderWriterLock.tryAcquireUpgradeableRead': [
    (p) => p.createReaderWriterLock('x').tryAcquireUpgradeableRead(),
    write,
  ],
  'DistributedReaderWriterLock.acquireWrite': [(p) => p.createReaderWriterLock('x').acquireWrite(), write],
  'DistributedReaderWriterLock.tryAcquireWrite': [(p) => p.createReaderWriterLock('x').tryAcquireWrite(), write],
  'DistributedSemaphore.acquire': [(p) => p.createSemaphore('x', 2).acquire(), allPermits],
  'DistributedSemaphore.tryAcquire': [(p) => p.createSemaphore('x', 2).tryAcquire(), allPermits],
  'Election.campaign': [
    (p) => p.createElection('x').campaign('caller'),
    (p) => p.createElection('x').campaign('rival'),
  ],
  'Mutex.acquire': [async (p) => (await new Mutex(p, 'x').acquire()).handle, exclusive],
  'Mutex.tryAcquire': [async (p) => (await new Mutex(p, 'x').tryAcquire())?.handle ?? null, exclusive],
};

const acquiring = (world: SweepWorld, take: Take, conflict: Take): Script<Handle | null> => ({
  call: () => world.own(take(world.caller)),
  rival: () => world.keep(conflict(world.rival)),
  effects: world.timesOfCaller('granted', 'x'),
  claims: (handle) => handle !== null,
  wrongResult: (handle) => handle === null && !world.hasRivalBegun && 'finds a free lock busy',
});

/** The rival holds the lock first, and releases it when the caller is queued. */
async function queueing(world: SweepWorld, take: Take, conflict: Take): Promise<Script<Handle | null>> {
  const first = await world.keep(conflict(world.rival));
  const isDue = (): boolean => world.isQueued(world.callerProcess) || world.hasRivalBegun;
  world.beside(() => world.history.when(isDue).then(() => first?.release()));
  return acquiring(world, take, conflict);
}

const queued = ['provider.acquireLock', 'provider.acquireReadLock', 'provider.acquireSemaphore', 'provider.acquireAll'];

/** A sticky hold whose secret the caller knows beforehand. */
const sticky: AcquireOptions = { sticky: true, secret: '0'.repeat(32) };

/** The calls that return a handle of a new hold. */
export const acquires: readonly Scenario[] = [
  ...Object.entries(takes).flatMap(([name, [take, conflict]]) => [
    scenario(name, (world) => acquiring(world, take, conflict)),
    ...(queued.includes(name) ? [scenario(`${name}, in the queue`, (world) => queueing(world, take, conflict))] : []),
  ]),
  scenario('provider.acquireLock, without a session', (world) => acquiring(world, exclusive, exclusive), {
    isFirstCall: true,
  }),
  scenario('provider.acquireLock, sticky', (world) => ({
    ...acquiring(
      world,
      (p) => p.acquireLock('x', sticky),
      (p) => p.tryAcquireLock('x'),
    ),
    exceptions: ['outlivesSession'],
  })),
  scenario('provider.acquireLock, reentrant', async (world) => {
    const options = { owner: 'task', reentrant: true };
    const outer = await world.own(world.caller.acquireLock('x', options));
    return {
      call: () => world.own(world.caller.acquireLock('x', options)),
      rival: () => world.keep(exclusive(world.rival)),
      effects: world.timesOfCaller('granted', 'x'),
      claims: () => false,
      wrongResult: ({ fencingToken }) => fencingToken !== outer.fencingToken && 'gets another hold',
      finishesInGrace: () => true,
    };
  }),
  scenario('DistributedSemaphore.acquire, with followLimit', async (world) => {
    await world.rival.changeSemaphoreLimit('x', 2);
    return acquiring(world, (p) => p.createSemaphore('x', 4, { followLimit: true }).acquire(), allPermits);
  }),
  scenario('provider.acquireSemaphore, with another limit', async (world) => {
    await world.rival.changeSemaphoreLimit('x', 2);
    // Programs add fields to an error before they pass it on.
    const take: Take = (p) =>
      p
        .acquireSemaphore('x', 4)
        .catch((error: unknown) => Promise.reject(Object.assign(Object(error), { semaphore: 'x' })));
    return { ...acquiring(world, take, allPermits), failsWith: 'SEMAPHORE_LIMIT' };
  }),
  scenario('Mutex.waitForUnlock', (world) => ({
    call: () => new Mutex(world.caller, 'x').waitForUnlock(),
    rival: () => world.keep(exclusive(world.rival)),
    effects: world.timesOfCaller('granted', 'x'),
  })),
  scenario('QueuePlace.refresh', async (world) => {
    await world.keep(exclusive(world.rival));
    const place = await new Promise<QueuePlace>((onQueued) => {
      const start = () => world.caller.acquireLock('x', { onQueued }).then((handle) => handle[Symbol.asyncDispose]());
      makeCall(world, world.callerProcess, { kind: 'acquire', names: ['x'], text: 'waits for x', start });
    });
    return {
      call: () => place.refresh(),
      rival: () => world.keep(exclusive(world.rival)),
      wrongResult: (position) =>
        position !== 1 && !(position === null && world.hadFaults) && `gives the position ${position}`,
    };
  }),
];
