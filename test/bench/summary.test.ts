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

function ratiosOf(samples: readonly Sample[], more: Partial<Sample> = {}): readonly number[] {
  const figures = new Figures();
  for (const each of samples) figures.add(each);
  return figures.ratios('holdfast', 'etcd', { ...metric, ...more });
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

    expect(ratiosOf([sample('holdfast', 80, { point }), sample('etcd', 20)], { point })).toEqual([4]);
  });

  it("holds a local hand-off against another service's waiters", () => {
    const local = { part: 'hand-off', point: '64 waiters, local hand-off' };
    const theirs = sample('etcd', 20, { part: 'contended', point: '64 waiters' });

    expect(ratiosOf([sample('holdfast', 80, local), theirs], local)).toEqual([4]);
  });

  it.each([
    ['pair p99', [5]],
    ['longest wait', []],
    ['Jain index', []],
  ])('of the figure %s does not come from single turns', (figure, ratios) => {
    const ours = sample('holdfast', 50, { figure, turns: [1, 50, 1] });
    const theirs = sample('etcd', 10, { figure, turns: [10, 10, 10] });

    expect(ratiosOf([ours, theirs], { figure })).toEqual(ratios);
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

  it.each(['failed', 'skipped'] as const)('has no ratio for a row that lacks a comparable service that %s', (line) => {
    const run: RunLines = [
      ...runOf({ holdfast: 800, etcd: 200, zookeeper: 100 }, { point: 'before' }),
      { line, subject: 'etcd', what: 'pairs, 256 at once, etcd', reason: 'lease lost' },
      ...runOf({ holdfast: 800, zookeeper: 100 }),
    ];

    expect(rowsOf([run]).map((row) => row.at(-2))).toEqual(['holdfast / best', '4', '-']);
  });

  it('divides capacities of one round each', () => {
    const capacity = { part: 'capacity', point: 'closed loop', figure: 'capacity', unit: '/s' };
    const three = [400, 600, 500].map((holdfast) => runOf({ holdfast, etcd: 100, zookeeper: 50 }, capacity));

    expect(rowsOf(three)[1]?.slice(-2)).toEqual(['5 (4–6)', 'etcd']);
  });

  it('names a subject that did not become steady', () => {
    const cold: RunLines = [
      { line: 'warmth', subject: 'zookeeper', isSteady: false, seconds: 45, pairs: 900, rates: [] },
    ];

    expect(summaryText([...runs, cold])).toContain('- Run 4: NOT STEADY: zookeeper, after 45 s of load and 900 pairs');
  });

  it('can be drawn, with the range over the runs', () => {
    expect(panelsOf(figuresOver(runs).all())[0]?.bars[0]).toMatchObject({ median: 1_200, min: 800, max: 1_800 });
  });
});
