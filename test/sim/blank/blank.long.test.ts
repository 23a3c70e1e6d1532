import { expect, it } from 'vitest';
import { simulateBlankStarts } from './simulate.ts';

// `npm run sim -- --layer blank` runs more seeds, and judges their counts.
it('nodes that have lost all disks grant no lock that a client holds, and otherwise do not wait', async () => {
  const events: string[] = [];
  for (let seed = 1; seed <= 24; seed += 1) {
    const { failure, counts } = await simulateBlankStarts(seed);
    expect(failure?.report).toBeUndefined();
    events.push(...counts.map(([event]) => event));
  }

  expect(events).toContain('holders that outlive all disks: 1');
  expect(events).toContain('holders that outlive all disks: 3');
  expect(events).toContain('foundings without former clients');
});
