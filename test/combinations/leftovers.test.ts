import { expect, it } from 'vitest';
import { Call } from './call.ts';
import { Hold } from './hold.ts';
import { allLeftovers, checkSettled } from './leftovers.ts';
import { beginSmallWorld } from './small-world.ts';

it.each([
  { when: 'during its own backlog', role: 0, afterMs: 0, rules: [] },
  { when: 'after its own backlog', role: 0, afterMs: 500, rules: ['left-by-call'] },
  { when: 'during the backlog of another process', role: 1, afterMs: 0, rules: ['left-by-call'] },
] as const)('a hold that a process leaves behind $when violates $rules', async ({ role, afterMs, rules }) => {
  const world = await beginSmallWorld({ hasSmallBounds: true });
  const { journal } = world;
  const process = world.processAt(role);
  // The world knows of no call or handle that needs this hold.
  await world.settle(process.provider.acquireLock('left'));
  const burst = [...'abcdefgh'].map((name) => world.processAt(0).provider.acquireLock(name));
  expect(await world.until(() => journal.countOf('requests that wait in a lane') > 0, 60_000)).toBe(true);
  await world.advance(afterMs);

  checkSettled(world, new Call(journal, process, 'call', { kind: 'acquire', names: ['left'] }));

  await world.settle(Promise.all(burst));
  expect([...journal.violations.keys()]).toEqual(rules);
});

it.each([
  { call: 'a lost reentry', isReentry: true, code: 'LOCK_LOST', outcome: 'unknown', rules: [] },
  { call: 'an unsent reentry', isReentry: true, code: 'LOCK_LOST', outcome: 'not-applied', rules: ['left-by-call'] },
  { call: 'an aborted reentry', isReentry: true, code: 'CANCELLED', outcome: 'unknown', rules: ['left-by-call'] },
  { call: 'a first acquire', isReentry: false, code: 'LOCK_LOST', outcome: 'unknown', rules: ['left-by-call'] },
])('a hold that $call leaves violates $rules at once, and counts in the ending', async (row) => {
  const { isReentry, code, outcome, rules } = row;
  const world = await beginSmallWorld();
  const { journal } = world;
  const process = world.processAt(0);
  await world.settle(process.provider.acquireLock('left'));
  const call = new Call(journal, process, 'call', { kind: 'acquire', names: ['left'] });
  world.calls.push(call);
  call.enters = isReentry ? { token: 0 } : undefined;
  call.ended = journal.moment();
  call.failure = { code, outcome, cause: undefined, message: '' };

  checkSettled(world, call);

  expect([...journal.violations.keys()]).toEqual(rules);
  expect(allLeftovers(world)).toHaveLength(1);
});

it.each([
  { hold: 'that hold', later: 0, rules: [] },
  { hold: 'another hold', later: 1, rules: ['left-by-call'] },
])('a released hold that stays after a lost reentry of $hold violates $rules at once', async ({ later, rules }) => {
  const world = await beginSmallWorld();
  const { journal } = world;
  const process = world.processAt(0);
  const handle = await world.settle(process.provider.acquireLock('left'));
  const use = new Call(journal, process, 'use', { kind: 'use', names: ['left'] });
  const hold = new Hold('hold', use, handle, { nowMs: world.now, moment: journal.moment() });
  hold.isSettled = true;
  world.holds.push(hold);
  const reentry = new Call(journal, process, 'reentry', { kind: 'acquire', names: ['left'] });
  world.calls.push(reentry);
  reentry.enters = { token: hold.token + later };
  reentry.ended = journal.moment();
  reentry.failure = { code: 'LOCK_LOST', outcome: 'unknown', cause: undefined, message: '' };

  checkSettled(world, use);

  expect([...journal.violations.keys()]).toEqual(rules);
  expect(allLeftovers(world)).toHaveLength(1);
});

it('a lost reentry explains no hold that is left after its own clean-up, even beside a pending query', async () => {
  const world = await beginSmallWorld();
  const { journal } = world;
  const process = world.processAt(0);
  const settle = (name: string) => {
    const call = new Call(journal, process, name, { kind: 'acquire', names: ['left'] });
    call.ended = journal.moment();
    return call;
  };
  const reentry = settle('reentry');
  reentry.enters = { token: 0 };
  reentry.failure = { code: 'LOCK_LOST', outcome: 'unknown', cause: undefined, message: '' };
  world.calls.push(reentry, new Call(journal, process, 'query', { kind: 'query', names: ['left'] }));
  checkSettled(world, settle('clean call'));

  await world.settle(process.provider.acquireLock('left'));
  checkSettled(world, settle('later call'));

  expect([...journal.violations.keys()]).toEqual(['left-by-call']);
});

it('a lost reentry still explains its hold after a further call that could have explained it too', async () => {
  const world = await beginSmallWorld();
  const { journal } = world;
  const process = world.processAt(0);
  const acquire = (name: string) => new Call(journal, process, name, { kind: 'acquire', names: ['left'] });
  const [reentry, pending, other] = [acquire('reentry'), acquire('pending call'), acquire('other call')];
  await world.settle(process.provider.acquireLock('left'));
  reentry.enters = { token: 0 };
  reentry.ended = journal.moment();
  reentry.failure = { code: 'LOCK_LOST', outcome: 'unknown', cause: undefined, message: '' };
  world.calls.push(reentry, pending);
  checkSettled(world, other);

  pending.ended = journal.moment();
  checkSettled(world, pending);

  expect([...journal.violations.keys()]).toEqual([]);
});
