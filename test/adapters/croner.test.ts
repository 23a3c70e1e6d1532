import { inspect } from 'node:util';
import { Cron } from 'croner';
import { expect, it, onTestFinished, vi } from 'vitest';
import { oncePerTick } from '../../src/adapters/croner.ts';
import { createTestCluster } from '../../src/testing/public.ts';
import { processWarnings } from './warnings.ts';

it.each([
  ['to the millisecond, as version 11', 1],
  ['to the second, as version 10', 1_000],
])('punctual and late processes agree on the tick if croner compares times %s', async (_name, unitMs) => {
  await using cluster = await createTestCluster();
  processWarnings();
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

it('processes that count an interval from different starts run the job once in each interval', async () => {
  await using cluster = await createTestCluster();
  const schedule = new Cron('* * * * * *', { interval: 60 });
  processWarnings();
  let runs = 0;
  const run = oncePerTick(cluster.node('a'), 'report', () => (runs += 1), { at: 'end' });
  const runsAfter = async (minute: number): Promise<number> => {
    for (const second of [3, 21, 44]) {
      const currentRun = (): Date => new Date(Date.UTC(2030, 0, 1, 0, minute, second));
      const job = { options: schedule.options, currentRun, previousRuns: schedule.previousRuns.bind(schedule) };
      await run(job);
    }
    return runs;
  };
  const before = await runsAfter(0);

  expect([await runsAfter(1), await runsAfter(2)]).toEqual([before + 1, before + 2]);
});

it('trigger() runs the latest slot, and warns if that is done', async () => {
  await using cluster = await createTestCluster();
  const warnings = processWarnings();
  let runs = 0;
  const run = oncePerTick(cluster.node('a'), 'report', () => (runs += 1), { at: 'end' });
  const job = new Cron('17 3 1 1 *', run);

  await job.trigger();
  await job.trigger();
  job.stop();

  expect(runs).toBe(1);
  expect(warnings).toEqual([expect.stringContaining('a manual call')]);
});

it.each([
  ['a warning if croner discards errors', true, ['warning']],
  ['the error for its function catch', false, ['catch']],
])('a lost lock is %s', async (_what, discards, expected) => {
  await using cluster = await createTestCluster();
  const warnings = processWarnings();
  const caught: unknown[] = [];
  const lose = (): Promise<unknown> => cluster.node('b').forceRelease('report', { actor: 'operator-ann', reason: '' });
  const run = oncePerTick(cluster.node('a'), 'report', lose, { at: 'end' });
  const job = new Cron('17 3 1 1 *', { catch: discards || ((error) => void caught.push(error)) }, run);

  await job.trigger();
  job.stop();

  expect([...warnings.map(() => 'warning'), ...caught.map(() => 'catch')]).toEqual(expected);
  expect(inspect([...warnings, ...caught])).toContain('operator-ann');
});

it('a wrong option throws when the job is made', async () => {
  await using cluster = await createTestCluster();
  const args = [cluster.node('a'), 'report', () => 0, { at: 'end', timeout: '5000' }];

  expect(() => Reflect.apply(oncePerTick, undefined, args)).toThrow('timeout must be a number');
});

it.each([
  ['* * * * * *', 0],
  ['* * * * * *', 5],
  ['* * * * * *', 7],
  ['*/10 * * * * *', 5],
  ['*/10 * * * * *', 30],
  ['0 * * * * *', 90],
])('each run of %s with startAt and an interval of %i s has a slot of its own', async (pattern, interval) => {
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout', 'Date'], now: Date.UTC(2030, 0, 1) });
  onTestFinished(() => void vi.useRealTimers());
  for (const startMs of [2_000, 3_000, 3_500, 9_000, 10_000]) {
    const [slots, errors] = [new Set<number>(), [] as unknown[]];
    const provider: Parameters<typeof oncePerTick>[0] = {
      async oncePerTick(_name, slot) {
        slots.add(Number(slot));
        return { ran: false };
      },
    };
    const options = {
      startAt: new Date(Date.now() + startMs),
      interval,
      maxRuns: 3,
      catch: (error: unknown) => void errors.push(error),
    };
    new Cron(
      pattern,
      options,
      oncePerTick(provider, 'report', () => undefined, { at: 'end' }),
    );

    await vi.advanceTimersByTimeAsync(600_000);

    expect([slots.size, errors], `startAt in ${startMs} ms`).toEqual([3, []]);
  }
});
