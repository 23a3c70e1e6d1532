import type { ArrivalReport } from '../load-generator/arrivals.ts';
import type { Answers } from '../load-generator/messages.ts';
import { sum } from '../statistics.ts';
import { figureText } from '../text-table.ts';

// Reads the counts for each second that generators report.

/** Successes are back when they reach this part of the planned rate. */
const backRatio = 0.9;

/** One good second can be the answers to a backlog, so the mean of this many must be as good. */
export const steadySeconds = 3;

/** The mean of the seconds from `from` to before `until`. */
export const meanOf = (counts: readonly number[], from: number, until: number = counts.length): number =>
  sum(counts.slice(from, until)) / (until - from);

/** The reports of generators that followed plans with the same seconds. */
export function merged(reports: readonly ArrivalReport[]): ArrivalReport {
  const added = (list: 'offered' | 'succeeded'): readonly number[] =>
    (reports[0]?.[list] ?? []).map((_, second) => sum(reports.map((report) => report[list][second] ?? 0)));
  const errors: Record<string, number> = {};
  for (const [label, count] of reports.flatMap((report) => Object.entries(report.errors))) {
    errors[label] = (errors[label] ?? 0) + count;
  }
  const dropped = sum(reports.map((report) => report.dropped));
  return { offered: added('offered'), succeeded: added('succeeded'), dropped, errors };
}

/** Whole seconds from `faultEnd` until successes are back at the `planned` rate. Undefined if the run does not show it. */
export function secondsUntilBack(succeeded: readonly number[], faultEnd: number, planned: number): number | undefined {
  for (let second = faultEnd; second + steadySeconds <= succeeded.length; second += 1) {
    const least = Math.min(succeeded[second] ?? 0, meanOf(succeeded, second, second + steadySeconds));
    if (least >= backRatio * planned) return second - faultEnd;
  }
  return undefined;
}

/** The arrivals that were never offered, in per cent of all. */
export const droppedPercent = ({ offered, dropped }: ArrivalReport): number =>
  (100 * dropped) / (dropped + sum(offered));

/** The most frequent first. */
export const errorsText = (errors: ArrivalReport['errors']): string =>
  Object.entries(errors)
    .toSorted(([, one], [, other]) => other - one)
    .map(([label, count]) => `${figureText(count)} ${label}`)
    .join('; ') || 'none';

export const lossesText = ({ kept, lost, unknown }: Answers['audit']): string =>
  `${lost} of ${kept + lost + unknown}${unknown === 0 ? '' : `, ${unknown} unknown`}`;
