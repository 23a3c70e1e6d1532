import { cpus } from 'node:os';
import { jainIndex, sum } from '../statistics.ts';
import {
  type Contest,
  type Entry,
  entryOf,
  meanOver,
  type Turn,
  type TurnFigure,
  type TurnWorkload,
  totalCost,
} from './contest.ts';
import { type Load, type LoadOutcome, runLoad } from './load.ts';
import type { Round } from './round.ts';
import type { LoadSettings } from './settings.ts';

/** Fairness and the longest wait show only in a window in which the queue of a slow service goes round. */
const stretch = 3;

/** The warm-up makes no waiters, so their code is still cold. */
const rehearsalMsMax = 3_000;

/** One lock, wanted by many in three processes at once. */
export const contended: TurnWorkload = {
  name: 'contended',
  about: 'one lock, with waiters spread over three processes: hand-offs, fairness, longest wait',
  contests: (rounds, settings, parts) => {
    const handingOff = parts.includes('hand-off') ? rounds.filter(({ subject }) => subject.root !== undefined) : [];
    return contestsOf(settings, (waiters) => [
      ...rounds.map((round) => waitersEntry(round, waiters, 'contended')),
      ...handingOff.map((round) => waitersEntry(round, waiters, 'hand-off')),
    ]);
  },
};

/** Other services run the same load as in `contended`. So if that part runs too, its contests include this one. */
export const handOff: TurnWorkload = {
  name: 'hand-off',
  about: 'like contended, but the waiters of one process hand the lock to each other',
  contests: (rounds, settings, parts) =>
    parts.includes('contended')
      ? []
      : contestsOf(settings, (waiters) => rounds.map((round) => waitersEntry(round, waiters, 'hand-off'))),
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

function contestsOf({ crowds, windowMs }: LoadSettings, entriesOf: (waiters: number) => Entry[]): readonly Contest[] {
  const rehearsalMs = Math.min(rehearsalMsMax, windowMs);
  return crowds.map((waiters) => ({ name: `${waiters} waiters`, stretch, rehearsalMs, entries: entriesOf(waiters) }));
}

/** Grants of one lock come one by one, so a fixed window counts them well. The queue drains after it. */
function waitersEntry(round: Round, waiters: number, part: Contention): Entry {
  const point = `${waiters} waiters${part === 'hand-off' ? ', local hand-off' : ''}`;
  return entryOf(round, { part, point }, figures, (length) =>
    runLoad({ ...round, settings: { ...round.settings, ...length } }, contendedLoad(round, waiters, part)),
  );
}

type Turns = readonly Turn<LoadOutcome>[];

const grantsOf = ({ reports }: LoadOutcome): readonly number[] => reports.flatMap(({ grants }) => grants);

/** Of each waiter's grants in all turns together. In one short window, even a fair queue serves only some. */
export function fairnessOf(grantsByTurn: readonly (readonly number[])[]): number {
  const [first = []] = grantsByTurn;
  return jainIndex(first.map((_, waiter) => sum(grantsByTurn.map((grants) => grants[waiter] ?? 0))));
}

const reportsOf = (turns: Turns): LoadOutcome['reports'] => turns.flatMap(({ outcome }) => outcome.reports);

const percentOfMachine = (turns: Turns, us: number): number =>
  us / 1e4 / sum(turns.map(({ seconds }) => seconds)) / cpus().length;

const othersUs = (turns: Turns): number => Math.max(0, totalCost(turns, 'machineUs') - totalCost(turns, 'cpuUs'));

const figures: readonly TurnFigure<LoadOutcome>[] = [
  ['hand-offs/s', '', meanOver((outcome) => sum(grantsOf(outcome)) / outcome.seconds)],
  ['Jain index', '', (turns) => fairnessOf(turns.map(({ outcome }) => grantsOf(outcome)))],
  ['longest wait', 'ms', (turns) => Math.max(...reportsOf(turns).map(({ longestWaitMs }) => longestWaitMs))],
  ['CPU/hand-off', 'us', (turns) => totalCost(turns, 'cpuUs') / sum(reportsOf(turns).map(({ allPairs }) => allPairs))],
  ['other programs', '%', (turns) => percentOfMachine(turns, othersUs(turns))],
  ['steal time', '%', (turns) => percentOfMachine(turns, totalCost(turns, 'stealUs'))],
];
