import { describe, expect, it } from 'vitest';
import { Counts } from './counts.ts';
import { runSeeds } from './seeds.ts';
import { Simulation } from './simulation.ts';
import { storeLoader } from './store-code.ts';

describe('the store on a simulated file system', () => {
  it('keeps its promises and stays healthy after kills and power losses, in seeds that reach every feature', async () => {
    expect((await runSeeds(1, 29, 'pool')).missed).toEqual([]);
  });

  it.for(['threads', 'threads without syncs'] as const)('does so with %s, while segments change', async (writer) => {
    const { missed } = await runSeeds(1, 10, writer);

    for (const feature of ['power loss', 'new term or vote', 'segment added', 'segment removed']) {
      expect(missed).not.toContain(feature);
    }
  });

  it('makes the same calls whenever a seed runs', async () => {
    const load = await storeLoader();
    const [first, second] = [new Simulation(14, load, new Counts()), new Simulation(14, load, new Counts())];

    await first.run();
    await second.run();

    expect(first.history.length).toBeGreaterThan(500);
    expect(second.history).toEqual(first.history);
  });
});
