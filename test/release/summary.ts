import type { Check } from './check.ts';
import type { Results } from './results.ts';

/** A line for each check with its latest result, from whichever run, and a line with the sums. */
export function summaryOf(checks: readonly Check[], results: Results): string {
  const rows = checks.map(({ name }) => [name, ...stateOf(name, results)] as const);
  const sums = [...Map.groupBy(rows, ([, state]) => state)].map(([state, { length }]) => `${length} ${state}`);
  return `${aligned(rows)}\n${sums.join(', ')}. The logs are in ${results.folder}`;
}

export function listOf(checks: readonly Check[]): string {
  const rows = checks.map(({ name, needsQuiet, about }) => [name, needsQuiet ? 'quiet' : '', about]);
  return `${aligned(rows)}\n"quiet" needs a quiet machine. The other checks can run beside each other.`;
}

/** A word or two, and the details. */
export function stateOf(name: string, results: Results): readonly [string, string] {
  const result = results.get(name);
  switch (result?.kind) {
    case undefined:
      return ['not run', ''];
    case 'unfinished': {
      using reservation = results.reserve(name);
      return [reservation === undefined ? 'running' : 'interrupted', ''];
    }
    case 'skipped':
      return ['skipped', result.lacks.join('; ')];
    case 'failed':
      return ['FAILED', `after ${result.seconds} s, ${result.reason}: ${results.logOf(name)}`];
    case 'passed': {
      const given = result.minutes === undefined ? '' : `, with --minutes ${result.minutes}`;
      const partly = result.lacks.length === 0 ? '' : `, but skipped some tests: ${result.lacks.join('; ')}`;
      return ['passed', `in ${result.seconds} s${given}${partly}`];
    }
  }
}

function aligned(rows: readonly (readonly string[])[]): string {
  const widthOf = (column: number): number => Math.max(...rows.map((row) => row[column]?.length ?? 0));
  const lineOf = (row: readonly string[]): string => row.map((cell, at) => cell.padEnd(widthOf(at))).join('  ');
  return rows.map((row) => lineOf(row).trimEnd()).join('\n');
}
