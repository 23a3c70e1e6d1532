import { expect, it } from 'vitest';
import { TestCluster } from '../../src/testing/test-cluster.ts';
import { run } from './run.ts';
import { situationOf } from './situation.ts';
import { type CallRecord, regressions } from './verdict.ts';

const build = { start: TestCluster.start };

/** A hundred calls of 50 ms, of which the first twenty meet the fault. The first `count` get the change. */
const resultOf = (count = 0, change: Partial<CallRecord> = {}) => ({
  lostLocks: 0,
  calls: Array.from({ length: 100 }, (_, at) => ({
    kind: 'lock',
    isDuringFault: at < 20,
    outcome: 'success',
    tookMs: 50,
    ...(at < count ? change : {}),
  })),
});

const timeout = { outcome: 'TIMEOUT unknown' };

it.each([
  ['one failure', resultOf(1, timeout), []],
  ['a tenth of the calls of the fault failing', resultOf(2, timeout), ['lock, during the fault']],
  ['a tenth of all calls failing', resultOf(10, timeout), ['lock', 'lock, during the fault']],
  ['twice the wait and 100 ms', resultOf(100, { tookMs: 200 }), []],
  ['a longer wait', resultOf(10, { tookMs: 210 }), ['lock', 'lock, during the fault']],
  ['the loss of a kept lock', { ...resultOf(), lostLocks: 1 }, ['lost locks']],
  ['a loss during a call', resultOf(1, { outcome: 'LOCK_LOST unknown' }), ['lost locks']],
])('the comparison names what is worse with %s, and nothing in the other direction', (_, result, subjects) => {
  expect([...regressions(resultOf(), result).keys()]).toEqual(subjects);
  expect(regressions(result, resultOf()).size).toBe(0);
});

it('two runs of one build give the same result, in which the fault shows', async () => {
  const situation = {
    ...situationOf(1),
    callsPerSecond: 5,
    writeMs: [1, 5],
    limitMs: 1_000,
    fault: 'all disks hang',
    faultMs: 3_000,
  } as const;

  const result = await run(build, situation, 1);

  expect(await run(build, situation, 1)).toEqual(result);
  expect(result.calls.at(-1)?.outcome).toBe('success');
  expect(result.calls.find(({ isDuringFault }) => isDuringFault)?.outcome).toMatch(/TIMEOUT|CANCELLED/);
});
