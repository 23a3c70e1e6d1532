import { expect, it } from 'vitest';
import { TestCluster } from '../../../src/testing/test-cluster.ts';
import { run } from '../../side-by-side/run.ts';

it.each([
  { writeMs: [400, 400], callsPerSecond: 2_000, limit: 'timeout', limitMs: 2_000, kinds: ['own lock'] },
  { writeMs: [200, 450], callsPerSecond: 100, limit: 'signal', limitMs: 1_000, kinds: ['semaphore', 'guarded write'] },
] as const)(
  'with writes of $writeMs ms, all of $callsPerSecond calls a second succeed',
  { timeout: 120_000 },
  async (callers) => {
    const situation = { ...callers, clients: 1, networkDelayMs: 1, fault: 'none', faultMs: 0 } as const;

    const { calls, lostLocks } = await run(TestCluster, situation, 1);

    expect([...new Set(calls.map(({ outcome }) => outcome)), lostLocks]).toEqual(['success', 0]);
  },
);
