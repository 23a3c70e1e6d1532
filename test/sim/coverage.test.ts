import { describe, expect, it } from 'vitest';
import { type Coverage, judgeCounts, type SearchCounts, tableOfCounts } from './coverage.ts';

const coverage: Coverage = { seedsMin: 100, frequent: ['grants'], rare: ['restores'] };

const search = (seeds: number, times: Readonly<Record<string, number>>): SearchCounts => ({
  seeds,
  counts: new Map(Object.entries(times).map(([event, count]) => [event, { times: count, seeds: 1 }])),
});

describe('the counts of a search', () => {
  it('pass if each rare event occurred once, and each frequent one once for every 20 seeds', () => {
    expect(judgeCounts(coverage, search(100, { grants: 5, restores: 1 })).fails).toBe(false);
  });

  it('fail if an expected event never occurred', () => {
    expect(judgeCounts(coverage, search(100, { grants: 5 }))).toEqual({ fails: true, text: 'never reached: restores' });
  });

  it('lack a very rare event only from its own number of seeds on', () => {
    const judge = (seeds: number) =>
      judgeCounts({ ...coverage, seedsMinOf: { restores: 500 } }, search(seeds, { grants: 50 }));

    expect(judge(499)).toEqual({ fails: false, text: expect.stringContaining('too few seeds to expect: restores') });
    expect(judge(500)).toEqual({ fails: true, text: 'never reached: restores' });
  });

  it('fail if a frequent event was rare', () => {
    const verdict = judgeCounts(coverage, search(100, { grants: 4, restores: 1 }));

    expect(verdict).toEqual({ fails: true, text: 'too rare: grants' });
  });

  it('are not judged after too few seeds, and the verdict says how many it takes', () => {
    const text = 'the counts are not judged: that takes 100 seeds, and 99 ran';

    expect(judgeCounts(coverage, search(99, {}))).toEqual({ fails: false, text });
  });

  it('are printed with a zero for each expected event that never occurred', () => {
    expect(tableOfCounts(coverage, search(3, { grants: 12, pauses: 2 })).split('\n')).toEqual([
      'event         count  in seeds',
      'grants           12         1',
      'pauses            2         1',
      'restores          0         0',
    ]);
  });
});
