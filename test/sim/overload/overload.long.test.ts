import { expect, it } from 'vitest';
import { simulateOverload } from './simulate.ts';

// `npm run sim -- --layer overload` runs more seeds, and judges their counts.
it('some calls of embedded nodes end unsent in a stall, and callers succeed again after it', async () => {
  const { failure, counts } = await simulateOverload(11, { without: ['spikes'] });

  expect(failure?.report).toBeUndefined();
  expect(counts.map(([event]) => event)).toEqual(
    expect.arrayContaining(['embedded nodes', 'stalls', 'calls that ended unsent']),
  );
});

it('callers succeed again after a stall if they need over half of the capacity, all at the leader', async () => {
  const { failure, counts } = await simulateOverload(3_186, { without: ['spikes'] });

  expect(failure?.report).toBeUndefined();
  expect(new Map(counts).get('commits announced before they are applied')).toBeGreaterThan(0);
  expect(new Map(counts).get('calm seconds with below 90 % successes')).toBeUndefined();
});
