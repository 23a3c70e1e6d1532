import { expect, it } from 'vitest';
import { ContentionSketch } from '../../src/dashboard/contention-sketch.ts';

const start = 1_700_000_000_000;

it('counts requests that had to wait, and those that ended without the lock', () => {
  const sketch = new ContentionSketch();
  for (let at = 0; at < 5; at += 1) sketch.queued('ledger', start + at * 40_000);
  sketch.queued('__proto__', start);
  sketch.cancelled('ledger', start);

  expect(sketch.top(10, start + 200_000)).toEqual([
    { name: 'ledger', queued: 5, cancelled: 1 },
    { name: '__proto__', queued: 1, cancelled: 0 },
  ]);
  expect(sketch.isPartial).toBe(false);
});

it('counts a request as in vain however long it has waited', () => {
  const sketch = new ContentionSketch();
  for (let at = 0; at < 3; at += 1) sketch.queued('ledger', start);
  for (let at = 0; at < 3; at += 1) sketch.cancelled('ledger', start + 31_000);

  expect(sketch.top(10, start + 32_000)).toEqual([{ name: 'ledger', queued: 3, cancelled: 3 }]);
});

it('discards data older than five and a half minutes', () => {
  const sketch = new ContentionSketch();
  sketch.queued('old', start);
  sketch.queued('young', start + 200_000);

  expect(sketch.top(10, start + 330_000)).toEqual([{ name: 'young', queued: 1, cancelled: 0 }]);
});

it('finds the contended locks among 20,000 others, never overcounts, and marks counts as partial', () => {
  const sketch = new ContentionSketch();
  for (let at = 0; at < 20_000; at += 1) {
    sketch.queued(`rare/${at}`, start);
    if (at % 10 === 0) sketch.queued('first', start);
    if (at % 20 === 0) sketch.queued('second', start);
  }

  const [first, second] = sketch.top(2, start);

  expect([first?.name, second?.name]).toEqual(['first', 'second']);
  expect(first?.queued).toBeGreaterThan(1_500);
  expect(first?.queued).toBeLessThanOrEqual(2_000);
  expect(sketch.isPartial).toBe(true);
});
