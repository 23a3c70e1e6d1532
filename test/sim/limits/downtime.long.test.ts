import { expect, it } from 'vitest';
import { simulateDowntime } from './downtime.ts';

// `npm run sim -- --layer downtime` runs more seeds, and judges their counts.
it.each([1, 2, 3])(
  'a single node counts the time between its runs, and ends nothing early, in seed %i',
  async (seed) => {
    const { failure, counts } = await simulateDowntime(seed);

    expect(failure?.report).toBeUndefined();
    expect(counts.map(([event]) => event)).toContainEqual(expect.stringContaining('ends by counted downtime'));
  },
);
