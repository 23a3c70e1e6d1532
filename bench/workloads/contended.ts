import { cpus } from 'node:os';
import { jainIndex, sum } from '../statistics.ts';
import {
  type Contest,
  entryOf,
  meanOver,
  type Turn,
  type TurnFigure,
  type TurnWorkload,
  totalCost,
} from './contest.ts';
import { type Load, type LoadOutcome, runLoad } from './load.ts';
import type { Round } from './round.ts';

/** Fairness and the longest wait show only in a window in which the queue of a slow service goes round. */
const stretch = 3;

/** One lock, wanted by many in three processes at once. */
export const contended: TurnWorkload = {
  name: 'contended',
  about: 'one lock, with waiters spread over three processes: hand-offs, fairness, longest wait',
  contests: (rounds, { crowds }) => crowds.map((waiters) => contestOf(rounds, waiters, 'contended')),
};

/** Other services run the same load as in `contended`. */
export const handOff: TurnWorkload = {
  name: 'hand-off',
  about: 'like contended, but the waiters of one process hand the lock to each other',
  contests: (rounds, { crowds }) => crowds.map((waiters) => contestOf(rounds, waiters, 'hand-off')),
};

type Contention = 'contended' | 'hand-off';

/** `waiters` for one lock, spread over three processes. */
export function contendedLoad({ deployment: { three } }: Round, waiters: number, workload: Contention): Load {
  const workers = new Map(three.map((generator, at) => [generator, share(waiters, three.length, at)]));
  return { workers, naming: 'shared', name: `bench/${workload}`, isLocal: workload === 'hand-off' };
}

/** The part of `whole` that the one at `at` of `parts` gets; no two differ by more than one. */
export const share = (whole: number, parts: number, at: number): number =>
  Math.floor(whole / parts) + (at < whole % parts ? 1 : 0);

/** Grants of one lock come one by one, so a fixed window counts them well. The queue drains after it. */
function contestOf(rounds: readonly Round[], waiters: number, part: Contention): Contest {
  const point = `${waiters} waiters${part === 'hand-off' ? ', local hand-off' : ''}`;
  const entries = rounds.map((round) =>
    entryOf(round, { part, point }, figures, (length) =>
      runLoad({ ...round, settings: { ...round.settings, ...length } }, contendedLoad(round, waiters, part)),
    ),
  );
  return { name: `${waiters} waiters`, stretch, entries };
}

type Turns = readonly Turn<LoadOutcome>[];

const grantsOf = ({ reports }: LoadOutcome): readonly number[] => reports.flatMap(({ grants }) => grants);

const reportsOf = (turns: Turns): LoadOutcome['reports'] => turns.flatMap(({ outcome }) => outcome.reports);

const percentOfMachine = (turns: Turns, us: number): number =>
  us / 1e4 / sum(turns.map(({ seconds }) => seconds)) / cpus().length;

const othersUs = (turns: Turns): number => Math.max(0, totalCost(turns, 'machineUs') - totalCost(turns, 'cpuUs'));

const figures: readonly TurnFigure<LoadOutcome>[] = [
  ['hand-offs/s', '', meanOver((outcome) => sum(grantsOf(outcome)) / outcome.seconds)],
  ['Jain index', '', meanOver((outcome) => jainIndex(grantsOf(outcome)))],
  ['longest wait', 'ms', (turns) => Math.max(...reportsOf(turns).map(({ longestWaitMs }) => longestWaitMs))],
  ['CPU/hand-off', 'us', (turns) => totalCost(turns, 'cpuUs') / sum(reportsOf(turns).map(({ allPairs }) => allPairs))],
  ['other programs', '%', (turns) => percentOfMachine(turns, othersUs(turns))],
  ['steal time', '%', (turns) => percentOfMachine(turns, totalCost(turns, 'stealUs'))],
];
