import { describe, expect, it } from 'vitest';
import type { Hold } from '../../../src/session/index.ts';
import { InvariantChecker } from '../invariant-checker.ts';
import { LockChecker } from './lock-checker.ts';

/** Another process has had token 305. Only then does a caller ask, and it gets token 299. */
function grantOlderToken({ isShared, isRevoked }: { readonly isShared: boolean; readonly isRevoked: boolean }) {
  const checker = new LockChecker(new InvariantChecker([]), { isBounded: true, afterTurn: (check) => check() });
  const clock = { now: () => 0, frozenSince: () => 0 };
  const by = { name: 'c1', isAlive: true, isAsleep: false, isStopped: false, sleptMs: 0, clock };
  const holdWith = (token: number) => ({ name: 'x', mode: 'X', token, turn: 1, isHeld: true }) as Hold;
  if (isRevoked) checker.forced(299);
  checker.released(checker.granted({ ...by, name: 'n1' }, holdWith(305), checker.requestTime('x')));
  checker.granted(by, holdWith(299), isShared ? checker.turnTime('x') : checker.requestTime('x'));
}

describe('a token that is lower than one known at the call', () => {
  it('is tolerated in a turn of a revoked hold', () => {
    expect(() => grantOlderToken({ isShared: true, isRevoked: true })).not.toThrow();
  });

  it.each([
    { isShared: true, isRevoked: false },
    { isShared: false, isRevoked: true },
  ])('is reported otherwise: %o', (circumstances) => {
    expect(() => grantOlderToken(circumstances)).toThrow(/O2/);
  });
});
