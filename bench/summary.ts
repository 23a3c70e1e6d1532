import { Figures, type Metric } from './figures.ts';
import { type JournalLine, readJournal } from './journal.ts';
import { UsageError } from './options.ts';
import { rowName } from './report.ts';
import { median, type Summary, summaryOf } from './statistics.ts';
import { warmthText } from './steadiness.ts';
import { figureText, textTable } from './text-table.ts';

/** The lines of one file of results. */
export type RunLines = readonly JournalLine[];

const ours: readonly string[] = ['holdfast-thread', 'holdfast'];

/** The services that also give exclusion, durability and order. */
const comparable: readonly string[] = ['etcd', 'etcd-go', 'zookeeper'];

/** The summary of the files of results that `paths` name. */
export function summarize(paths: readonly string[]): string {
  if (paths.length === 0 || paths.some((path) => path.startsWith('-'))) {
    throw new UsageError('usage: npm run bench -- summary FILE...');
  }
  return summaryText(paths.map(readJournal));
}

/**
 * One table with the median and range over the runs of each figure, and of each ratio to the best comparable service.
 * Below it stands what each run was made with, and what it lacks.
 */
export function summaryText(runs: readonly RunLines[]): string {
  const all = figuresOver(runs);
  const each = runs.map((lines) => ({ figures: figuresIn(lines), dropouts: dropoutsIn(lines) }));
  const divided = ours.filter((subject) => all.subjects.includes(subject));
  const rows = all.metrics.map((metric) => {
    const leads = divided.map((subject) => each.flatMap((run) => leadOf(run, subject, metric) ?? []));
    const best = comparable.filter((name) => leads.flat().some((lead) => lead.best === name));
    return [
      `${metric.part}, ${rowName(metric)}`,
      ...all.subjects.map((subject) => cellOf(all.of(subject, metric))),
      ...leads.map((some) => cellOf(summaryOf(some.map(({ ratio }) => ratio)))),
      best.join(', ') || '-',
    ];
  });
  const title = runs.length === 1 ? 'median and range of one run' : `median and range of ${runs.length} runs`;
  const header = [title, ...all.subjects, ...divided.map((subject) => `${subject} / best`), 'best'];
  return `${textTable(header, rows)}\n\n${runs.flatMap(notesOf).join('\n')}`;
}

/** Each run's median is one sample. A single run keeps its own samples. */
export function figuresOver(runs: readonly RunLines[]): Figures {
  const [only] = runs;
  if (only !== undefined && runs.length === 1) return figuresIn(only);
  const over = new Figures();
  for (const [round, lines] of runs.entries()) {
    for (const figure of figuresIn(lines).all()) over.add({ ...figure, round, value: figure.median });
  }
  return over;
}

function figuresIn(lines: RunLines): Figures {
  const figures = new Figures();
  for (const line of lines) if (line.line === 'sample') figures.add(line);
  return figures;
}

/** The comparable services that a run was meant to have, but that were missing or failed at some time. */
const dropoutsIn = (lines: RunLines): readonly string[] =>
  comparable.filter((name) =>
    lines.some((line) => (line.line === 'failed' || line.line === 'skipped') && line.subject === name),
  );

interface RunResults {
  readonly figures: Figures;
  readonly dropouts: readonly string[];
}

interface Lead {
  readonly best: string;
  readonly ratio: number;
}

/** The ratio to the comparable service against which `subject` does worst in this run, unless one is lacking. */
function leadOf({ figures, dropouts }: RunResults, subject: string, metric: Metric): Lead | undefined {
  const better = betterOf(metric);
  if (better === undefined) return undefined;
  const rising = comparable
    .map((best) => ({ best, ratio: median(figures.ratios(subject, best, metric)) }))
    .filter(({ ratio }) => !Number.isNaN(ratio))
    .toSorted((a, b) => a.ratio - b.ratio);
  if (dropouts.some((name) => !rising.some(({ best }) => best === name))) return undefined;
  return better === 'higher' ? rising[0] : rising.at(-1);
}

/** Undefined for figures that only describe a run, such as shares of the processors. */
function betterOf({ figure, unit }: Metric): 'higher' | 'lower' | undefined {
  if (figure.endsWith('/s') || unit === '/s') return 'higher';
  return ['ms', 'us', 'ms/s', 'MiB'].includes(unit) ? 'lower' : undefined;
}

function cellOf(summary: Summary | undefined): string {
  if (summary === undefined) return '-';
  const [middle, least, largest] = [figureText(summary.median), figureText(summary.min), figureText(summary.max)];
  return least === largest ? middle : `${middle} (${least}–${largest})`;
}

function notesOf(lines: RunLines, at: number): readonly string[] {
  const notes = lines.flatMap((line) => {
    if (line.line === 'run') return `Node.js ${line.node}, ${line.cores} processors, load ${line.load1m} at the start`;
    if (line.line === 'warmth' && (!line.isSteady || comparable.includes(line.subject))) return warmthText(line);
    if (line.line === 'failed') return `FAILED: ${line.what}`;
    return line.line === 'skipped' ? `${line.subject} skipped: ${line.reason}` : [];
  });
  return notes.map((note) => `- Run ${at + 1}: ${note}`);
}
