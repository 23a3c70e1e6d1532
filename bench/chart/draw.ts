import { writeFileSync } from 'node:fs';
import { readJournal } from '../journal.ts';
import { UsageError } from '../options.ts';
import { figuresOver } from '../summary.ts';
import { curvesOf } from './curves.ts';
import { lineChart } from './line-chart.ts';
import { panelsOf } from './panels.ts';
import { chart } from './svg.ts';

/** Draws the files of results that `args` name, by default beside the first. Returns the path of the SVG. */
export function drawChart(args: readonly string[]): string {
  const named = args.at(-1)?.endsWith('.svg') ? args.at(-1) : undefined;
  const sources = named === undefined ? args : args.slice(0, -1);
  const [source] = sources;
  if (source === undefined || source.startsWith('-')) {
    throw new UsageError('usage: npm run bench -- chart FILE... [TARGET.svg]');
  }
  const target = named ?? `${source.replace(/\.jsonl$/, '')}.svg`;
  const runs = sources.map(readJournal);
  const figures = figuresOver(runs).all();
  const panels = panelsOf(figures);
  const curves = curvesOf(figures);
  if (panels.length + curves.length === 0) {
    throw new UsageError(`${source} has no figures of pairs, contended, failover, holder or sweep`);
  }
  const run = runs.flat().find((line) => line.line === 'run');
  const machine = `(${run?.cores} cores, Node ${run?.node})`;
  writeFileSync(
    target,
    curves.length > 0
      ? lineChart(`Successes over offered load ${machine}`, curves)
      : chart(`Median of the ${runs.length > 1 ? 'runs' : 'rounds'}, with least and largest ${machine}`, panels),
  );
  return target;
}
