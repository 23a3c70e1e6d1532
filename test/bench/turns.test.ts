import { describe, expect, it } from 'vitest';
import { WholePairs } from '../../bench/load-generator/whole-pairs.ts';
import { sum } from '../../bench/statistics.ts';
import { isSteady, verdictOf } from '../../bench/steadiness.ts';
import { orderIn, turnsOf } from '../../bench/turns.ts';
import { fairnessOf } from '../../bench/workloads/contended.ts';

const listOf = <T>(length: number, at: (index: number) => T): T[] => Array.from({ length }, (_, index) => at(index));

describe('turns', () => {
  it('split the load of a sample evenly, without a window above the limit', () => {
    expect(turnsOf({ warmMs: 900, windowMs: 1_200 }, 500)).toEqual({ turns: 3, warmMs: 300, windowMs: 400 });
    expect(turnsOf({ warmMs: 100, windowMs: 200 }, 500)).toEqual({ turns: 1, warmMs: 100, windowMs: 200 });
  });

  it('give each subject the same mean position in every two, so that a steady drift hits all alike', () => {
    const subjects = ['a', 'b', 'c', 'd', 'e'];
    const positionsOf = (subject: string, from: number): number =>
      sum([from, from + 1].map((turn) => orderIn(subjects, turn).indexOf(subject)));

    for (const from of [0, 2, 4, 6]) expect(subjects.map((each) => positionsOf(each, from))).toEqual([4, 4, 4, 4, 4]);
    expect(new Set(listOf(10, (turn) => orderIn(subjects, turn)[0])).size).toBe(5);
  });
});

describe('a subject that is warmed up', () => {
  it('is steady once its rate has stopped rising, whatever one window says', () => {
    expect(isSteady([10, 40, 70, 90, 100, 98, 30, 101, 99, 102, 170, 100])).toBe(true);
  });

  it('is not steady after a few windows, even if they agree', () => {
    expect(isSteady(listOf(11, () => 100))).toBe(false);
  });

  it('is not steady while it gains half a per cent in each window of a long warm-up', () => {
    expect(isSteady(listOf(30, (window) => 100 * 1.005 ** window))).toBe(false);
  });
});

describe('the verdict of a warm-up', () => {
  const limits = { warmPairs: 50_000, steadyMs: 45_000 };
  const flat = (windows: number): number[] => listOf(windows, () => 100);

  it('waits for three passed tests in a row', () => {
    const verdicts = [12, 13, 14].map((n) => verdictOf({ rates: flat(n), pairs: 50_000, spentMs: 0 }, limits));

    expect(verdicts).toEqual([undefined, undefined, true]);
  });

  it('waits for the pairs, however flat the rates are', () => {
    expect(verdictOf({ rates: flat(30), pairs: 49_999, spentMs: 30_000 }, limits)).toBeUndefined();
  });

  it('comes from one test alone when the time is over, but not before twelve windows', () => {
    const all = [flat(11), flat(12), listOf(12, (window) => 100 + 10 * window)];

    expect(all.map((rates) => verdictOf({ rates, pairs: 1, spentMs: 45_000 }, limits))).toEqual([
      undefined,
      true,
      false,
    ]);
  });
});

describe('the fairness of a queue', () => {
  it('is perfect if each waiter has its share only over several turns', () => {
    expect(
      fairnessOf([
        [1, 1, 0, 0],
        [0, 0, 1, 1],
      ]),
    ).toBe(1);
  });
});

describe('the rate of whole pairs', () => {
  /** All workers end their pairs together. Returns how many waves there were. */
  function runWaves(whole: WholePairs, workers: number, waveMsOf: (wave: number) => number): number {
    let [wave, atMs] = [0, 0];
    for (; !whole.isOver; wave += 1) {
      for (let worker = 0; worker < workers; worker += 1) whole.ended(worker, atMs, atMs + waveMsOf(wave));
      atMs += waveMsOf(wave);
    }
    return wave;
  }

  it.each([100, 499, 501, 1_250])('is exact for waves of 500 ms in a window of %i ms', (windowMs) => {
    const whole = new WholePairs(256, { warmMs: 50, windowMs }, 0);

    runWaves(whole, 256, () => 500);

    expect(whole.perSecond).toBe(512);
  });

  it('leaves out a first pair that outlasts the warm-up, such as one that opens a connection', () => {
    const whole = new WholePairs(4, { warmMs: 50, windowMs: 100 }, 0);

    const waves = runWaves(whole, 4, (wave) => (wave === 0 ? 2_000 : 10));

    expect([whole.perSecond, waves]).toEqual([400, 11]);
  });

  it('keeps the load up until the slowest counted pair has ended, and counts no pair that only does that', () => {
    const whole = new WholePairs(2, { warmMs: 0, windowMs: 100 }, 0);
    whole.ended(0, 0, 10);
    whole.ended(1, 0, 10);

    expect([whole.ended(0, 10, 110), whole.ended(0, 110, 210), whole.isOver]).toEqual([true, false, false]);
    expect([whole.ended(1, 10, 310), whole.isOver]).toEqual([true, true]);
  });
});
