import { expect, it } from 'vitest';
import { Claims } from '../../../src/node/peers/claims.ts';

it('a founder forms no cluster in its first three seconds, or for three after a cluster member has connected', () => {
  let now = 1_000;
  const claims = new Claims(() => now);
  const allowed = (at: number): boolean => {
    now = at;
    return claims.allowFounding;
  };

  expect([1_000, 3_999, 4_000].map(allowed)).toEqual([false, false, true]);
  claims.add('a');
  expect([4_000, 6_999, 7_000].map(allowed)).toEqual([false, false, true]);
});

it('outside of a fleet, a node may form a cluster at once, and claims never expire', () => {
  const claims = new Claims(undefined);
  const before = claims.allowFounding;
  claims.add('a');

  expect([before, claims.allowFounding]).toEqual([true, false]);
});
