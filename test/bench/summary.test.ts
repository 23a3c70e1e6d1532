import { describe, expect, it } from 'vitest';
import { panelsOf } from '../../bench/chart/panels.ts';
import { Figures, type Sample } from '../../bench/figures.ts';
import { figuresOver, type RunLines, summaryText } from '../../bench/summary.ts';

const metric = { part: 'pairs', point: 'leader x 256', figure: 'pairs/s', unit: '' };

const sample = (subject: string, value: number, more: Partial<Sample> = {}): Sample => ({
  ...metric,
  subject,
  round: 0,
  value,
  ...more,
});

function ratiosOf(samples: readonly Sample[], point = metric.point): readonly number[] {
  const figures = new Figures();
  for (const each of samples) figures.add(each);
  return figures.ratios('holdfast', 'etcd', { ...metric, point });
}

const runOf = (values: Readonly<Record<string, number>>, more: Partial<Sample> = {}): RunLines =>
  Object.entries(values).map(([subject, value]) => ({ line: 'sample', load1m: 0, ...sample(subject, value, more) }));

const rowsOf = (runs: readonly RunLines[]): readonly (readonly string[])[] =>
  summaryText(runs)
    .split('\n')
    .filter((line) => line.startsWith('|'))
    .toSpliced(1, 1)
    .map((row) => row.split(/ *\| */).slice(1, -1));

describe('the ratio of two subjects', () => {
  it('comes from neighbouring windows, so neither a drift nor one disturbed window changes it', () => {
    const ours = sample('holdfast', 525, { turns: [1_000, 500, 100, 500] });
    const theirs = sample('etcd', 75, { turns: [100, 50, 100, 50] });

    expect(ratiosOf([ours, theirs])).toEqual([10]);
  });

  it('leaves out a round that one of them lacks, and still matches the later ones', () => {
    const samples = [sample('holdfast', 10), sample('holdfast', 60, { round: 1 }), sample('etcd', 20, { round: 1 })];

    expect(ratiosOf(samples)).toEqual([3]);
  });

  it("holds a client of Holdfast against the client of another service's leader", () => {
    const point = 'remote x 256';

    expect(ratiosOf([sample('holdfast', 80, { point }), sample('etcd', 20)], point)).toEqual([4]);
  });
});

describe('the summary of separate runs', () => {
  const runs = [
    runOf({ holdfast: 800, etcd: 100, zookeeper: 50, postgres: 900 }),
    runOf({ holdfast: 1_800, etcd: 150, zookeeper: 200, postgres: 900 }),
    runOf({ holdfast: 1_200, etcd: 100, zookeeper: 100, postgres: 900 }),
  ];

  it('has the median and range of each figure, and of the ratio to the best comparable service of each run', () => {
    expect(rowsOf(runs).map((row) => row.slice(1))).toEqual([
      ['holdfast', 'etcd', 'zookeeper', 'postgres', 'holdfast / best', 'best'],
      ['1,200 (800–1,800)', '100 (100–150)', '100 (50–200)', '900', '9 (8–12)', 'etcd, zookeeper'],
    ]);
  });

  it('takes the service with the shortest time as the best', () => {
    const run = runOf({ holdfast: 4, etcd: 8, zookeeper: 2 }, { figure: 'pair p50', unit: 'ms' });

    expect(rowsOf([run, run])[1]?.slice(-2)).toEqual(['2', 'zookeeper']);
  });

  it('names a subject that did not become steady', () => {
    const cold: RunLines = [{ line: 'warmth', subject: 'zookeeper', isSteady: false, seconds: 45, rates: [] }];

    expect(summaryText([...runs, cold])).toContain('- Run 4: NOT STEADY: zookeeper, after 45 s of load');
  });

  it('can be drawn, with the range over the runs', () => {
    expect(panelsOf(figuresOver(runs).all())[0]?.bars[0]).toMatchObject({ median: 1_200, min: 800, max: 1_800 });
  });
});
