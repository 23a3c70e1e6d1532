import { nowMs } from '../clock.ts';
import type { Metric } from '../figures.ts';
import { type Cost, costBetween, costOf } from '../processes/cost.ts';
import { untilQuiet } from '../processes/quiet.ts';
import { sum } from '../statistics.ts';
import type { Deployment } from '../subjects/deployment.ts';
import type { Subject } from '../subjects/subject.ts';
import type { Part } from '../suite.ts';
import type { TurnLength } from '../turns.ts';
import type { Round } from './round.ts';
import type { LoadSettings } from './settings.ts';

/** A kind of load in which the subjects take many short turns within each round. */
export interface TurnWorkload extends Part {
  /** `rounds` has the same round of each subject, and `parts` the names of all parts of the run. */
  contests(rounds: readonly Round[], settings: LoadSettings, parts: readonly string[]): readonly Contest[];
}

/** Loads that are compared with each other, and therefore take turns. */
export interface Contest {
  readonly name: string;
  /** Its windows last this many times `turnMs`. */
  readonly stretch: number;
  /** The load of each entry before its first turn. Default: one window. */
  readonly rehearsalMs?: number;
  readonly entries: readonly Entry[];
}

/** One load of one subject. After a turn, none of its calls is open and its processes are quiet. */
export interface Entry {
  readonly subject: Subject;
  readonly deployment: Deployment;
  /** A turn that does not count. It opens connections, and compiles the code that only this load runs. */
  rehearse(length: TurnLength): Promise<unknown>;
  take(length: TurnLength): Promise<void>;
  /** Adds a sample of each figure, from all turns taken. */
  note(): void;
}

/** What one turn came to. */
export interface Turn<Outcome> {
  readonly outcome: Outcome;
  /** Of the whole turn, from its first call until the processes are quiet. */
  readonly cost: Cost;
  readonly seconds: number;
}

/** A figure of one turn, or of several together. NaN if the system does not tell. */
export type TurnFigure<Outcome> = readonly [
  figure: string,
  unit: string,
  valueOf: (turns: readonly Turn<Outcome>[]) => number,
];

export function entryOf<Outcome>(
  { subject, deployment, folder, figures, round }: Round,
  where: Pick<Metric, 'part' | 'point'>,
  turnFigures: readonly TurnFigure<Outcome>[],
  load: (length: TurnLength) => Promise<Outcome>,
): Entry {
  const taken: Turn<Outcome>[] = [];
  const runTurn = async (length: TurnLength): Promise<Turn<Outcome>> => {
    const [before, fromMs] = [costOf(deployment.pids, folder), nowMs()];
    const outcome = await load(length);
    await untilQuiet(deployment.pids);
    return { outcome, seconds: (nowMs() - fromMs) / 1_000, cost: costBetween(before, costOf(deployment.pids, folder)) };
  };
  return {
    subject,
    deployment,
    rehearse: runTurn,
    take: async (length) => {
      taken.push(await runTurn(length));
    },
    note: () => {
      for (const [figure, unit, valueIn] of turnFigures) {
        const turns = taken.map((turn) => valueIn([turn]));
        figures.add({ ...where, figure, unit, subject: subject.name, round, value: valueIn(taken), turns });
      }
    },
  };
}

/** NaN if the system does not tell this cost. */
export const totalCost = (turns: readonly Turn<unknown>[], kind: keyof Cost): number =>
  sum(turns.map(({ cost }) => cost[kind] ?? Number.NaN));

export const meanOver =
  <Outcome>(valueIn: (outcome: Outcome) => number): TurnFigure<Outcome>[2] =>
  (turns) =>
    sum(turns.map(({ outcome }) => valueIn(outcome))) / turns.length;
