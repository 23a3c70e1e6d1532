import { expect, it } from 'vitest';
import { TestCluster } from '../../../src/testing/test-cluster.ts';
import { type Build, run } from '../../side-by-side/run.ts';

const build: Build = { start: (settings) => TestCluster.start(settings) };

it.each([
  { writeMs: [400, 400], callsPerSecond: 2_000, limit: 'timeout', limitMs: 2_000, kinds: ['own lock'] },
  { writeMs: [200, 450], callsPerSecond: 100, limit: 'signal', limitMs: 1_000, kinds: ['semaphore', 'guarded write'] },
] as const)('with writes of $writeMs ms, all of $callsPerSecond calls a second succeed', async (callers) => {
  const situation = { ...callers, clients: 1, networkDelayMs: 1, fault: 'none', faultMs: 0 } as const;

  const { calls, lostLocks } = await run(build, situation, 1);

  expect([...new Set(calls.map(({ outcome }) => outcome)), lostLocks]).toEqual(['success', 0]);
});

it('after a stall of all disks, the callers of a semaphore that still have time for an answer succeed', async () => {
  const callers = { clients: 1, callsPerSecond: 10, limit: 'timeout', limitMs: 2_000, kinds: ['semaphore'] } as const;
  const situation = {
    ...callers,
    networkDelayMs: 40,
    writeMs: [1, 5],
    fault: 'all disks hang',
    faultMs: 3_000,
  } as const;

  const { calls } = await run(build, situation, 1_073_984_592);

  // The calls of the stall's first half have no such time left.
  const stalled = calls.filter(({ isDuringFault }) => isDuringFault);
  expect(stalled.filter(({ outcome }) => outcome === 'success').length / stalled.length).toBeGreaterThan(0.4);
});
