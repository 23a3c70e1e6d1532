import { expect, it } from 'vitest';
import { brokenExclusionIn, type TimedHold } from './exclusion.ts';

const hold = (token: number, from: number, to: number, isVague = false): TimedHold => ({
  lock: 'a',
  token,
  from,
  to,
  isVague,
});

it.each<[string, readonly TimedHold[], overlaps: number, fallingTokens: number]>([
  ['one after the other', [hold(2, 5, 9), hold(1, 0, 5)], 0, 0],
  ['of different locks', [hold(2, 0, 9), { ...hold(1, 5, 6), lock: 'b' }], 0, 0],
  ['that overlap', [hold(1, 0, 5), hold(2, 4, 9)], 1, 0],
  ['inside one that never ends', [hold(1, 0, Number.POSITIVE_INFINITY), hold(2, 1, 2), hold(3, 3, 3)], 2, 0],
  ['below an earlier token', [hold(3, 0, 1), hold(1, 2, 3), hold(2, 4, 5)], 0, 2],
  ['with one token', [hold(1, 0, 5, true), hold(1, 1, 6, true)], 0, 1],
  ['of which a vague one lies inside the other', [hold(2, 0, 4, true), hold(1, 0, 5)], 1, 0],
  ['of which a vague one may have come later', [hold(1, 0, 5), hold(2, 1, 6, true)], 0, 0],
  ['of which a vague one may have come earlier', [hold(1, 0, 9, true), hold(2, 1, 6)], 0, 0],
])('judges holds %s', (_which, holds, overlaps, fallingTokens) => {
  expect(brokenExclusionIn(holds)).toMatchObject({
    overlaps: { length: overlaps },
    fallingTokens: { length: fallingTokens },
  });
});
