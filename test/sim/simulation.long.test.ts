import { describe, expect, it } from 'vitest';
import { coreLayer } from './core-layer.ts';
import { simulateCores } from './simulate.ts';

/** `npm run sim -- --layer core` runs more seeds, and checks that all kinds of faults and outcomes occur. */
const seeds = 25;

/** The duration depends only on the machine and the number of seeds. */
const timeout = 3_600_000;

describe('Raft cores violate no rule during and after faults', { timeout }, () => {
  it(`in seeds 1 to ${seeds}`, () => {
    for (let seed = 1; seed <= seeds; seed += 1) expect(coreLayer.run(seed, {}).failure?.report).toBeUndefined();
  });
});

describe('a seed determines the whole run', { timeout }, () => {
  it.each([2, 5])('seed %i has the same hash twice', (seed) => {
    const once = simulateCores(seed);
    const again = simulateCores(seed);

    expect(again.hash).toBe(once.hash);
    expect(again.steps).toBe(once.steps);
  });

  it('different seeds have different hashes', () => {
    expect(simulateCores(2).hash).not.toBe(simulateCores(3).hash);
  });
});
