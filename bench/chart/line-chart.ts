import { colourOf, page, text, width } from './svg.ts';

/** The successes of one subject at several loads. All numbers are in per cent of its capacity. */
export interface Curve {
  readonly label: string;
  readonly points: readonly {
    readonly offered: number;
    readonly median: number;
    readonly min: number;
    readonly max: number;
  }[];
}

const height = 440;
const plot = { left: 60, right: width - 230, top: 70, bottom: height - 56 } as const;
const tick = 25;

/** Curves that lie on each other, or whose colours look alike, differ by their dashes. */
const dashes = ['none', '8 4', '2 3', '12 3 2 3', '4 4'] as const;

/** From per cent to pixels. */
interface Scale {
  readonly xMax: number;
  readonly yMax: number;
  x(percent: number): number;
  y(percent: number): number;
}

/** The first curve lies on top. */
export function lineChart(title: string, curves: readonly Curve[]): string {
  const scale = scaleOf(curves.flatMap(({ points }) => points));
  return page(title, height, [
    ...axes(scale),
    text({ x: plot.right + 24, y: plot.top + 4, size: 12, weight: 'bold' }, 'Capacity, pairs/s'),
    ...curves.map((curve, at) => curveAt(curve, at, scale)).toReversed(),
  ]);
}

function scaleOf(points: Curve['points']): Scale {
  const endOf = (values: readonly number[]): number =>
    tick * Math.ceil(Math.max(100, ...values.map(Math.round)) / tick);
  const [xMax, yMax] = [endOf(points.map(({ offered }) => offered)), endOf(points.map(({ max }) => max))];
  return {
    xMax,
    yMax,
    x: (percent) => Math.round(plot.left + ((plot.right - plot.left) * percent) / xMax),
    y: (percent) => Math.round(plot.bottom - ((plot.bottom - plot.top) * percent) / yMax),
  };
}

function axes({ xMax, yMax, x, y }: Scale): readonly string[] {
  const ticksTo = (end: number): readonly number[] => Array.from({ length: end / tick + 1 }, (_, at) => at * tick);
  const line = (path: string, percent: number): string =>
    `<path d="${path}" stroke="${percent === 0 || percent === 100 ? '#888888' : '#e4e4e4'}"/>`;
  return [
    ...ticksTo(xMax).flatMap((percent) => [
      line(`M${x(percent)} ${plot.top}V${plot.bottom}`, percent),
      text({ x: x(percent), y: plot.bottom + 18, size: 12, anchor: 'middle' }, `${percent}`),
    ]),
    ...ticksTo(yMax).flatMap((percent) => [
      line(`M${plot.left} ${y(percent)}H${plot.right}`, percent),
      text({ x: plot.left - 8, y: y(percent) + 4, size: 12, anchor: 'end' }, `${percent}`),
    ]),
    text({ x: 16, y: plot.top - 16, size: 12 }, "Calls that succeed, in % of the service's own capacity"),
    text(
      { x: x(xMax / 2), y: height - 14, size: 12, anchor: 'middle' },
      "Calls offered, in % of the service's own capacity",
    ),
  ];
}

function curveAt({ label, points }: Curve, at: number, { x, y }: Scale): string {
  const colour = colourOf(at);
  const stroke = `fill="none" stroke="${colour}" stroke-width="2.5" stroke-dasharray="${dashes[at % dashes.length]}"`;
  const legendY = plot.top + 24 * (at + 1);
  return [
    `<polyline points="${points.map(({ offered, median }) => `${x(offered)},${y(median)}`).join(' ')}" ${stroke}/>`,
    ...points.flatMap(({ offered, median, min, max }) => [
      ...(min === max ? [] : [`<path d="M${x(offered)} ${y(min)}V${y(max)}" stroke="${colour}"/>`]),
      `<circle cx="${x(offered)}" cy="${y(median)}" r="3.5" fill="${colour}"/>`,
    ]),
    `<path d="M${plot.right + 24} ${legendY}h36" ${stroke}/>`,
    text({ x: plot.right + 68, y: legendY + 4, size: 12 }, label),
  ].join('\n');
}
