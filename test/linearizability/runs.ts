import fc from 'fast-check';
import { testSeed } from '../seed.ts';

/** The number of random runs: `usual`, times HOLDFAST_TEST_RUNS, which is one half if it is not set. */
export const runs = (usual: number): number => Math.ceil(usual * Number(process.env['HOLDFAST_TEST_RUNS'] ?? 0.5));

/** Checks a property, and requires that enough has happened in its runs. A few runs can be dull by chance, so more can follow. */
export function assertUntil<T>(property: fc.IProperty<T>, numRuns: number, isEnough: () => boolean): void {
  for (let round = 0; round < 4; round += 1) {
    fc.assert(property, { numRuns, seed: testSeed + round });
    if (isEnough()) return;
  }
  throw new Error(`too little has happened in ${4 * numRuns} runs`);
}
