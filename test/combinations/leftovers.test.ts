import { expect, it } from 'vitest';
import { Call } from './call.ts';
import { Hold } from './hold.ts';
import { allLeftovers, checkSettled } from './leftovers.ts';
import { beginSmallWorld } from './small-world.ts';

/** The cluster has a hold of which the world knows nothing yet. */
async function worldWithHold() {
  const world = await beginSmallWorld();
  const process = world.processAt(0);
  const handle = await world.settle(process.provider.acquireLock('left'));
  const call = new Call(world.journal, process, 'call', { kind: 'acquire', names: ['left'] });
  world.calls.push(call);
  return { world, handle, call };
}

it('a hold is left over once the call that could explain it has settled', async () => {
  const { world, call } = await worldWithHold();
  expect(allLeftovers(world)).toEqual([]);

  call.ended = world.journal.moment();
  checkSettled(world, call);

  expect(allLeftovers(world)).toHaveLength(1);
  expect([...world.journal.violations.keys()]).toEqual(['left-by-call']);
});

it('a hold is left over once the release of its handle has settled', async () => {
  const { world, handle, call } = await worldWithHold();
  call.ended = world.journal.moment();
  const hold = new Hold('hold', call, handle, { nowMs: world.now, moment: call.ended });
  world.holds.push(hold);
  expect(allLeftovers(world)).toEqual([]);

  hold.isSettled = true;

  expect(allLeftovers(world)).toEqual(['the cluster still has hold']);
});
