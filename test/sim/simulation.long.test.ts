import { describe, expect, it } from 'vitest';
import { replayCores, reportCores, shrinkCores } from './report.ts';
import { type CoreOutcome, simulateCores } from './simulate.ts';

/** `npm run sim -- --layer core` runs more seeds, and checks that all kinds of faults and outcomes occur. */
const seeds = 25;

/** The duration depends only on the machine and the number of seeds. */
const timeout = 3_600_000;

function holds(seed: number): CoreOutcome {
  const outcome = simulateCores(seed);
  const { failure } = outcome;
  if (failure === undefined) return outcome;
  const shorter = replayCores(seed, shrinkCores(seed, failure.rule, {}));
  throw new Error(`${reportCores(outcome)}\nshorter: ${shorter}`, { cause: failure.error });
}

describe('Raft cores violate no rule during and after faults', { timeout }, () => {
  it(`in seeds 1 to ${seeds}`, () => {
    for (let seed = 1; seed <= seeds; seed += 1) holds(seed);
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
