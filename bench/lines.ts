import { summaryOf } from './statistics.ts';
import { figureText, textTable } from './text-table.ts';

/** One line of the result. */
export interface Line {
  readonly figure: string;
  readonly measured: string;
  readonly spread?: string;
  /** Absent in a line that is there for contrast. */
  readonly target?: Target;
  /** The figures behind a ratio or a difference. */
  readonly detail?: string;
}

/** What a figure should be, and whether it is. */
export interface Target {
  readonly goal: string;
  readonly required: string;
  readonly verdict: 'goal' | 'required' | 'reported' | 'MISSED';
}

/** Without `required`, the figure only has to be reported. */
export interface Bounds {
  readonly goal: number;
  readonly required?: number;
  readonly better?: 'lower' | 'higher';
}

/** A value that is not a number misses every bound. */
export function judged(value: number, { goal, required, better = 'lower' }: Bounds): Target {
  const meets = (bound: number): boolean => (better === 'lower' ? value <= bound : value >= bound);
  const texts = { goal: String(goal), required: String(required ?? 'report') };
  if (meets(goal)) return { ...texts, verdict: 'goal' };
  if (required === undefined) return { ...texts, verdict: 'reported' };
  return { ...texts, verdict: meets(required) ? 'required' : 'MISSED' };
}

/** A condition that is both goal and required. */
export const demanded = (goal: string, isMet: boolean): Target => ({
  goal,
  required: 'the same',
  verdict: isMet ? 'goal' : 'MISSED',
});

/** The median of `values`, with their range if there are several. */
export function medianLine(figure: string, values: readonly number[], bounds?: Bounds): Line {
  const { median, min, max, rounds } = summaryOf(values);
  return {
    figure,
    measured: figureText(median),
    ...(rounds > 1 ? { spread: `${figureText(min)} to ${figureText(max)}` } : {}),
    ...(bounds === undefined ? {} : { target: judged(median, bounds) }),
  };
}

export const errorText = (standardError: number): string =>
  Number.isFinite(standardError) ? `± ${figureText(standardError)}` : '';

export function linesTable(lines: readonly Line[]): string {
  const rows = lines.map(({ figure, measured, spread = '', target, detail = '' }) => {
    const { goal = '', required = '', verdict = '' } = target ?? {};
    return [figure, measured, spread, goal, required, verdict, detail];
  });
  return textTable(['figure', 'measured', 'spread', 'goal', 'required', 'result', 'detail'], rows);
}
