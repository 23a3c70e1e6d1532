import { describe, expect, it } from 'vitest';
import { Placement } from '../../src/client/placement.ts';
import { SickNodes } from '../../src/client/sick-nodes.ts';
import { systemClock, systemRandom } from '../../src/platform/index.ts';
import { membersOf, viewAt } from './measurements.ts';

/** A client that ranks the nodes a, b, c. */
function client() {
  const time = { now: 0 };
  const clock = { ...systemClock, now: () => time.now };
  const sick = new SickNodes(clock);
  let draws = 0;
  const placement = new Placement(clock, { ...systemRandom, u32: () => draws++ }, 1_000, sick);
  for (const { address } of membersOf('abc')) placement.rankOf(address);
  return { time, sick, placement };
}

describe('a sick node', () => {
  it('is avoided twice as long after each relapse, until it has had none for ten minutes', () => {
    const { time, sick } = client();
    const avoidedMs = [0, 0, 599_000, 600_000].map((healthyMs) => {
      time.now += healthyMs;
      const since = time.now;
      sick.add('a');
      // Further signs of the same sickness are no relapse.
      sick.add('a');
      while (sick.isAvoided('a')) time.now += 1_000;
      return time.now - since;
    });
    expect(avoidedMs).toEqual([30_000, 60_000, 120_000, 30_000]);
  });

  it('passes no trial while it is avoided, and relapses if a link ends during its trials', () => {
    const { time, sick } = client();
    sick.add('a');
    sick.passedTrial('a');
    time.now = 30_000;
    sick.passedTrial('a');
    expect(sick.trialsLeft('a')).toBe(7);
    sick.linkEnded('a', false);
    expect([sick.trialsLeft('a'), sick.isAvoided('a')]).toEqual([8, true]);
  });

  it.each([
    ['two crashes within a minute', true, true, 59_999],
    ['two restarts', false, true, 60_000],
    ['idle spare links that a proxy ends', false, false, 1_000],
  ])('is recognised by %s: %s', (_, isSick, wasInUse, apartMs) => {
    const { time, sick } = client();
    sick.linkEnded('a', wasInUse);
    time.now = apartMs;
    sick.linkEnded('a', wasInUse);
    expect(sick.has('a')).toBe(isSick);
  });
});

it.each<[string, string, (state: ReturnType<typeof client>) => void]>([
  ['works', 'a', () => undefined],
  ['has failed', 'b', ({ placement }) => placement.failed('a:1')],
  ['is stopping', 'b', ({ placement }) => placement.foundStopping('a')],
  ['is sick', 'b', ({ sick }) => sick.add('a')],
])('if the best node %s, home and spare link are at %s', (_, id, happen) => {
  const state = client();
  state.time.now = 10_000;
  happen(state);
  expect(state.placement.destination(viewAt('c'))?.id).toBe(id);
  expect(state.placement.endpointOf('any', viewAt('c'), [])).toBe(`${id}:1`);
});

it('a spare link goes to a balancer first, and to an avoided or failed node only on request', () => {
  const { placement, sick } = client();
  const view = viewAt('c', { members: membersOf('ac') });
  const endpoints = () =>
    (['not-avoided', 'any', 'even-failed'] as const).map((to) => placement.endpointOf(to, view, []));
  expect(placement.endpointOf('any', view, ['balancer:1'])).toBe('balancer:1');
  expect(placement.endpointOf('any', viewAt('c', { members: membersOf('c') }), ['balancer:1'])).toBeUndefined();
  sick.add('a');
  expect(endpoints()).toEqual([undefined, 'a:1', 'a:1']);
  placement.failed('a:1');
  expect(endpoints()).toEqual([undefined, undefined, 'a:1']);
});

it('an idle client belongs at the leader only if its node is full', () => {
  const views = [{}, { isDiskLow: true }].map((changes) => viewAt('b', changes));
  expect(views.map((view) => client().placement.destination(view)?.id)).toEqual([undefined, 'c']);
});

it('the round trip to a single node, which may be sick, does not count as the distance', () => {
  const { placement } = client();
  placement.measured('a', 900);
  expect(placement.nearestMs).toBe(0);
  placement.measured('b', 80);
  expect(placement.nearestMs).toBe(80);
});
