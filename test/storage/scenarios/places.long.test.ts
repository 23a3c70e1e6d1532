import { expect, test } from 'vitest';
import { withRepetitions } from '../../repetitions.ts';
import { DamageResults } from '../consistency/damage-results.ts';
import { onPlaces } from '../consistency/plan.ts';
import { makeSampleDirectories } from '../consistency/sample-directories.ts';

/** Without repetitions, one in six files and records is tested, a different part for each directory. */
const oneIn = withRepetitions ? 1 : 6;

test('a lost, repeated, exchanged or older file, record, block or directory is detected, or loses no acknowledged data (S96, S97)', async () => {
  const results = new DamageResults();

  for (const [turn, sample] of (await makeSampleDirectories()).entries()) {
    // The internal files of LevelDB are the same in all directories.
    const plan = onPlaces(sample).filter(
      ({ name }, place) => (place + turn) % oneIn === 0 && (turn === 0 || !/LOG|LOCK|^lock/.test(name)),
    );
    await results.run(sample, plan);
  }

  expect(results.violations).toEqual([]);
  expect(results.total).toBeGreaterThan(700 / oneIn);
  for (const kind of ['log', 'table', 'identity.json', 'watermark.a', 'watermark.b']) {
    expect(results.count('refused', new RegExp(`^${kind}`)), kind).toBeGreaterThan(0);
  }
});
