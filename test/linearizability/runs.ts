import * as fc from 'fast-check';
import { testSeed } from '../seed.ts';

/** The number of random runs: `usual`, times HOLDFAST_TEST_RUNS, which is one half if it is not set. */
export const runs = (usual: number): number => Math.ceil(usual * Number(process.env['HOLDFAST_TEST_RUNS'] ?? 0.5));

/** Checks a property, and requires that enough has happened in its runs. A few runs can be dull by chance, so more can follow. */
export async function assertUntil<T>(
  property: fc.Property<T>,
  numRuns: number,
  isEnough: () => boolean,
): Promise<void> {
  for (let round = 0; round < 4; round += 1) {
    await fc.assert(property, { numRuns, seed: testSeed + round });
    if (isEnough()) return;
  }
  throw new Error(`too little has happened in ${4 * numRuns} runs`);
}

/** Checks a property that is meant to fail, and returns the outcome in place of throwing it. */
export async function outcomeOf<T>(property: fc.Property<T>, settings: fc.Parameters<T>): Promise<fc.RunDetails<T>> {
  const { promise: outcome, resolve } = Promise.withResolvers<fc.RunDetails<T>>();
  await fc.assert(property, { ...settings, noDefaultPlugins: true, plugins: [() => ({ onAllRunsComplete: resolve })] });
  return outcome;
}
