import { Mutex } from '../../../src/facades/mutex.ts';
import type { DistributedRegister, HoldfastProvider, HoldReference, ReaderWriterHandle } from '../../../src/index.ts';
import { always, byCaller, byRival, type Scenario, scenario } from '../scenario.ts';
import type { Script } from '../script.ts';
import type { Handle, SweepWorld } from '../sweep-world.ts';

type Take<H> = (provider: HoldfastProvider) => Promise<H>;

const long = { maxHold: 60_000 };

/** The rival asks for the lock `x`, whatever its kind. */
function rivalOf(world: SweepWorld): () => Promise<unknown> {
  const { rival } = world;
  const kind = world.history.table.views.inspect('x')?.kind;
  if (kind === 'semaphore') return () => world.keep(rival.acquireSemaphore('x', 1));
  return () => world.keep(kind === 'exclusive' ? rival.acquireLock('x') : rival.acquireWriteLock('x'));
}

/** A call of a handle of the lock `x`. A grace period lets a holder make it. */
const ofHandle = <H extends Handle, T>(
  name: string,
  take: Take<H>,
  script: (handle: H, world: SweepWorld) => Omit<Script<T>, 'rival'>,
): Scenario =>
  scenario(name, async (world) => {
    const handle = await world.own(take(world.caller));
    return { rival: rivalOf(world), finishesInGrace: always, ...script(handle, world) };
  });

/** An unconfirmed release at the end of a block is no error, so its result does not tell. */
const releasing = <H extends Handle>(
  name: string,
  take: Take<H>,
  release: (handle: H) => PromiseLike<unknown>,
): Scenario =>
  ofHandle(name, take, (handle, world) => ({
    call: async () => await release(handle),
    effects: world.timesOfCaller('released', 'x'),
    claims: () => (name.endsWith('[asyncDispose]') && world.hadFaults ? undefined : true),
  }));

interface AnyHandle extends Handle, AsyncDisposable {
  extend(ms: number): Promise<unknown>;
  verify(): Promise<boolean>;
}

const handleKinds: Readonly<Record<string, Take<AnyHandle>>> = {
  LockHandle: (p) => p.acquireLock('x', long),
  ReaderWriterHandle: (p) => p.acquireReadLock('x', long),
  SemaphoreHandle: (p) => p.acquireSemaphore('x', 1, long),
  CompositeHandle: (p) => p.acquireAll([{ lock: 'x' }, { lock: 'y' }], long),
  Leadership: (p) => p.createElection('x').campaign('caller', long),
};

/** Counts how often the time limit of the hold or lease `x` is moved from now on. */
function extensionsOf({ history }: SweepWorld): () => number {
  const token = history.table.views.inspect('x')?.holders[0]?.token;
  const samples = history.watch(
    (table) => [...table.timeLimits.running].find((limit) => limit.token === token)?.extensions ?? 0,
  );
  return () => Math.max(...samples.map(({ value }) => value)) - (samples[0]?.value ?? 0);
}

const ofEveryHandle = Object.entries(handleKinds).flatMap(([type, take]) => [
  releasing(`${type}.release`, take, (handle) => handle.release()),
  releasing(`${type}.[asyncDispose]`, take, (handle) => handle[Symbol.asyncDispose]()),
  ofHandle(`${type}.extend`, take, (handle, world) => ({
    call: () => handle.extend(90_000),
    effects: extensionsOf(world),
  })),
  ofHandle(`${type}.verify`, take, (handle, world) => {
    const losses = world.timesOfCaller('lost', 'x');
    return {
      call: () => handle.verify(),
      wrongResult: (isCurrent: boolean) => !isCurrent && losses() === 0 && 'denies a hold that has not ended',
    };
  }),
]);

const upgradeable: Take<ReaderWriterHandle> = (p) => p.acquireUpgradeableReadLock('x');

const converting = (
  name: string,
  take: Take<ReaderWriterHandle>,
  convert: (handle: ReaderWriterHandle) => Promise<unknown>,
): Scenario =>
  ofHandle(name, take, (handle, world) => ({
    call: () => convert(handle),
    effects: world.timesOfCaller('converted', 'x'),
  }));

const ofSomeHandles: readonly Scenario[] = [
  converting('ReaderWriterHandle.upgrade', upgradeable, (handle) => handle.upgrade()),
  converting('ReaderWriterHandle.tryUpgrade', upgradeable, (handle) => handle.tryUpgrade()),
  converting(
    'ReaderWriterHandle.downgrade',
    (p) => p.acquireWriteLock('x'),
    (handle) => handle.downgrade('read'),
  ),
  releasing(
    'Leadership.resign',
    (p) => p.createElection('x').campaign('caller'),
    (leadership) => leadership.resign(),
  ),
  ofHandle(
    'Leadership.proclaim',
    (p) => p.createElection('x').campaign('caller'),
    (leadership, world) => ({
      call: () => leadership.proclaim('new'),
      effects: world.timesOfCaller('proclaimed', 'x'),
    }),
  ),
  scenario('Releaser.call', async (world) => ({
    call: await new Mutex(world.caller, 'x').acquire(),
    rival: rivalOf(world),
    effects: world.timesOfCaller('released', 'x'),
    finishesInGrace: always,
  })),
  ...(['provider.close', 'provider.[asyncDispose]'] as const).map((name) =>
    scenario(name, async (world) => {
      const { caller, callerProcess, history } = world;
      await caller.acquireLock('x');
      const ends = history.timesOf(
        ({ event, label }) => event.kind === 'session-ended' && event.end !== 'unknown' && label === callerProcess.host,
      );
      return {
        call: () => (name === 'provider.close' ? caller.close() : caller[Symbol.asyncDispose]()),
        rival: rivalOf(world),
        // If the cluster does not answer, the session expires later.
        wrongResult: () => ends() !== 1 && `has ended ${ends()} sessions`,
        finishesInGrace: always,
      };
    }),
  ),
];

const ttl = { ttl: 60_000 };

/** The rival ends the lease `x` if it can, and takes it under another id. */
function leasing<T>(world: SweepWorld, script: Omit<Script<T>, 'rival'>): Script<T> {
  let token: number | undefined;
  return {
    rival: async () => {
      await world.rival.createLease('x', 'first').release();
      token = (await world.rival.createLease('x', 'rival').tryAcquire(ttl))?.fencingToken;
    },
    survives: () => token === undefined || world.history.table.views.isCurrent({ name: 'x', token }),
    exceptions: ['outlivesSession'],
    ...script,
  };
}

const leases: readonly Scenario[] = [
  scenario('DistributedLease.tryAcquire', (world) =>
    leasing(world, {
      call: () => world.caller.createLease('x', 'first').tryAcquire({ ttl: 70_000 }),
      // Its time tells it from the rival's lease.
      effects: world.history.timesThat(({ views }) => (views.leaseAt('x')?.ms ?? 0) >= 70_000),
      claims: (term) => term !== null,
    }),
  ),
  scenario('DistributedLease.extend', async (world) => {
    const lease = world.caller.createLease('x', 'first');
    await lease.tryAcquire(ttl);
    return leasing(world, {
      call: () => lease.extend({ ttl: 90_000 }),
      effects: extensionsOf(world),
      claims: (term) => term !== null,
    });
  }),
  scenario('DistributedLease.release', async (world) => {
    const lease = world.caller.createLease('x', 'first');
    await lease.tryAcquire(ttl);
    let token: number | undefined;
    return {
      call: () => lease.release(),
      // The same id takes the lease again.
      rival: async () => {
        token = (await world.rival.createLease('x', 'first').tryAcquire(ttl))?.fencingToken;
      },
      effects: world.history.timesOf(({ event }) => event.kind === 'released' && event.name === 'x'),
      claims: (wasHeld: boolean) => wasHeld,
      survives: () => token !== undefined && world.history.table.views.isCurrent({ name: 'x', token }),
      exceptions: ['outlivesSession'],
    };
  }),
  scenario('DistributedLease.release, and tryAcquire in the same turn', async (world) => {
    const lease = (id: string) => world.caller.createLease('x', id);
    await lease('first').tryAcquire(ttl);
    return {
      call: async () => (await Promise.all([lease('first').release(), lease('second').tryAcquire(ttl)]))[1],
      rival: () => world.rival.createLease('x', 'rival').release(),
      effects: world.history.timesOf(({ event }) => event.kind === 'granted' && event.name === 'x'),
      claims: () => undefined,
      wrongResult: (term) => term === null && 'is overtaken by the later call',
      exceptions: ['outlivesSession'],
    };
  }),
];

/** The rival steals the caller's guard, and writes the register `r`. */
const writing = <T>(
  name: string,
  write: (register: DistributedRegister, guard: HoldReference, version: number) => Promise<T>,
  written: string | undefined,
  claims: (result: T) => boolean = always,
): Scenario =>
  scenario(name, async (world) => {
    const { caller, rival, history } = world;
    const guard = await world.own(caller.acquireLock('x'));
    const { version } = await caller.createRegister('r').set('first', { guard });
    return {
      call: () => write(caller.createRegister('r'), guard, version),
      rival: async () =>
        rival.createRegister('r').set('rival', { guard: await world.keep(rival.stealLock('x', byRival)) }),
      effects: history.timesThat(({ views }) => views.register('r')?.value === written),
      claims,
      wrongResult: () => (history.table.views.register('r')?.version ?? 0) > version + 2 && 'has written twice',
      survives: () => history.table.views.register('r')?.value === 'rival',
      stoppedWith: ['FENCED'],
      finishesInGrace: always,
    };
  });

const registers: readonly Scenario[] = [
  writing('DistributedRegister.set', (register, guard) => register.set('caller', { guard }), 'caller'),
  writing(
    'DistributedRegister.compareAndSet',
    (register, guard, version) => register.compareAndSet(version, 'caller', { guard }),
    'caller',
    ({ written }) => written,
  ),
  writing(
    'DistributedRegister.delete',
    (register, guard) => register.delete({ guard }),
    undefined,
    (existed) => existed,
  ),
];

/** The rival holds `x`. Its conflicting call releases the lock, and acquires it again. */
const operating = <T>(
  name: string,
  take: Take<Handle>,
  script: (world: SweepWorld) => Pick<Script<T>, 'call' | 'claims' | 'effects'>,
): Scenario =>
  scenario(name, async (world) => {
    const first = await take(world.rival);
    const isByCaller = ({ event }: { readonly event: object }): boolean =>
      String(Object(event).by?.actor).endsWith(byCaller.actor);
    return {
      rival: () =>
        first
          .release()
          .catch(() => undefined)
          .then(() => world.keep(take(world.rival))),
      effects: world.history.timesOf((past) => isByCaller(past) && past.event.kind !== 'session-ended'),
      ...script(world),
    };
  });

const exclusive: Take<Handle> = (p) => p.acquireLock('x');
const counted = ({ count }: { readonly count: number }): boolean => count > 0;

const operators: readonly Scenario[] = [
  operating('provider.forceRelease', exclusive, ({ caller }) => ({
    call: () => caller.forceRelease('x', byCaller),
    claims: counted,
  })),
  operating('provider.requestRevoke', exclusive, ({ caller }) => ({
    call: () => caller.requestRevoke('x', byCaller),
    claims: counted,
  })),
  operating('provider.stealLock', exclusive, (world) => ({
    call: () => world.own(world.caller.stealLock('x', byCaller)),
    effects: world.timesOfCaller('granted', 'x'),
  })),
  operating(
    'provider.stealWriteLock',
    (p) => p.acquireReadLock('x'),
    (world) => ({
      call: () => world.own(world.caller.stealWriteLock('x', byCaller)),
      effects: world.timesOfCaller('granted', 'x'),
    }),
  ),
  operating('provider.closeSession', exclusive, ({ caller, history }) => {
    const session = history.table.views.inspect('x')?.holders[0]?.session ?? 0;
    return {
      call: () => caller.closeSession(session, byCaller),
      effects: history.timesOf(({ event }) => event.kind === 'session-ended' && event.by !== undefined),
      claims: (existed: boolean) => existed,
    };
  }),
  scenario('provider.attachLock', async (world) => {
    const { ticket = { name: '', secret: '' } } = await world.rival.acquireLock('x', { transferable: true });
    return {
      call: () => world.own(world.caller.attachLock(ticket)),
      rival: () => world.keep(world.rival.attachLock(ticket).catch(() => null)),
      effects: world.timesOfCaller('granted', 'x'),
      stoppedWith: ['NOT_HELD'],
      exceptions: ['attachedWithoutHandle'],
    };
  }),
  scenario('provider.changeSemaphoreLimit', ({ caller, rival, history }) => ({
    call: () => caller.changeSemaphoreLimit('x', 2),
    rival: () => rival.changeSemaphoreLimit('x', 3),
    effects: history.timesThat(({ views }) => views.limitOf('x') === 2),
    survives: () => history.table.views.limitOf('x') === 3,
  })),
];

/** The calls that change a hold, a lease, a register or the locks of others. */
export const changes: readonly Scenario[] = [...ofEveryHandle, ...ofSomeHandles, ...leases, ...registers, ...operators];
