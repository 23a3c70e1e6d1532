import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import type { Figure } from '../figures.ts';
import type { JournalLine } from '../journal.ts';
import { UsageError } from '../options.ts';
import { curvesOf } from './curves.ts';
import { lineChart } from './line-chart.ts';
import { panelsOf } from './panels.ts';
import { chart } from './svg.ts';

/** Draws the file of results that `args` name, by default beside it. Returns the path of the SVG. */
export function drawChart(args: readonly string[]): string {
  const [source, target = `${source?.replace(/\.jsonl$/, '')}.svg`] = args;
  if (source === undefined || source.startsWith('-')) throw new UsageError('usage: npm run bench -- chart FILE [SVG]');
  if (!existsSync(source)) throw new UsageError(`there is no file ${source}`);
  const lines: readonly JournalLine[] = readFileSync(source, 'utf8')
    .trim()
    .split('\n')
    .map((line) => JSON.parse(line));
  const figures: readonly Figure[] = lines.filter((line) => line.line === 'figure');
  const panels = panelsOf(figures);
  const curves = curvesOf(figures);
  if (panels.length + curves.length === 0) {
    throw new UsageError(`${source} has no figures of pairs, contended, failover, holder or sweep`);
  }
  const run = lines.find((line) => line.line === 'run');
  const machine = `(${run?.cores} cores, Node ${run?.node})`;
  writeFileSync(
    target,
    curves.length > 0
      ? lineChart(`Successes over offered load ${machine}`, curves)
      : chart(`Median of the rounds, with least and largest ${machine}`, panels),
  );
  return target;
}
