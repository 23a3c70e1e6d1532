import { expect, it, onTestFinished } from 'vitest';
import { CriticalSectionLog } from '../../../src/cli/demo/critical-section-log.ts';
import { GuardedCounter } from '../../../src/cli/demo/guarded-counter.ts';
import { temporaryDirectory } from '../../support/directory.ts';

it('the demo log detects an overlap, a decreasing token, and a gap', () => {
  const ledger = new CriticalSectionLog();
  ledger.entered('a', { lock: 'till', token: 2, at: 0 });
  ledger.entered('b', { lock: 'till', token: 1, at: 5 });
  ledger.left(2, 6);
  ledger.left(1, 7);
  ledger.entered('b', { lock: 'mail', token: 3, at: 1_000 });

  expect(ledger.overlaps()).toEqual([{ lock: 'till', tokens: [2, 1] }]);
  expect(ledger.tokensRise).toBe(false);
  expect(ledger.longestGapMs()).toBe(995);
});

it('the demo log ends the critical section of a killed process', () => {
  const ledger = new CriticalSectionLog();
  ledger.entered('a', { lock: 'till', token: 1, at: 0 });
  ledger.died('a', 10);
  ledger.entered('b', { lock: 'till', token: 2, at: 11 });

  expect(ledger.overlaps()).toEqual([]);
  expect(ledger.tokensRise).toBe(true);
});

it('the demo counter refuses an older token, and accepts the same one again', () => {
  const folder = temporaryDirectory({ removedBy: onTestFinished }).path;
  const counter = new GuardedCounter(`${folder}/till`);

  expect([counter.write(5, 1), counter.write(4, 9), counter.write(5, 2)]).toEqual([true, false, true]);

  expect([counter.value, counter.increments, counter.refused]).toEqual([2, 2, 1]);
});

it('the demo log distinguishes grants in flight at a kill from the first one requested after it', () => {
  const ledger = new CriticalSectionLog();
  ledger.entered('a', { lock: 'till', token: 1, requestedAt: 90, at: 101 });
  ledger.entered('b', { lock: 'mail', token: 2, requestedAt: 102, at: 1_300 });

  expect(ledger.firstRequestedSince(100)).toBe(1_300);
  expect(ledger.firstRequestedSince(103)).toBeUndefined();
});
