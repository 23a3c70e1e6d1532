import { describe, expect, it } from 'vitest';
import { Figures, type Sample } from '../../bench/figures.ts';
import { type Comparison, tablesOf } from '../../bench/report.ts';
import { figureText, textTable } from '../../bench/text-table.ts';

const sample = (subject: string, round: number, value: number): Sample => ({
  part: 'pairs',
  point: 'leader x 1',
  figure: 'pairs/s',
  unit: '',
  subject,
  round,
  value,
});

const figuresOf = (bySubject: Readonly<Record<string, readonly number[]>>): Figures => {
  const figures = new Figures();
  for (const [subject, values] of Object.entries(bySubject)) {
    values.forEach((value, round) => {
      figures.add(sample(subject, round, value));
    });
  }
  return figures;
};

describe('a text table', () => {
  it('is as wide as its widest cells, with names left-aligned and numbers right-aligned', () => {
    expect(
      textTable(
        ['', 'n'],
        [
          ['a', '1'],
          ['bbb', '22'],
        ],
      ).split('\n'),
    ).toEqual(['|     |  n |', '| --- | -- |', '| a   |  1 |', '| bbb | 22 |']);
  });

  it('shows three significant digits, and counts without a fraction', () => {
    expect([12_345.6, 999.7, 123.4, 12.34, 1.234, 0.1234, 2, undefined].map(figureText)).toEqual([
      '12,346',
      '1,000',
      '123',
      '12.3',
      '1.23',
      '0.123',
      '2',
      '-',
    ]);
  });
});

/** The cells of each table, without the rule below its header. */
const cellsOf = (figures: Figures, comparison?: Comparison): readonly (readonly (readonly string[])[])[] =>
  tablesOf(figures, comparison).map((table) =>
    table
      .split('\n')
      .toSpliced(1, 1)
      .map((row) =>
        row
          .slice(1, -1)
          .split('|')
          .map((cell) => cell.trim()),
      ),
  );

describe('the tables of a part', () => {
  it('have the medians in one table and the ranges in another, which marks noise', () => {
    expect(cellsOf(figuresOf({ noisy: [100, 300, 200], steady: [50, 51, 52] }))).toEqual([
      [
        ['pairs', 'noisy', 'steady'],
        ['leader x 1: pairs/s', '200', '51'],
      ],
      [
        ['pairs, least to largest', 'noisy', 'steady'],
        ['leader x 1: pairs/s', '~ 100 to 300', '50 to 52'],
      ],
    ]);
  });

  it('have a dash for a missing measurement', () => {
    const figures = figuresOf({ ours: [100], theirs: [50] });
    figures.add({ ...sample('ours', 0, 1), figure: 'pair p50', unit: 'ms' });

    expect(cellsOf(figures).at(-1)?.at(-1)).toEqual(['leader x 1: pair p50 [ms]', '1', '-']);
  });

  it('omit values that are not numbers', () => {
    expect(tablesOf(figuresOf({ ours: [Number.NaN] }))).toEqual([]);
  });

  it('divide two checkouts round by round, so that common drift cancels out', () => {
    expect(cellsOf(figuresOf({ holdfast: [110, 240, 360], other: [100, 200, 400] })).at(-1)).toEqual([
      ['pairs, holdfast / other', 'median', 'least', 'largest', 'rounds above 1'],
      ['leader x 1: pairs/s', '1.10', '0.900', '1.20', '2 of 3'],
    ]);
  });

  it('divide the medians of two checkouts that did not take turns', () => {
    expect(
      cellsOf(figuresOf({ holdfast: [100, 200, 300, 400, 500], other: [200, 100, 50] }), 'medians').at(-1),
    ).toEqual([
      ['pairs, holdfast / other', 'ratio of medians'],
      ['leader x 1: pairs/s', '3'],
    ]);
  });

  it('keep a round in which only the other checkout has 0, even if both have 0 in all other rounds', () => {
    const tables = cellsOf(figuresOf({ holdfast: [0, 5, 0], other: [0, 0, 0] }));

    expect(tables.at(-1)?.at(-1)).toEqual(['leader x 1: pairs/s', 'inf', 'inf', 'inf', '1 of 1']);
  });
});
