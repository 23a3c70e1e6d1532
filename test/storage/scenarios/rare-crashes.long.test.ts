import { expect, it } from 'vitest';
import { Counts } from '../simulation/counts.ts';
import { scripted } from '../simulation/process-plan.ts';
import { rareCrashes } from '../simulation/rare-crashes.ts';
import { type Setting, settingOf } from '../simulation/setting.ts';
import { Simulation } from '../simulation/simulation.ts';
import { storeLoader } from '../simulation/store-code.ts';

const seeds = [
  ['pool', 48],
  ['threads', 3],
  ['threads without syncs', 3],
] as const;
const runs = seeds.flatMap(([writer, length]) => Array.from({ length }, (_, at) => ({ writer, seed: at + 1 })));

it.each(Object.entries(rareCrashes))('the store keeps its promises and stays healthy after %s', async (_, scripts) => {
  const load = await storeLoader();
  let crashesMax = 0;
  for (const { writer, seed } of runs) {
    const usual = settingOf(seed, writer);
    const setting: Setting = { ...usual, drive: { ...usual.drive, interrupted: 'partial' } };
    const simulation = new Simulation(seed, load, new Counts(), setting);

    await simulation.run(scripts.map(scripted));

    crashesMax = Math.max(crashesMax, simulation.history.filter((line) => line === '--- crash').length);
  }

  // Otherwise the store no longer makes a change that a script waits for.
  expect(crashesMax).toBe(scripts.filter(({ after }) => after !== undefined).length);
});
