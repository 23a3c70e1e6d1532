import { describe, expect, it } from 'vitest';
import { jainIndex, latencyOf, median, percentile, summaryOf } from '../../bench/statistics.ts';
import { share } from '../../bench/workloads/contended.ts';

describe('the median', () => {
  it('is the middle value, whatever the order', () => {
    expect(median([9, 1, 5])).toBe(5);
  });

  it('is the mean of the two middle values', () => {
    expect(median([4, 1, 3, 2])).toBe(2.5);
  });

  it('of an empty list is NaN', () => {
    expect(median([])).toBeNaN();
  });
});

describe('a percentile', () => {
  it('is interpolated linearly between its neighbours', () => {
    expect(percentile([10, 20, 30, 40, 50], 90)).toBeCloseTo(46);
  });

  it('of 100 is the maximum, and of 0 the minimum', () => {
    expect([percentile([1, 2, 7], 0), percentile([1, 2, 7], 100)]).toEqual([1, 7]);
  });
});

describe('a summary', () => {
  it('flags rounds that differ by more than 30 % of their median', () => {
    expect(summaryOf([100, 80, 115])).toMatchObject({ median: 100, min: 80, max: 115, rounds: 3, isNoisy: true });
    expect(summaryOf([100, 90, 115])).toMatchObject({ spread: 0.25, isNoisy: false });
  });

  it('of zeros is not noisy, but one of values around zero is', () => {
    expect(summaryOf([0, 0]).isNoisy).toBe(false);
    expect(summaryOf([-1, 0, 1]).isNoisy).toBe(true);
  });
});

describe("Jain's index", () => {
  it('is 1 when all shares are equal', () => {
    expect(jainIndex([7, 7, 7, 7])).toBe(1);
  });

  it('is 1/n when one client gets everything', () => {
    expect(jainIndex([12, 0, 0, 0])).toBe(0.25);
  });

  it('lies in between otherwise, and counts clients that got nothing', () => {
    expect(jainIndex([1, 1, 0])).toBeCloseTo(2 / 3);
    expect(jainIndex([0, 0])).toBe(1);
    expect(jainIndex([])).toBeNaN();
  });
});

describe('latencies', () => {
  it('of an empty window are zeros, because a message cannot carry NaN', () => {
    expect(latencyOf([])).toEqual({ count: 0, p50: 0, p99: 0, max: 0 });
  });

  it('are sorted numerically, not as text', () => {
    expect(latencyOf([100, 9, 20])).toMatchObject({ p50: 20, max: 100 });
  });
});

describe('a number of waiters', () => {
  it('is spread evenly, and keeps its total', () => {
    expect([0, 1, 2].map((at) => share(16, 3, at))).toEqual([6, 5, 5]);
  });
});
