import { describe, expect, it } from 'vitest';
import { LoggedReasons, LogLimit } from '../../src/platform/index.ts';

describe('a limit of log lines', () => {
  it('admits one line in a period, which refused lines do not prolong', () => {
    const limit = new LogLimit({ periodMs: 100 });
    expect([0, 50, 99, 100, 199, 200].filter((now) => limit.admit(now))).toEqual([0, 100, 200]);
  });

  it('admits several lines if it may, and counts the others until the next period begins', () => {
    const limit = new LogLimit({ periodMs: 100, linesMax: 2 });
    expect([0, 1, 2, 3, 4].filter((now) => limit.admit(now))).toEqual([0, 1]);
    expect([limit.hasRoom(99), limit.hasRoom(100), limit.refusedLines()]).toEqual([false, true, 3]);
    limit.admit(100);
    expect(limit.refusedLines()).toBe(0);
  });

  it('has a period for each key, and forgets the oldest beyond its number of keys', () => {
    const limit = new LogLimit({ periodMs: 100, keysMax: 2 });
    expect([...'ababcba'].filter((key) => limit.admit(0, key))).toEqual([...'abca']);
  });
});

describe('logged reasons', () => {
  it('admit each change of the reason, and the same one again after a success', () => {
    const reasons = new LoggedReasons();
    expect([...'aabba'].filter((reason) => reasons.admit(reason))).toEqual([...'aba']);
    reasons.clear();
    expect(reasons.admit('a')).toBe(true);
  });

  it('do not admit reasons that take turns, if they remember enough of them', () => {
    const reasons = new LoggedReasons(2);
    expect([...'ababca'].filter((reason) => reasons.admit(reason))).toEqual([...'abca']);
  });
});
