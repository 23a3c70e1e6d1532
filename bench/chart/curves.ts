import type { Figure } from '../figures.ts';
import { sweepFigures } from '../overload/sweep-figures.ts';
import { figureText } from '../text-table.ts';
import type { Curve } from './line-chart.ts';

const labels: Readonly<Record<string, string>> = {
  holdfast: 'Holdfast',
  zookeeper: 'ZooKeeper',
  'redlock-always': 'Redlock',
  postgres: 'PostgreSQL',
};

/** A curve for each subject of a sweep. Each point lies at the load that was really offered, not at the planned one. */
export function curvesOf(figures: readonly Figure[]): readonly Curve[] {
  const swept = figures.filter(({ part }) => part === sweepFigures.part);
  return [...new Set(swept.map(({ subject }) => subject))].map((subject) => {
    const named = (name: string): readonly Figure[] =>
      swept.filter((each) => each.subject === subject && each.figure === name);
    const points = named(sweepFigures.succeeded).flatMap(({ point, median, min, max }) => {
      const offered = named(sweepFigures.offered).find((each) => each.point === point);
      return offered === undefined ? [] : [{ offered: offered.median, median, min, max }];
    });
    const capacity = figureText(Math.round(named(sweepFigures.capacity)[0]?.median ?? Number.NaN));
    return {
      label: `${labels[subject] ?? subject}: ${capacity}`,
      points: points.toSorted((a, b) => a.offered - b.offered),
    };
  });
}
