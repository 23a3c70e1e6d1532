import { expect, it } from 'vitest';
import { simulateLimits } from './simulate.ts';

// `npm run sim -- --layer limits` runs more seeds, and judges their counts.
it.each([4, 10])('time limits end neither early nor late while nodes restart, in seed %i', async (seed) => {
  const { failure, counts } = await simulateLimits(seed);

  expect(failure?.report).toBeUndefined();
  expect(counts.map(([event]) => event)).toContainEqual(expect.stringContaining('ends after a restart'));
});
