import type { Mutant } from '../mutant.ts';

const signs = { tests: ['test/platform/pause-signs.test.ts'] };
const times = { tests: ['test/table/shown-times.test.ts'] };
const shown = { tests: ['test/node/state/shown-times.test.ts'] };

/** Bugs of clocks that show too much, or too little. */
export const clockMutants: readonly Mutant[] = [
  {
    id: 'clock-of-the-test',
    guard: 'a test that fakes the timers of its process does not stop a node',
    in: 'systemClock',
    find: 'export const systemClock: Clock = clockOf(unpatchedTimers);',
    plant:
      'export const systemClock: Clock = clockOf({ ...unpatchedTimers, setTimeout: (...all) => globalThis.setTimeout(...all) });',
    killer: { tests: ['test/platform/fake-timers.test.ts'] },
  },
  {
    id: 'time-of-the-table-shown',
    guard: 'one clock that ran ahead does not distort the times of all later entries',
    in: 'Table',
    find: 'this.#state.aheadMs = counters.time - stamp;',
    plant: 'this.#state.aheadMs = 0;',
    killer: times,
  },
  {
    id: 'time-to-come-shown',
    guard: 'no time is shown that is later than the present',
    in: 'shown',
    find: 'Math.min(at - aheadMs, present);',
    plant: 'Math.max(at - aheadMs, Math.min(0, present));',
    killer: times,
  },
  {
    id: 'event-of-a-time-to-come',
    guard: 'no event has a time in the future',
    in: 'notLaterThan',
    find: 'answer.events.every(({ time }) => time <= present)',
    plant: 'answer.events.every(({ time }) => time <= present * 2)',
    killer: shown,
  },
  {
    id: 'whole-uptime-by-chance',
    guard: 'an uptime that is whole by chance does not hide a suspend',
    in: 'SessionLease',
    find: 'this.#isUptimeWhole &&= Number.isInteger(uptime);',
    plant: 'this.#isUptimeWhole = Number.isInteger(uptime);',
    killer: signs,
  },
];
