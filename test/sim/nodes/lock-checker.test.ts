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

/** A process that holds `x` with token 1. */
function holding(mode: Hold['mode']) {
  const checker = new LockChecker(new InvariantChecker([]), {
    isBounded: true,
    ttlMs: 1_000,
    afterTurn: (check) => check(),
  });
  const clock = { now: () => 0, frozenSince: () => 0 };
  const by = { name: 'c1', isAlive: true, isAsleep: false, isStopped: false, sleptMs: 0, clock };
  const hold = {
    name: 'x',
    mode,
    permits: 1,
    token: 1,
    turn: 1,
    isHeld: true,
    isConverting: false,
    remainingMs: 500,
  };
  checker.granted(by, hold as Hold, checker.requestTime('x'));
  return { checker, by, hold };
}

it('a holder must know of its loss at the next grant, unless its machine has slept', () => {
  const grantAfterSleepOf = (sleptMs: number) => (): void => {
    const { checker, by, hold } = holding('X');
    const next = { ...hold, token: 2 } as Hold;
    by.sleptMs = sleptMs;
    hold.isHeld = false;
    checker.granted({ ...by, name: 'c2' }, next, checker.requestTime('x'));
  };

  expect(grantAfterSleepOf(0)).toThrow(/O1/);
  expect(grantAfterSleepOf(5_000)).not.toThrow();
});

it('an inspection may show a higher token in place of a shared hold only while that is upgraded', () => {
  const { checker, hold } = holding('U');
  const inspect = (): void => checker.expectation('x')({ name: 'x', tokens: [2] });

  expect(inspect).toThrow(/O5/);
  hold.isConverting = true;
  expect(inspect).not.toThrow();
});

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
