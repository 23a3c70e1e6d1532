import { expect, it } from 'vitest';
import { VirtualTime } from '../../../src/testing/index.ts';
import { Journal } from '../world/journal.ts';
import { type Exceptions, HoldOracle } from './hold-oracle.ts';

const hold = (fencingToken: number, { share = 1, isHeld = true, clusterId = 'first', frozenMs = 0 } = {}) => ({
  client: { clock: { isAsleep: false, frozenSince: () => frozenMs } },
  handle: { name: 'x', fencingToken, isHeld, remaining: () => 500 },
  share,
  clusterId,
  askedAt: 0,
});

function violationOf(holds: ReturnType<typeof hold>[], exceptions: Exceptions = {}) {
  const journal = new Journal(new VirtualTime());
  const oracle = new HoldOracle({ journal, ttlMs: 1_000 }, exceptions);
  for (const each of holds) oracle.add(each);
  return journal.violations.get('E2');
}

it('allows holders one after the other, and shares that fit', () => {
  expect(violationOf([hold(1, { isHeld: false }), hold(3, { share: 0.5 }), hold(2, { share: 0.5 })])).toBeUndefined();
});

it('finds too many holders, and a token that has fallen', () => {
  expect(violationOf([1, 2, 3].map((token) => hold(token, { share: 0.5 })))).toContain('with the tokens 1,2,3');
  expect(violationOf([hold(2, { isHeld: false }), hold(1)])).toContain('has the token 1 after 2');
});

it('compares two clusters unless an exception applies', () => {
  const holds = [hold(1), hold(2, { clusterId: 'second' })];

  expect(violationOf(holds)).toContain('held at once');
  expect(violationOf(holds, { areUnrelated: (one, other) => one !== other })).toBeUndefined();
});

it('excuses a stopped machine only for the time that it has missed', () => {
  expect(violationOf([hold(1, { frozenMs: 499 }), hold(2)])).toContain('held at once');
  expect(violationOf([hold(1, { frozenMs: 500 }), hold(2)])).toBeUndefined();
});
