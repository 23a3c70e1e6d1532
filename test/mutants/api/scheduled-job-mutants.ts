import type { Mutant } from '../mutant.ts';

const ticks = { tests: ['test/testing/ticks.long.test.ts'] };
const simulated = { tests: ['test/sim/fleet/scenarios/shared-jobs.long.test.ts'] };

/** Bugs of scheduled jobs. */
export const scheduledJobMutants: readonly Mutant[] = [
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
    find: "if (at === 'start') {",
    plant: '{',
    killer: simulated,
  },
  {
    id: 'tick-start-not-recorded',
    guard: 'a job that runs at most once is recorded before its work',
    in: 'SlotRecord',
    find: "if (at === 'start') {",
    plant: 'if (due === 0) {',
    killer: simulated,
  },
  {
    id: 'tick-forgotten-runs',
    guard: 'a slot that is no longer remembered does not run again',
    in: 'SlotRecord',
    find: 'this.done.length >= slotsMax',
    plant: 'this.done.length > slotsMax',
    killer: ticks,
  },
  {
    id: 'tick-overtaken',
    guard: 'a call that waits keeps its place in the queue',
    in: 'SlotRecord',
    find: 'timeout: wait.leftMs,',
    plant: 'timeout: pollMs,',
    killer: ticks,
  },
  {
    id: 'tick-skips-own-slot',
    guard: 'a call that skips overlaps still waits for a holder of its own slot',
    in: 'SlotRecord',
    find: '[tick.due, ...(',
    plant: '[0, ...(',
    killer: ticks,
  },
];
