import { describe, expect, it } from 'vitest';
import { type PlantedBug, plantedBugs } from './mutants.ts';
import { simulateCores } from './simulate.ts';

const seedsMax = 300;

/** Returns a seed that fails with the planted bug, and the violated rule. */
function firstFailure(
  { mutant, seed: known }: PlantedBug,
  ignoredRules: readonly string[],
): { seed: number; rule: string } | undefined {
  for (let next = 0; next <= seedsMax; next += 1) {
    const seed = next === 0 ? known : next;
    const { failure } = simulateCores(seed, { mutant: mutant(), ignoredRules });
    if (failure !== undefined) return { seed, rule: failure.rule };
  }
  return undefined;
}

describe('the simulator finds planted bugs', () => {
  it.each(plantedBugs.map((bug) => ({ name: bug.mutant().name, bug })))('$name', ({ bug }) => {
    expect(firstFailure(bug, [])).toBeDefined();
  });
});

describe('the simulator finds planted bugs without the rules for internal state', () => {
  const outside = plantedBugs.filter(({ internalRules }) => internalRules.length > 0);

  it.each(outside.map((bug) => ({ name: bug.mutant().name, bug })))('$name', ({ bug }) => {
    expect(firstFailure(bug, bug.internalRules)).toBeDefined();
  });
});
