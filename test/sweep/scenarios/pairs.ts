import type { HoldReference } from '../../../src/index.ts';
import { always, byCaller, type Scenario, scenario } from '../scenario.ts';
import type { Attempt } from '../script.ts';
import type { SweepWorld } from '../sweep-world.ts';
import { type Feature, features, variants, working } from './features.ts';

const nothing = async (): Promise<void> => undefined;

/** Each feature by itself. The rival makes the same call. */
export const sharedWork: readonly Scenario[] = [...features, ...variants].map((feature) =>
  scenario(feature.name, (world) => {
    const attempt = working(world, feature, 'x', () => world.sleep(2));
    const isOnce = feature.name === 'provider.oncePerTick';
    let isRivalsWorkDone = false;
    const work = async (): Promise<void> => {
      isRivalsWorkDone = true;
    };
    return {
      ...attempt,
      rival: () => feature.run(world.rival, 'x', work),
      effects: () => (attempt.effects?.() ?? 0) * (isOnce && isRivalsWorkDone ? 2 : 1),
      wrongResult: (result) =>
        feature.kind === 'shared' &&
        Object(result).ran === isRivalsWorkDone &&
        'and its rival have not run the work once',
    };
  }),
);

/** What work calls, about the name `y`. */
interface Inner {
  readonly name: string;
  readonly attempt: (world: SweepWorld, guard: HoldReference) => Attempt;
  readonly rival: (world: SweepWorld) => Promise<unknown>;
}

const innerOf = (feature: Feature): Inner => ({
  name: feature.name.replace(/,.*/, ''),
  attempt: (world) => ({ ...working(world, feature, 'y', nothing), finishesInGrace: () => feature.kind !== 'loop' }),
  rival: ({ rival }) => feature.run(rival, 'y', nothing),
});

/** The features that have no callback. */
const plainCalls: readonly Inner[] = [
  {
    name: 'DistributedLease.tryAcquire',
    attempt: ({ caller, history }) => ({
      call: () => caller.createLease('y', 'caller').tryAcquire({ ttl: 60_000 }),
      effects: history.timesOf(({ event }) => event.kind === 'granted' && event.name === 'y'),
      finishesInGrace: always,
      exceptions: ['outlivesSession'],
    }),
    rival: ({ rival }) => rival.createLease('y', 'caller').release(),
  },
  {
    name: 'DistributedRegister.set',
    attempt: ({ caller, history }, guard) => ({
      call: () => caller.createRegister('y').set('caller', { guard }),
      effects: history.timesThat(({ views }) => views.register('y')?.value === 'caller'),
      finishesInGrace: always,
      stoppedWith: ['FENCED'],
    }),
    rival: ({ rival }) => rival.createLock('y').use((guard) => rival.createRegister('y').set('rival', { guard })),
  },
  {
    name: 'provider.forceRelease',
    attempt: ({ caller, history }) => ({
      call: () => caller.forceRelease('y', byCaller),
      effects: history.timesOf(({ event }) => event.kind === 'lost' && event.name === 'y'),
      claims: (result) => Object(result).count > 0,
      finishesInGrace: always,
    }),
    rival: ({ rival }) => rival.acquireLock('y').then((handle) => handle.releaseQuietly()),
  },
  {
    name: 'provider.inspect',
    attempt: ({ caller }) => ({ call: () => caller.inspect('y'), finishesInGrace: always }),
    rival: ({ rival }) => rival.createLock('y').use(nothing),
  },
];

/** The moments begin when the work of `outer` calls `inner`. Without an owner, a grace period may refuse that call. */
function pair(outer: Feature, inner: Inner, owner: string | undefined): Scenario {
  const name = `${outer.name.replace(/,.*/, '')}, whose work${owner === undefined ? ' has no owner and' : ''} calls ${inner.name}`;
  return scenario(name, async (world) => {
    const [begun, gate] = [opening(), opening()];
    const attempt = working(world, outer, 'x', async ({ fencingToken: token }) => {
      if (attempt.runs() > 1) return;
      begun.open();
      await gate.opened;
      await world.sleep(0);
      const made = inner.attempt(world, { name: outer.lockOf?.('x') ?? 'x', token });
      const called = world.make(inner.name, owner === undefined ? { ...made, finishesInGrace: () => false } : made);
      await (attempt.hasWorked?.() === true ? called : called.catch(() => undefined));
    });
    const called = owner === undefined ? attempt.call() : world.caller.withOwner(owner, () => attempt.call());
    await Promise.race([begun.opened, called]);
    return {
      ...attempt,
      call: () => {
        gate.open();
        return called;
      },
      rival: () => inner.rival(world),
      // If the inner call is broken off, that is reported for it.
      finishesInGrace: () => false,
    };
  });
}

function opening(): { readonly opened: Promise<void>; readonly open: () => void } {
  let open = (): void => undefined;
  const opened = new Promise<void>((resolve) => {
    open = resolve;
  });
  return { opened, open };
}

const inners: readonly Inner[] = [...features.map(innerOf), ...plainCalls];

/** Inside the callback of each feature, each feature is called. */
export const pairs: readonly Scenario[] = features.flatMap((outer) =>
  inners.map((inner) => ({ ...pair(outer, inner, 'task'), isPair: true })),
);

const passOnErrors = ['DistributedLock.use', 'WebLocks.request', 'provider.oncePerTick', 'provider.singleFlight'];

/** A grace period refuses the inner call, also just as it is granted, and the outer one passes that error on. */
export const refusedWork: readonly Scenario[] = features
  .filter(({ name }) => passOnErrors.includes(name))
  .flatMap((outer) => inners.slice(0, 1).map((inner) => pair(outer, inner, undefined)));
