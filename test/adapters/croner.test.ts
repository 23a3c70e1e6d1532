import { Cron } from 'croner';
import { expect, it } from 'vitest';
import { oncePerTick } from '../../src/adapters/croner.ts';
import { createTestCluster } from '../../src/testing/public.ts';

it.each([
  ['to the millisecond, as version 11', 1],
  ['to the second, as version 10', 1_000],
])('punctual and late processes agree on the tick if croner compares times %s', async (_name, unitMs) => {
  await using cluster = await createTestCluster();
  const schedule = new Cron('0 3 * * *', { timezone: 'UTC' });
  const run = oncePerTick(cluster.node('a'), 'report', () => undefined, { at: 'end' });
  const ran: boolean[] = [];
  for (const lateMs of [0, 5, 999, 1_000, 5_000, 86_399_999, 86_400_000]) {
    const result = await run({
      currentRun: () => new Date(Date.UTC(2020, 5, 5, 3) + lateMs),
      previousRuns: (count, before) =>
        schedule.previousRuns(count, new Date(Math.floor(Number(before) / unitMs) * unitMs)),
    });
    ran.push(result.ran);
  }

  expect(ran).toEqual([true, false, false, false, false, false, true]);
});
