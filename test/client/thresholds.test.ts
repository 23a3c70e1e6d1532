import { expect, it } from 'vitest';
import { decodeView } from '../../src/client/choice/node-view.ts';
import { crowdWaitMsFor, failover, pings, thresholdsFor } from '../../src/client/choice/thresholds.ts';
import { heartbeatIntervalOf, marginOf } from '../../src/session/index.ts';
import { viewAt } from './measurements.ts';

const ttlMs = 10_000;
const intervalMs = ttlMs / 10;

/** From the first heartbeat without an answer until the holder gives up its locks. */
const leftMs = ttlMs - marginOf(ttlMs) - heartbeatIntervalOf(ttlMs);

it.each([
  ['by default', 200, 1_000, 10, 0],
  ['with the shortest TTL', 100, 100, 10, 0],
  ['in a crowd', 512, 1_000, 5_120, 0],
  ['in the largest crowd', 1_500, 1_000, 500_000, 0],
  ['far from all nodes', 500, 1_000, 10, 300],
  ['if all round trips took seconds', 1_200, 1_000, 10, 5_000],
])('%s, a result is late after %i ms', (_, lateMs, interval, spreadMs, nearestMs) => {
  expect(thresholdsFor(interval, spreadMs, nearestMs).lateMs).toBe(lateMs);
});

it.each([10, 2_000, 500_000])(
  'detecting, comparing and attaching fit into the default TTL, at a spread of %i ms',
  (spreadMs) => {
    const { lateMs, leadMs, addedLeadMsMax } = thresholdsFor(intervalMs, spreadMs, 100);
    const moveMs = lateMs + leadMs + failover.attachWaitMs;
    // There is room for the longest added lead or for a crowd's slowest attachment, but in a large crowd not for both.
    expect(moveMs + addedLeadMsMax).toBeLessThan(leftMs);
    expect(moveMs + crowdWaitMsFor(intervalMs, spreadMs)).toBeLessThan(leftMs);
  },
);

it('the limits for a silent or stalled node are reached within the default TTL', () => {
  const { stalledMs, lastResortMs } = thresholdsFor(intervalMs, 10, 0);
  expect((pings.owingIntervals.crowded + pings.missesMax + 1) * intervalMs).toBeLessThan(leftMs);
  expect(stalledMs + failover.attachWaitMs + intervalMs).toBeLessThan(leftMs);
  expect(lastResortMs).toBeLessThan(leftMs);
});

it.each([
  [undefined, { spreadMs: 0, isCrowded: false }],
  [0, { spreadMs: 0, isCrowded: false }],
  [2_000, { spreadMs: 2_000, isCrowded: false }],
  [2_001, { spreadMs: 2_001, isCrowded: true }],
])('a spread of %s on the wire means %j', (spreadMs, decoded) => {
  expect(decodeView({ ...viewAt('a'), spreadMs })).toMatchObject(decoded);
});
