import { byRival, type Scenario, scenario } from '../scenario.ts';
import type { SweepWorld } from '../sweep-world.ts';

const ofRival = { owner: 'nightly-report', metadata: 'order 4711' } as const;

const harmless = ({ rival }: SweepWorld): Promise<unknown> => rival.inspect('x');

/** Calls whose errors are about another holder or an administrator. */
export const conflicts: readonly Scenario[] = [
  scenario('provider.acquireLock, which times out', async (world) => {
    await world.keep(world.rival.acquireLock('x', ofRival));
    return {
      call: () => world.own(world.caller.acquireLock('x', { timeout: world.whileMs })),
      rival: () => harmless(world),
      failsWith: 'TIMEOUT',
    };
  }),
  scenario('provider.acquireLock, which closes a cycle', async (world) => {
    const { caller, rival, history } = world;
    await world.own(caller.acquireLock('x', { owner: 'task' }));
    await world.keep(rival.acquireLock('y', ofRival));
    world.beside(() => world.keep(rival.acquireLock('x', ofRival)));
    await history.when(() => world.isQueued(world.processAt(1)));
    return {
      call: () => world.own(caller.acquireLock('y', { owner: 'task' })),
      rival: () => harmless(world),
      failsWith: 'DEADLOCK',
    };
  }),
  scenario('provider.acquireLock, whose session is closed', async (world) => {
    const { caller, rival, history } = world;
    await world.keep(rival.acquireLock('x', ofRival));
    await world.own(caller.acquireLock('y'));
    const session = history.table.views.inspect('y')?.holders[0]?.session ?? 0;
    const isDue = (): boolean => world.isQueued(world.callerProcess) || world.hasRivalBegun;
    world.beside(() => history.when(isDue).then(() => rival.closeSession(session, byRival)));
    return {
      call: () => world.own(caller.acquireLock('x')),
      rival: () => harmless(world),
      failsWith: 'SESSION_EXPIRED',
    };
  }),
  scenario('DistributedRegister.set, below a later token', async (world) => {
    const { caller, rival } = world;
    const guard = await world.own(caller.acquireLock('x'));
    await rival.createRegister('r').set('later', { guard: await world.keep(rival.acquireLock('y')) });
    return {
      call: () => caller.createRegister('r').set('earlier', { guard }),
      rival: () => harmless(world),
      failsWith: 'FENCED',
    };
  }),
  scenario('provider.inspect, after another process has attached a hold', async (world) => {
    const { ticket = { name: '', secret: '' } } = await world.own(
      world.caller.acquireLock('x', { transferable: true }),
    );
    await world.keep(world.rival.attachLock(ticket));
    return { call: () => world.caller.inspect('x'), rival: () => harmless(world) };
  }),
];
