import type { Mutant } from './mutant.ts';

const ticks = { tests: ['test/testing/ticks.test.ts'] };
const simulated = { tests: ['test/sim/fleet/scenarios/shared-jobs.test.ts'] };

/** Bugs of scheduled jobs. */
export const tickMutants: readonly Mutant[] = [
  {
    id: 'tick-not-read-again',
    guard: 'a job checks again whether its slot is done once it has the lock',
    in: 'SlotRecord',
    find: 'if (record.has(due))',
    plant: 'if (record.has(0))',
    killer: simulated,
  },
  {
    id: 'tick-done-too-early',
    guard: 'a job that runs at least once is done only after its work',
    in: 'SlotRecord',
    find: "if (at === 'start') await",
    plant: 'await',
    killer: simulated,
  },
  {
    id: 'tick-start-not-recorded',
    guard: 'a job that runs at most once is recorded before its work',
    in: 'SlotRecord',
    find: "if (at === 'start') await",
    plant: 'if (due === 0) await',
    killer: simulated,
  },
  {
    id: 'tick-forgotten-runs',
    guard: 'a slot that is no longer remembered does not run again',
    in: 'SlotRecord',
    find: 'this.#done.length >= slotsMax',
    plant: 'this.#done.length > slotsMax',
    killer: ticks,
  },
  {
    id: 'tick-overtaken',
    guard: 'a call that waits keeps its place in the queue',
    in: 'SlotRecord',
    find: 'timeout: waitMs,',
    plant: 'timeout: Math.min(pollMs, leftMs),',
    killer: ticks,
  },
  {
    id: 'tick-repeated-by-call',
    guard: 'a call propagates the error of its work',
    in: 'SlotRecord',
    find: 'hasBegun = true',
    plant: 'hasBegun = false',
    killer: ticks,
  },
];
