import { expect, it } from 'vitest';
import { DurationSeries } from '../../src/metrics/duration-series.ts';
import { bucketSeconds, Histogram } from '../../src/metrics/histogram.ts';

/** The counts of single buckets by their limit; the last one has none. */
const countsOf = ({ cumulative }: Histogram): readonly (readonly [number | undefined, number])[] =>
  cumulative.flatMap((count, at) => {
    const own = count - (cumulative[at - 1] ?? 0);
    return own === 0 ? [] : [[bucketSeconds[at], own] as const];
  });

it('a bucket includes its upper limit, and the last one has everything beyond', () => {
  const histogram = new Histogram();

  for (const ms of [0, 1, 1.001, 2.5, 3_600_000, 3_600_000.5]) histogram.observe(ms);

  expect(countsOf(histogram)).toEqual([
    [0.001, 2],
    [0.0025, 2],
    [3_600, 1],
    [undefined, 1],
  ]);
  expect(histogram.cumulative.at(-1)).toBe(6);
  expect(histogram.sumSeconds).toBeCloseTo(7_200.005001, 9);
});

it('a listener receives later observations until it is removed', () => {
  const series = new DurationSeries<'a' | 'b', 'x'>();
  const heard: unknown[] = [];
  series.observe('a', 'x', 1);

  const stop = series.listen((...observed) => heard.push(observed));
  series.observe('b', 'x', 2);
  stop();
  series.observe('b', 'x', 3);

  expect(heard).toEqual([['b', 'x', 2]]);
  expect([...series].map(([first, second, { cumulative }]) => [first, second, cumulative.at(-1)])).toEqual([
    ['a', 'x', 1],
    ['b', 'x', 2],
  ]);
});
