import { applicationCpuPerPair, grantsPerSlot, pairMedian, ratioOf, type SlotFigure } from '../alternation/ratio.ts';
import { measureSlots, type Side } from '../alternation/run.ts';
import { shortSlotMs } from '../alternation/slots.ts';
import { residentMiBOf } from '../processes/cost.ts';
import type { Deployment, Place } from '../subjects/deployment.ts';
import { figureText } from '../text-table.ts';
import { warmUp } from '../warm-up.ts';
import { subjectOf, type ThreadPart, type ThreadRun, withCluster } from './part.ts';

/** The pairs of many callers that are under way at the end of a slot must be a small part of all. */
const longSlotMs = 250;

interface Point {
  readonly place: Place;
  readonly callers: number;
  readonly figure: string;
  readonly unit: string;
  readonly of: SlotFigure;
}

const pairsPerSecond: SlotFigure = (slots) => (grantsPerSlot(slots) * 1_000) / longSlotMs;

const speeds: readonly Point[] = [
  { place: 'leader', callers: 1, figure: 'pair p50', unit: 'ms', of: pairMedian },
  { place: 'leader', callers: 256, figure: 'pairs/s', unit: '', of: pairsPerSecond },
];

const costs: readonly Point[] = [1, 256].map((callers) => ({
  place: 'follower',
  callers,
  figure: "application's CPU/pair",
  unit: 'us',
  of: applicationCpuPerPair,
}));

interface Contender {
  readonly subject: string;
  readonly root: string;
  readonly thread: boolean;
}

/** Two clusters that get the same load in turn. */
interface Comparison {
  readonly part: string;
  readonly on: Contender;
  readonly off: Contender;
  readonly points: readonly Point[];
}

export const pairs: ThreadPart = {
  name: 'pairs',
  about: "latency, throughput, and processor time of the application's thread. Only this part uses --compare",
  measure: async (run) => {
    for (const comparison of comparisonsOf(run)) {
      const withOne = ({ root, thread }: Contender, work: (cluster: Deployment) => Promise<void>): Promise<void> =>
        withCluster({ ...run, root }, { options: { thread } }, work);
      for (let round = 0; round < run.sizes.rounds; round += 1) {
        run.say(`${comparison.part}: round ${round + 1}`);
        await withOne(comparison.on, (on) =>
          withOne(comparison.off, (off) => measureRound(run, comparison, round, { on, off })),
        );
      }
    }
  },
};

/** With a thread against without, or this checkout against the other one in both modes. */
function comparisonsOf({ root, otherRoot }: ThreadRun): readonly Comparison[] {
  if (otherRoot === undefined) {
    const contender = (thread: boolean): Contender => ({ subject: subjectOf(thread), root, thread });
    return [{ part: 'pairs in turn', on: contender(true), off: contender(false), points: [...speeds, ...costs] }];
  }
  return [false, true].map((thread) => ({
    part: `pairs ${thread ? 'with' : 'without'} a thread`,
    on: { subject: 'holdfast', root, thread },
    off: { subject: 'other', root: otherRoot, thread },
    points: speeds,
  }));
}

async function measureRound(
  { sizes, figures, say }: ThreadRun,
  comparison: Comparison,
  round: number,
  { on, off }: { readonly on: Deployment; readonly off: Deployment },
): Promise<void> {
  const sides: readonly Side[] = [
    { deployment: on, serves: 'on' },
    { deployment: off, serves: 'off' },
  ];
  const note = (point: string, figure: string, unit: string, values: Record<'on' | 'off', number>): void => {
    for (const side of ['on', 'off'] as const) {
      const { subject } = comparison[side];
      figures.add({ part: comparison.part, point, figure, unit, subject, round, value: values[side] });
    }
  };
  await Promise.all(sides.map(({ deployment }) => warmUp(deployment, sizes.warmPairs)));
  // Many callers come first, because they finish the warm-up in a moment.
  for (const { place, callers, figure, unit, of } of comparison.points.toSorted((a, b) => b.callers - a.callers)) {
    const load = {
      name: place,
      naming: 'distinct',
      slotMs: callers === 1 ? shortSlotMs : longSlotMs,
      workersOf: async (deployment: Deployment) => new Map([[await deployment.at(place), callers]]),
    } as const;
    const { ratio, standardError, ...values } = ratioOf(await measureSlots(load, sides, sizes.pairs), of);
    const point = `${place} x ${callers}`;
    say(`  ${point}: ${figure}, ratio ${figureText(ratio)} ± ${figureText(standardError)}`);
    // On an overloaded machine a cluster may complete no pair in its slots. That is no result.
    if (ratio > 0 && Number.isFinite(ratio)) note(point, figure, unit, values);
  }
  note('after that load', 'resident memory of a host', 'MiB', { on: meanMiB(on), off: meanMiB(off) });
}

const meanMiB = ({ three }: Deployment): number =>
  three.reduce((sum, { pid }) => sum + residentMiBOf(pid), 0) / three.length;
