import { existsSync, rmSync } from 'node:fs';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { parseArgs } from 'node:util';
import { alternate } from './alternation/run.ts';
import { comparisonTable } from './comparison-table.ts';
import type { Figures } from './figures.ts';
import { Journal } from './journal.ts';
import { peersOf } from './peers.ts';
import { dieTogether } from './processes/children.ts';
import { figuresTable, ratiosTable } from './report.ts';
import { Revision } from './revisions/worktree.ts';
import { runRounds } from './run.ts';
import { type BenchSettings, defaultSettings } from './settings.ts';
import { features } from './subjects/feature.ts';
import { holdfast } from './subjects/holdfast.ts';
import type { Subject } from './subjects/subject.ts';
import { onlyByName, workloads } from './workloads/catalogue.ts';
import type { Workload } from './workloads/round.ts';

const usage = `npm run bench -- [--only NAMES] [--rounds N] [--window-ms MS] [--warm-ms MS] [--warm-pairs N] [--widths LIST]
                 [--crowds LIST] [--kills N] [--locks N] [--minutes M] [--peers] [--subjects NAMES]
                 [--compare BASE] [--alternate] [--places NAMES] [--features NAMES] [--out FILE]

Measures a cluster of three processes on loopback, each with an embedded node that syncs. Prints the median, least
and largest of all rounds, marks with ~ what differs by more than 30 %, and writes every sample to FILE as JSON lines.

--peers also measures Holdfast with threads, and each other lock service that is installed; --subjects takes some of all.
--features measures the cluster also with each of these: ${features.join(', ')}.
--compare builds the revision BASE in a worktree of its own, runs both in turn, and prints the ratios of each round.
BASE can also be a folder in which another revision is built.
--alternate turns a change on and off every 100 ms while it measures pairs or contended, at --places; see
bench/README.md. With --compare or two --subjects, the load alternates between both clusters.
--only takes some of the workloads:
${[...workloads, ...onlyByName].map(({ name, about }) => `  ${name.padEnd(17)} ${about}`).join('\n')}`;

const { values } = parseArgs({
  options: {
    only: { type: 'string', default: '' },
    rounds: { type: 'string' },
    'window-ms': { type: 'string' },
    'warm-ms': { type: 'string' },
    'warm-pairs': { type: 'string' },
    widths: { type: 'string' },
    crowds: { type: 'string' },
    kills: { type: 'string' },
    locks: { type: 'string' },
    minutes: { type: 'string' },
    peers: { type: 'boolean', default: false },
    subjects: { type: 'string', default: '' },
    compare: { type: 'string' },
    alternate: { type: 'boolean', default: false },
    places: { type: 'string', default: defaultSettings.places.join(',') },
    features: { type: 'string', default: '' },
    out: { type: 'string' },
    help: { type: 'boolean', default: false },
  },
});

/** From `.programs/bench`. */
const root = new URL('../..', import.meta.url).pathname;

function numberOf(name: string, text: string | undefined, otherwise: number): number {
  if (text === undefined) return otherwise;
  const number = Number(text);
  if (Number.isFinite(number) && number > 0) return number;
  throw new RangeError(`--${name} wants a number above 0, got ${text}`);
}

const listOf = (name: string, text: string | undefined, otherwise: readonly number[]): readonly number[] =>
  text === undefined ? otherwise : text.split(',').map((part) => numberOf(name, part, 0));

/** As few as give a verdict. */
const compareRounds = 5;

/** Resolves a difference of about 3 %. */
const alternationDefaults = { windowMs: 20_000, widths: [1], crowds: [64] } as const;

/** A service waits while the others are measured. V8 then discards compiled code and shrinks the heap. */
const peersDefaults = { warmMs: 5_000 } as const;

const defaults: BenchSettings = {
  ...defaultSettings,
  ...(values.alternate ? alternationDefaults : {}),
  ...(values.peers ? peersDefaults : {}),
};

const settingsOf = (): BenchSettings => ({
  rounds: numberOf('rounds', values.rounds, values.compare === undefined ? defaults.rounds : compareRounds),
  windowMs: numberOf('window-ms', values['window-ms'], defaults.windowMs),
  warmMs: numberOf('warm-ms', values['warm-ms'], defaults.warmMs),
  warmPairs: numberOf('warm-pairs', values['warm-pairs'], defaults.warmPairs),
  widths: listOf('widths', values.widths, defaults.widths),
  places: defaults.places.filter((place) => values.places.split(',').includes(place)),
  crowds: listOf('crowds', values.crowds, defaults.crowds),
  kills: numberOf('kills', values.kills, defaults.kills),
  locks: numberOf('locks', values.locks, defaults.locks),
  minutes: numberOf('minutes', values.minutes, defaults.minutes),
});

function chosenWorkloads(): readonly Workload[] {
  if (values.only === '') return workloads;
  return values.only.split(',').map((name) => {
    const found = [...workloads, ...onlyByName].find((workload) => workload.name === name);
    if (found === undefined) throw new RangeError(`there is no workload called ${name}; see --help`);
    return found;
  });
}

function withFeatures(): readonly Subject[] {
  if (values.features === '') return [];
  return values.features.split(',').map((name) => {
    const feature = features.find((each) => each === name);
    if (feature === undefined) throw new RangeError(`there is no feature called ${name}; see --help`);
    return holdfast(`with ${name}`, root, feature);
  });
}

function chosenSubjects(): readonly Subject[] {
  const withPeers = values.peers ? [holdfast('holdfast-thread', root, 'thread'), ...peersOf(root)] : [];
  const all = [holdfast('holdfast', root), ...withFeatures(), ...withPeers];
  if (values.subjects === '') return all;
  return values.subjects.split(',').map((name) => {
    const found = all.find((subject) => subject.name === name);
    if (found !== undefined) return found;
    throw new RangeError(`nothing to measure is called ${name}; there are ${namesOf(all).join(', ')}`);
  });
}

/** Progress goes to the error output, so that the table can be kept. */
const say = (line: string): void => {
  process.stderr.write(`${line}\n`);
};

/** The names of what `--compare` holds against each other. */
const [head, base] = ['head', 'base'];

async function measure(folder: string, subjects: readonly Subject[]): Promise<Figures> {
  const journal = new Journal(values.out ?? join(root, '.bench/results', `${Date.now()}.jsonl`));
  const { figures, failure } = await runRounds({
    subjects,
    workloads: chosenWorkloads(),
    settings: settingsOf(),
    folder,
    journal,
    say,
  });
  console.log(figuresTable(figures, namesOf(subjects)));
  console.log(`\n${journal.path}`);
  if (failure !== undefined) throw failure;
  return figures;
}

const namesOf = (subjects: readonly Subject[]): readonly string[] => subjects.map(({ name }) => name);

async function measureAll(folder: string, subjects: readonly Subject[]): Promise<void> {
  const figures = await measure(folder, subjects);
  const ours = subjects.filter((subject) => subject.root !== undefined);
  const others = subjects.filter((subject) => subject.root === undefined);
  if (others.length === 0) return;
  for (const { name } of ours) console.log(`\n${comparisonTable(figures, name, others)}`);
}

async function compare(folder: string, name: string): Promise<void> {
  if (existsSync(join(name, 'dist'))) return await compareWith(folder, resolve(name));
  say(`building ${name}`);
  await using revision = await Revision.of(root, name, join(folder, 'revision'));
  await compareWith(folder, revision.root);
}

async function compareWith(folder: string, baseRoot: string): Promise<void> {
  const subjects = [holdfast(head, root), holdfast(base, baseRoot)] as const;
  if (values.alternate) return await measureAlternately(folder, subjects);
  const figures = await measure(folder, subjects);
  console.log(`\n${ratiosTable(figures, head, base)}`);
}

async function measureAlternately(
  folder: string,
  subjects: Parameters<typeof alternate>[0]['subjects'],
): Promise<void> {
  const loads = values.only === '' ? ['pairs'] : values.only.split(',');
  const settings = settingsOf();
  console.log(await alternate({ subjects, settings, loads, places: settings.places, folder, say }));
}

function alternatedSubjects(): Parameters<typeof alternate>[0]['subjects'] {
  const [on, off, ...more] = chosenSubjects();
  if (on === undefined || more.length > 0)
    throw new RangeError('--alternate takes two subjects at most; use --subjects');
  return off === undefined ? [on] : [on, off];
}

async function run(): Promise<void> {
  const folder = await mkdtemp(join(tmpdir(), 'holdfast-bench-'));
  dieTogether(() => rmSync(folder, { recursive: true, force: true }));
  try {
    if (values.compare !== undefined) await compare(folder, values.compare);
    else if (values.alternate) await measureAlternately(folder, alternatedSubjects());
    else await measureAll(folder, chosenSubjects());
  } finally {
    await rm(folder, { recursive: true, force: true });
  }
}

if (values.help) {
  console.log(usage);
} else {
  await run();
}
