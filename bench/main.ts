import { existsSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { clientsSuite } from './clients/suite.ts';
import { crowdsSuite } from './crowds/suite.ts';
import { diskSuite } from './disk/suite.ts';
import { everydaySuite } from './everyday/suite.ts';
import { featuresSuite } from './features/suite.ts';
import { Figures } from './figures.ts';
import { Journal, load1m, runEnvironment } from './journal.ts';
import { locksSuite } from './locks/suite.ts';
import { helpLine, type Options, optionsHelp, parseOptions, someOf, UsageError, word } from './options.ts';
import { dieTogether } from './processes/children.ts';
import { tablesOf } from './report.ts';
import { Revision } from './revisions/worktree.ts';
import { soakSuite } from './soak/suite.ts';
import { streamsSuite } from './streams/suite.ts';
import { type Run, recordFailure, type SharedSettings, type Suite } from './suite.ts';
import { tableSuite } from './table/suite.ts';
import { threadSuite } from './thread/suite.ts';

// The benchmark: reads the command line, runs one suite, and prints its results.

const suites: readonly Suite<object>[] = [
  locksSuite,
  everydaySuite,
  threadSuite,
  clientsSuite,
  tableSuite,
  diskSuite,
  featuresSuite,
  streamsSuite,
  crowdsSuite,
  soakSuite,
];

const root = fileURLToPath(new URL('..', import.meta.url));

const elapsed = (): string => `${Math.round(process.uptime())} s`;
const say = (line: string): void => console.error(`${elapsed().padStart(6)}  ${line}`);
const print = (table: string): void => console.log(`${table}\n`);

function optionsOf({ parts, takesCompare, options }: Suite<object>): Options<object> {
  const only = someOf(
    parts.map(({ name }) => name),
    'the parts to run',
  );
  const compare = word('BASE', 'also a revision, or a folder with a built checkout, as the subject "other"');
  return {
    ...(parts.length > 0 ? { only } : {}),
    ...(takesCompare ? { compare } : {}),
    out: word('FILE', 'gets every sample as a line of JSON (default: a file in .bench/results)'),
    ...options,
  };
}

function helpOf(suite: Suite<object>): string {
  const parts = suite.parts.map(({ name, about, isOnlyByName }) =>
    helpLine(name, isOnlyByName === true ? `${about} (only if named)` : about),
  );
  return [
    'npm run bench -- [SUITE] [options]',
    `Suites, of which the first is the default. Each has its own --help; see also bench/README.md.
${suites.map(({ name, about }) => helpLine(name, about)).join('\n')}`,
    ...(parts.length > 0 ? [`Parts of ${suite.name}:\n${parts.join('\n')}`] : []),
    `Options of ${suite.name}:\n${optionsHelp(optionsOf(suite), suite.defaults)}`,
  ].join('\n\n');
}

/** Calls `work` with the folder in which `base` is built. A revision is built first, and removed afterwards. */
async function withOther(
  base: string | undefined,
  folder: string,
  work: (otherRoot: string | undefined) => Promise<void>,
): Promise<void> {
  if (base === undefined) return await work(undefined);
  if (existsSync(join(base, 'dist'))) return await work(resolve(base));
  say(`building ${base}`);
  await using revision = await Revision.of(root, base, join(folder, 'revision'));
  await work(revision.root);
}

async function runSuite(suite: Suite<object>, args: readonly string[]): Promise<void> {
  if (args.includes('--help')) return console.log(helpOf(suite));
  const given: SharedSettings = parseOptions<object>(optionsOf(suite), args);
  const settings = { ...suite.defaults, ...suite.defaultsFor?.(given), ...given };
  if (suite.needsLinux && process.platform !== 'linux') throw new UsageError(`the suite ${suite.name} needs Linux`);

  const folder = mkdtempSync(join(tmpdir(), 'holdfast-bench-'));
  const tidyUps = [() => rmSync(folder, { recursive: true, force: true, maxRetries: 5 })];
  dieTogether(() => {
    for (const tidyUp of tidyUps.toReversed()) tidyUp();
  });
  const journal = new Journal(given.out ?? join(root, '.bench/results', `${suite.name}-${Date.now()}.jsonl`));
  const environment = runEnvironment(suite.name, settings);
  journal.write({ line: 'run', ...environment });
  say(`samples go to ${journal.path}`);
  const figures = new Figures((sample) => journal.write({ line: 'sample', load1m: load1m(), ...sample }));
  const atExit: Run['atExit'] = (tidyUp) => tidyUps.push(tidyUp);
  const run: Run = { root, otherRoot: undefined, folder, only: given.only, figures, journal, say, print, atExit };
  try {
    await withOther(given.compare, folder, (otherRoot) => suite.measure({ ...run, otherRoot }, settings));
  } catch (error) {
    if (!(error instanceof UsageError)) recordFailure(run, suite.name, error);
    throw error;
  } finally {
    for (const figure of figures.all()) journal.write({ line: 'figure', ...figure });
    for (const table of tablesOf(figures, suite.comparison)) print(table);
  }
  const machine = `Node.js ${environment.node}, ${environment.cores} processors, load ${environment.load1m} at the start`;
  console.log(`${machine}, ${elapsed()}: ${[suite.name, ...args].join(' ')}`);
}

async function runCommand(args: readonly string[]): Promise<void> {
  const [name, ...rest] = args;
  if (name === undefined || name.startsWith('-')) return await runSuite(locksSuite, args);
  const suite = suites.find((each) => each.name === name);
  if (suite === undefined) throw new UsageError(`there is no suite "${name}"`);
  await runSuite(suite, rest);
}

try {
  await runCommand(process.argv.slice(2));
} catch (error) {
  const isUsage = error instanceof UsageError;
  console.error(isUsage ? `${error.message}\nSee --help.` : error);
  process.exitCode = isUsage ? 2 : 1;
}
// Children that still run, such as those of the soak, end with this process.
process.stdout.write('', () => process.exit());
