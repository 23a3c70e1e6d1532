import { describe, expect, it } from 'vitest';
import { curvesOf } from '../../bench/chart/curves.ts';
import { lineChart } from '../../bench/chart/line-chart.ts';
import { panelsOf } from '../../bench/chart/panels.ts';
import { chart } from '../../bench/chart/svg.ts';
import type { Figure } from '../../bench/figures.ts';

const figure = (part: Partial<Figure>): Figure => ({
  subject: 'ours',
  part: 'pairs',
  point: 'leader x 256',
  figure: 'pairs/s',
  unit: '/s',
  values: [],
  median: 20,
  min: 10,
  max: 30,
  rounds: 3,
  spread: 1,
  isNoisy: true,
  ...part,
});

describe('a chart', () => {
  it('has a panel for each figure, with a bar for each point and subject', () => {
    const panels = panelsOf([figure({}), figure({ subject: 'theirs' }), figure({ figure: 'CPU/pair' })]);

    expect(panels.map(({ bars }) => bars.map(({ label }) => label))).toEqual([
      ['leader x 256, ours', 'leader x 256, theirs'],
    ]);
  });

  it('shows latency only for sequential requests, since concurrent latency just mirrors throughput', () => {
    const [panel] = panelsOf([
      figure({ figure: 'pair p50', point: 'leader x 1' }),
      figure({ figure: 'pair p50', point: 'leader x 16' }),
    ]);

    expect(panel?.bars.map(({ label }) => label)).toEqual(['leader x 1']);
  });

  it('draws only finite shapes, and escapes its labels', () => {
    const text = chart('a < b & c', [{ title: 'none', bars: [{ label: '>', median: 0, min: 0, max: 0, hue: 9 }] }]);

    expect(text).toContain('a &lt; b &amp; c');
    expect(text).not.toMatch(/NaN|Infinity/);
  });
});

describe('the chart of a sweep', () => {
  const swept = (subject: string, point: string, name: string, median: number): Figure =>
    figure({ part: 'sweep', subject, point, figure: name, median, min: median, max: median });
  const figures = [
    swept('holdfast', 'closed loop', 'capacity', 12_000.4),
    swept('holdfast', '2 x', 'offered', 160),
    swept('holdfast', '2 x', 'succeeded', 110),
    swept('etcd', 'closed loop', 'capacity', 700),
    figure({}),
  ];

  it('puts each point at the load that was really offered, and names the capacity', () => {
    expect(curvesOf(figures)).toEqual([
      { label: 'Holdfast: 12,000', points: [{ offered: 160, median: 110, min: 110, max: 110 }] },
      { label: 'etcd: 700', points: [] },
    ]);
  });

  it('extends its axes to the largest values, and draws only finite shapes', () => {
    const text = lineChart('sweep', curvesOf(figures));

    expect(text).toContain('text-anchor="middle">175<');
    expect(text).toContain('text-anchor="end">125<');
    expect(text).not.toMatch(/NaN|Infinity|undefined/);
  });
});
