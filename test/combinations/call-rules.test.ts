import { expect, it } from 'vitest';
import { Call } from './call.ts';
import { checkFailure } from './call-rules.ts';
import { Hold } from './hold.ts';
import { expectResult } from './hold-rules.ts';
import { beginSmallWorld } from './small-world.ts';

it.each([
  { code: 'LOCK_LOST', maxHold: 1_000, afterMs: 1_000, release: 'open', rules: [] },
  { code: 'LOCK_LOST', maxHold: 1_000, afterMs: 1_000, release: 'confirmed', rules: ['wrong-error'] },
  { code: 'LOCK_LOST', maxHold: 1_000, afterMs: 1_000, release: 'lost', rules: [] },
  { code: 'NOT_HELD', maxHold: 1_000, afterMs: 1_000, release: 'open', rules: ['wrong-error'] },
  { code: 'LOCK_LOST', maxHold: 1_000, afterMs: 100, release: 'open', rules: ['wrong-error'] },
  { code: 'LOCK_LOST', maxHold: undefined, afterMs: 1_000, release: 'open', rules: ['wrong-error'] },
])(
  '$code for a reentry at the end of a use with maxHold $maxHold, after $afterMs ms, with the release $release, violates $rules',
  async ({ code, maxHold, afterMs, release, rules }) => {
    const world = await beginSmallWorld();
    const { journal } = world;
    const process = world.processAt(0);
    const use = new Call(journal, process, 'use', { kind: 'use', names: ['x'], terms: maxHold ? { maxHold } : {} });
    const handle = await world.settle(process.provider.acquireLock('x'));
    const hold = new Hold('hold', use, handle, { nowMs: world.now, moment: journal.moment() });
    world.holds.push(hold);
    hold.endedAtMs = world.now;
    const lost = { code: 'LOCK_LOST', outcome: 'unknown', cause: undefined, message: '' };
    if (release !== 'open') expectResult(world, [hold])(release === 'lost' ? lost : undefined);
    const reentry = new Call(journal, process, 'reentry', { kind: 'acquire', names: ['x'] });
    reentry.mayEnter = hold;
    await world.advance(afterMs);

    checkFailure(world, reentry, { code, outcome: 'unknown', cause: undefined, message: '' }, false);

    expect([...journal.violations.keys()]).toEqual(rules);
  },
);
