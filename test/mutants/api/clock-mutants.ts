import type { Mutant } from '../mutant.ts';

const signs = { tests: ['test/platform/pause-signs.test.ts'] };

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
    id: 'whole-uptime-by-chance',
    guard: 'an uptime that is whole by chance does not hide a suspend',
    in: 'SessionLiveness',
    find: 'this.#isUptimeWhole &&= Number.isInteger(uptime);',
    plant: 'this.#isUptimeWhole = Number.isInteger(uptime);',
    killer: signs,
  },
];
