import { expect, it } from 'vitest';
import { simulateCopies } from './simulate.ts';

// `npm run sim -- --layer copies` runs more seeds, and judges their counts.
it('clones displace no running node, and restored disks repeat no token and hide no loss', async () => {
  const events: string[] = [];
  for (let seed = 1; seed <= 6; seed += 1) {
    const { failure, counts } = await simulateCopies(seed);
    expect(failure?.report).toBeUndefined();
    events.push(...counts.map(([event]) => event));
  }

  expect(events).toContain('refused clones');
  expect(events).toContain('grants after a restore');
  expect(events).toContain('holders told that they were forgotten');
});
