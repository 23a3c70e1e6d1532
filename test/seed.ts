import * as fc from 'fast-check';

/**
 * The seed of all random tests. It is fixed, so that a commit is always tested with the same cases. `npm run search` gives
 * fresh seeds to each test file that imports this file or fast-check.
 */
export const testSeed: number = Number(process.env['HOLDFAST_TEST_SEED'] ?? 1);

if (!Number.isSafeInteger(testSeed)) {
  throw new RangeError(`HOLDFAST_TEST_SEED takes a whole number, not ${process.env['HOLDFAST_TEST_SEED']}`);
}

// Vitest runs this before each test file.
fc.configureGlobal({ seed: testSeed, endOnFailure: process.env['HOLDFAST_TEST_SHRINK'] === 'no' });
