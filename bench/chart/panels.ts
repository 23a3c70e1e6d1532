import type { Figure } from '../figures.ts';
import type { Panel } from './svg.ts';

/** What a chart shows of a run; the table has the rest. */
const shown: readonly (readonly [part: string, figure: string, better: 'lower' | 'higher'])[] = [
  ['pairs', 'pair p50', 'lower'],
  ['pairs', 'pairs/s', 'higher'],
  ['contended', 'hand-offs/s', 'higher'],
  ['failover', 'kill -> next acquire', 'lower'],
  ['holder', 'kill -> waiter has it', 'lower'],
];

/** One caller shows the latency, and many show the throughput. */
const isTelling = ({ part, figure, point }: Figure): boolean =>
  part !== 'pairs' || point.endsWith(' x 1') === (figure === 'pair p50');

/** A panel for each figure worth showing that was measured. */
export function panelsOf(figures: readonly Figure[]): readonly Panel[] {
  const subjects = [...new Set(figures.map(({ subject }) => subject))];
  return shown.flatMap(([part, name, better]) => {
    const chosen = figures.filter((each) => each.part === part && each.figure === name && isTelling(each));
    const [first] = chosen;
    if (first === undefined) return [];
    const title = `${part}: ${name}${first.unit === '' ? '' : ` [${first.unit}]`}, ${better} is better`;
    const bars = chosen.map(({ subject, point, median, min, max }) => ({
      label: subjects.length === 1 ? point : `${point}, ${subject}`,
      median,
      min,
      max,
      hue: subjects.indexOf(subject),
    }));
    return [{ title, bars }];
  });
}
