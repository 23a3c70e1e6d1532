import { describe, expect, it } from 'vitest';
import { InvariantChecker } from '../invariant-checker.ts';
import { ResultChecker } from './result-checker.ts';

const first = { value: 'first', token: 1, isKept: true };

/** The result `first` was confirmed at the time 0, to be kept for 100 ms. */
function afterPublication(nowMs: number): ResultChecker {
  let now = 0;
  const results = new ResultChecker(new InvariantChecker([]), { now: () => now, rateMax: 1 });
  results.publish({ name: 'k', token: 1, value: 'first' }, false)({ kind: 'published', keepMs: 100 });
  now = nowMs;
  return results;
}

describe('the checker of results', () => {
  it('lets a result end after its time, but not before', () => {
    expect(() => afterPublication(99).read('k')(first)).not.toThrow();
    expect(() => afterPublication(100).read('k')(null)).not.toThrow();
    expect(() => afterPublication(99).read('k')(null)).toThrow('is kept');
  });

  it('finds a result that was never sent, or was refused', () => {
    const results = afterPublication(100);
    results.publish({ name: 'k', token: 2, value: 'late' }, false)({ kind: 'fenced', highest: 0 });

    expect(() => results.read('k')({ ...first, value: 'other' })).toThrow('nobody has published');
    expect(() => results.read('k')({ ...first, token: 2, value: 'late' })).toThrow('nobody has published');
  });

  it('finds a read that goes back, and a publication by a former holder', () => {
    const results = afterPublication(100);
    const published = { kind: 'published', keepMs: 0 } as const;
    results.publish({ name: 'k', token: 2, value: 'second' }, false)(published);

    expect(() => results.read('k')(first)).toThrow('after that of 2');
    expect(() => results.publish({ name: 'k', token: 1, value: 'again' }, true)(published)).toThrow('granted again');
  });
});
