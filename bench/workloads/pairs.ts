import type { PairsReport } from '../load-generator/messages.ts';
import type { Cost } from '../processes/cost.ts';
import { latencyOf, median, sum } from '../statistics.ts';
import type { Place } from '../subjects/deployment.ts';
import { type Entry, entryOf, meanOver, type Turn, type TurnFigure, type TurnWorkload, totalCost } from './contest.ts';
import { checkFailures } from './load.ts';
import type { Round } from './round.ts';

/** Above this the figures of one place say enough. */
const widthMaxElsewhere = 256;

/** Acquire and release of distinct names, from one at a time to many at once, at each place. */
export const pairs: TurnWorkload = {
  name: 'pairs',
  about: 'acquire + release of distinct names at leader, follower and remote client, one at a time to 1,024 at once',
  contests: (rounds, { widths, places }) =>
    widths.map((width) => ({
      name: `${width} at once`,
      stretch: 1,
      entries: places
        .filter((place) => place === 'leader' || width <= widthMaxElsewhere)
        .flatMap((place) =>
          rounds
            .filter(({ subject }) => subject.places.includes(place) && width <= (subject.widthMax ?? width))
            .map((round) => pairsEntry(round, 'pairs', place, width)),
        ),
    })),
};

/** The same names in every turn: what a service keeps of a name that it saw must not grow from turn to turn. */
export const pairsEntry = (round: Round, part: string, place: Place, workers: number): Entry =>
  entryOf(round, { part, point: `${place} x ${workers}` }, figures, async (length) => {
    const generator = await round.deployment.at(place);
    const command = { ...length, workers, name: `bench/${place}` };
    const report = await generator.ask('pairs', command, length.warmMs + length.windowMs);
    checkFailures([report]);
    return report;
  });

export const rateFigures: readonly TurnFigure<Pick<PairsReport, 'perSecond' | 'cpuShare'>>[] = [
  ['pairs/s', '', meanOver(({ perSecond }) => perSecond)],
  ["CPU of the callers' process", '%', meanOver(({ cpuShare }) => 100 * cpuShare)],
];

type Turns = readonly Turn<PairsReport>[];

const costPerPair = (turns: Turns, kind: keyof Cost): number =>
  totalCost(turns, kind) / sum(turns.map(({ outcome }) => outcome.allPairs));

const figures: readonly TurnFigure<PairsReport>[] = [
  ...rateFigures,
  ["callers' loop busy", '%', meanOver(({ busyShare }) => 100 * busyShare)],
  ['acquire p50', 'ms', (turns) => median(turns.flatMap(({ outcome }) => outcome.acquiresMs))],
  ['pair p50', 'ms', (turns) => median(turns.flatMap(({ outcome }) => outcome.pairsMs))],
  ['pair p99', 'ms', (turns) => latencyOf(turns.flatMap(({ outcome }) => outcome.pairsMs)).p99],
  ['loop delay p99', 'ms', (turns) => median(turns.map(({ outcome }) => outcome.loopDelayMs))],
  ['CPU/pair', 'us', (turns) => costPerPair(turns, 'cpuUs')],
  ['flushes/pair', '', (turns) => costPerPair(turns, 'flushes')],
];
