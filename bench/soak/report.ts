import { median } from '../statistics.ts';
import { figureText, textTable } from '../text-table.ts';
import type { Counts } from './process/messages.ts';
import { Tally } from './tally.ts';

const figures = ['heapMiB', 'externalMiB', 'residentMiB', 'descriptors', 'diskMiB'] as const;

/** One look at one process. */
export type Sample = Readonly<Record<(typeof figures)[number], number>> & {
  readonly minute: number;
  readonly process: string;
  /** The number of heaps in `heapMiB`. */
  readonly threads: number;
  readonly cpuSeconds: number;
  /** Since the previous sample. */
  readonly counts: Counts;
};

export const sampleText = (sample: Sample): string =>
  `${sample.minute.toFixed(1).padStart(5)} min  ${sample.process.padEnd(8)}` +
  [...figures, 'cpuSeconds' as const].map((figure) => `  ${figure} ${figureText(sample[figure])}`).join('');

/** For each process and figure: the medians of the last two quarters, and the slope through both. */
export function growthTable(samples: readonly Sample[], minutes: number): string {
  const processes = [...new Set(samples.map(({ process }) => process))];
  const rows = figures.flatMap((figure) =>
    processes.map((name) => {
      const points = samples
        .filter(({ process, minute }) => process === name && minute > minutes / 2)
        .map((sample) => ({ x: sample.minute / 60, y: sample[figure] }));
      const values = points.map(({ y }) => y);
      const middle = Math.floor(values.length / 2);
      const [third, fourth] = [median(values.slice(0, middle)), median(values.slice(middle))];
      const numbers = [third, fourth, fourth - third, slopeOf(points), Math.min(...values), Math.max(...values)];
      return [`${figure} of ${name}`, ...numbers.map(figureText)];
    }),
  );
  return textTable(['second half', '3rd quarter', '4th quarter', 'difference', 'slope/hour', 'min', 'max'], rows);
}

/** What was done in each half. A load that has died down would hide a leak. */
export function countsTable(samples: readonly Sample[], minutes: number): string {
  const [first, second] = [new Tally(), new Tally()];
  for (const { minute, counts } of samples) (minute > minutes / 2 ? second : first).addAll(counts);
  const halves = [first.take(), second.take()];
  const kinds = Object.keys(Object.assign({}, ...halves)).sort();
  const rows = kinds.map((kind) => [kind, ...halves.map((half) => (half[kind] ?? 0).toLocaleString('en-US'))]);
  return textTable(['count', 'first half', 'second half'], rows);
}

/** By least squares; NaN with fewer than two points. */
function slopeOf(points: readonly { readonly x: number; readonly y: number }[]): number {
  const meanX = points.reduce((sum, { x }) => sum + x, 0) / points.length;
  const covariance = points.reduce((sum, { x, y }) => sum + (x - meanX) * (y - (points[0]?.y ?? 0)), 0);
  return covariance / points.reduce((sum, { x }) => sum + (x - meanX) ** 2, 0);
}
