import type { Figure, Figures, Metric } from './figures.ts';
import { summaryOf } from './statistics.ts';
import { figureText, textTable } from './text-table.ts';

/** Marks a figure whose samples differ too much. */
const noiseMark = '~';

/** The subjects whose figures are also divided, if a run has both. */
const comparedSubjects = [
  ['holdfast', 'other'],
  ['holdfast-thread', 'holdfast'],
  ...['holdfast', 'holdfast-thread'].flatMap((ours) =>
    ['etcd', 'zookeeper', 'redlock-always', 'postgres'].map((theirs) => [ours, theirs] as const),
  ),
] as const;

const ratioTables = {
  rounds: { columns: ['median', 'least', 'largest', 'rounds above 1'], ratioRowsOf: roundRatioRows },
  medians: { columns: ['ratio of medians'], ratioRowsOf: medianRatioRows },
} as const;

/** What is divided to compare two subjects. Rounds belong together only if the subjects took turns in each. */
export type Comparison = 'rounds' | 'medians';

/** For each part: the medians with a column for each subject, the ranges behind them, and ratios. */
export function tablesOf(figures: Figures, comparison: Comparison = 'rounds'): readonly string[] {
  const { columns, ratioRowsOf } = ratioTables[comparison];
  const parts = [...new Set(figures.metrics.map(({ part }) => part))];
  return parts.flatMap((part) => {
    const metrics = figures.metrics.filter((metric) => metric.part === part);
    const subjects = figures.subjects.filter((subject) => metrics.some((metric) => figures.of(subject, metric)));
    const rowsOf = (cellOf: (figure: Figure | undefined) => string): readonly (readonly string[])[] =>
      metrics.map((metric) => [rowName(metric), ...subjects.map((subject) => cellOf(figures.of(subject, metric)))]);
    const medians = rowsOf((figure) => figureText(figure?.median));
    const ranges = rowsOf(rangeText).filter(([, ...cells]) => cells.some((cell) => cell !== '-'));
    return [
      ...tableOf([part, ...subjects], medians),
      ...tableOf([`${part}, least to largest`, ...subjects], ranges),
      ...comparedSubjects.flatMap(([over, under]) =>
        tableOf(
          [`${part}, ${over} / ${under}`, ...columns],
          metrics.flatMap((metric) => ratioRowsOf(figures, over, under, metric)),
        ),
      ),
    ];
  });
}

/** None without rows. */
const tableOf = (header: readonly string[], rows: readonly (readonly string[])[]): readonly string[] =>
  rows.length === 0 ? [] : [textTable(header, rows)];

export const rowName = ({ point, figure, unit }: Metric): string =>
  `${point}: ${figure}${unit === '' ? '' : ` [${unit}]`}`;

function rangeText(figure: Figure | undefined): string {
  if (figure === undefined || figure.rounds === 1) return '-';
  return `${figure.isNoisy ? `${noiseMark} ` : ''}${figureText(figure.min)} to ${figureText(figure.max)}`;
}

/** One row, or none if a subject lacks the figure or both have 0. */
function medianRatioRows(
  figures: Figures,
  over: string,
  under: string,
  metric: Metric,
): readonly (readonly string[])[] {
  const medianOf = (subject: string): number => figures.of(subject, metric)?.median ?? Number.NaN;
  const ratio = medianOf(over) / medianOf(under);
  return Number.isNaN(ratio) ? [] : [[rowName({ ...metric, unit: '' }), figureText(ratio)]];
}

/** One row, or none if there are no rounds or turns to agree or disagree. */
function roundRatioRows(figures: Figures, over: string, under: string, metric: Metric): readonly (readonly string[])[] {
  const isRepeated = (figures.of(over, metric)?.rounds ?? 0) > 1 || figures.hasTurns(over, metric);
  const ratios = figures.ratios(over, under, metric);
  if (!isRepeated || ratios.length === 0) return [];
  const { median, min, max } = summaryOf(ratios);
  const above = ratios.filter((ratio) => ratio > 1).length;
  return [[rowName({ ...metric, unit: '' }), ...[median, min, max].map(figureText), `${above} of ${ratios.length}`]];
}
