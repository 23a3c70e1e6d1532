// What `choose` cannot decide, because it has no state: when reviews happen, and what is counted between choices.

import { describe, expect, it } from 'vitest';
import type { NodeView } from '../../src/client/choice/node-view.ts';
import type { Link } from '../../src/client/link.ts';
import { Meter } from '../../src/client/meter.ts';
import { Placement } from '../../src/client/placement.ts';
import { SickNodes } from '../../src/client/sick-nodes.ts';
import { SpareLink } from '../../src/client/spare-link.ts';
import { silentLogger, systemRandom } from '../../src/platform/index.ts';
import { VirtualClock } from '../api/virtual-clock.ts';
import { viewAt } from './measurements.ts';

/** A client that has just arrived at `a`. No dial succeeds, so each review dials. It waits for half of each spread. */
function client(changes: Partial<NodeView>, isSlow = false) {
  const clock = new VirtualClock();
  const random = { ...systemRandom, u32: () => 2 ** 31 };
  const seen = { dialSeconds: [] as number[], pings: 0 };
  const ping = (): void => {
    seen.pings += 1;
  };
  const link = { endpoint: 'a:1', view: viewAt('a', changes), confirmingMs: 0, isSlow, ping } as Link;
  const sick = new SickNodes(clock);
  const shared = { clock, pingIntervalMs: 1_000, sick, placement: new Placement(clock, random, 1_000, sick) };
  const results = { late: undefined, missesHeartbeats: false };
  const meter = new Meter({ ...shared, results, canServe: () => true, mayMove: () => true, balancers: () => [] });
  const spare = new SpareLink({
    ...shared,
    random,
    meter,
    logger: silentLogger,
    serving: () => link,
    kept: () => undefined,
    openRequests: () => 0,
    dial: () => seen.dialSeconds.push(Math.round(clock.time.now / 1_000)),
  });
  spare.consider();
  return { ...shared, link, meter, spare, seen };
}

describe('with a spread of 20 s, the next review', () => {
  const stopOf = (spreadMs: number) => (spare: SpareLink) => spare.dismissed(viewAt('b', { spreadMs }));

  it.each<[string, number, Partial<NodeView>, (spare: SpareLink) => void]>([
    ['is not put off by a new view', 11, {}, (spare) => spare.consider()],
    ['is not put off by a new view if it is urgent', 10, { isDiskLow: true }, (spare) => spare.consider()],
    ['comes at once after a move', 2, {}, (spare) => spare.moved()],
    ['stays spread if that move was to a full node', 10, { isDiskLow: true }, (spare) => spare.moved()],
    ['comes within the time that a stopping node names', 6, {}, stopOf(4_000)],
    ['is not put off by a stopping node', 11, {}, stopOf(30_000)],
    ['comes soon if a stopping node refuses the dial', 5, {}, (spare) => spare.refusedDuringStop('b:1')],
  ])('%s: at %i s', (_, second, changes, happen) => {
    const { clock, spare, seen } = client({ spreadMs: 20_000, ...changes });
    clock.pass(2_000);
    happen(spare);
    clock.pass(20_000);
    expect(seen.dialSeconds[0]).toBe(second);
  });
});

it('a slow, crowded node keeps a client from dialling for two reviews, which are counted anew at the next node', () => {
  const { clock, spare, seen } = client({ spreadMs: 18_000, isCrowded: true }, true);
  clock.pass(35_000);
  spare.restart();
  clock.pass(30_000);
  expect(seen.dialSeconds).toEqual([30, 60]);
});

it('late results cause four dials, and four more at the next node', () => {
  const { spare, seen } = client({});
  for (const dials of [4, 8]) {
    for (let at = 0; at < 10; at += 1) spare.late({ awaited: 'request', waitedMs: 200 });
    expect(seen.dialSeconds).toHaveLength(dials);
    spare.restart();
  }
});

it.each([
  ['pings a node that seems distant, as it may only have been overloaded', 200, {}, 1],
  ['does not ping a near node', 20, {}, 0],
])('a review %s', (_, roundTripMs, changes, pings) => {
  const { clock, placement, seen } = client(changes);
  placement.measured('a', roundTripMs);
  placement.measured('b', 1);
  clock.pass(1_500);
  expect(seen.pings).toBe(pings);
});

it.each([
  ['passes a trial at each review while it serves well', false, 5],
  ['passes no trial while it serves slowly', true, 8],
])('a node that was sick %s', (_, isSlow, trialsLeft) => {
  const { clock, sick } = client({}, isSlow);
  sick.add('a');
  clock.pass(33_000);
  expect(sick.trialsLeft('a')).toBe(trialsLeft);
});

it('a slow read counts only under its leader, for ten seconds, and until 256 others have followed', () => {
  const { clock, meter, link } = client({});
  meter.recordRead(link, 900, 'b');
  meter.recordRead(link, 500, 'c');
  clock.pass(9_999);
  meter.recordRead(link, 300, 'c');
  expect([meter.slowestReadMs(link), meter.slowestReadMs(link, clock.now() - 1)]).toEqual([500, 300]);
  clock.pass(1);
  expect(meter.slowestReadMs(link)).toBe(300);
  for (let at = 0; at < 256; at += 1) meter.recordRead(link, 1, 'c');
  expect(meter.slowestReadMs(link)).toBe(1);
});
