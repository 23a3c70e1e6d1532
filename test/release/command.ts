import { parseArgs } from 'node:util';
import type { Check } from './check.ts';
import { committedTree } from './checkout.ts';
import { Results } from './results.ts';
import { isCheckedOut, type Run, runCheck } from './run.ts';
import { listOf, stateOf, summaryOf } from './summary.ts';

const usage = `npm run check:release -- [OPTION...]

Runs the checks of a release that have not yet passed for the committed files, and ends with a summary of all of them.
Exits with 1 if one fails or has not run to its end, or if one that --only names is skipped.

  --only NAMES         only these checks, separated by commas. Several such runs can share a checkout
  --minutes N          the time for the search, and again for the fuzzers (default 60)
  --context NAME       the context of kubectl. Without it, Kubernetes is skipped
  --fuzz-node PROGRAM  a Node.js with a newer glibc, for the fuzzers; see test/README.md
  --list               only lists the checks, and which of them need a quiet machine
  --summary            only prints the summary`;

const options = {
  only: { type: 'string' },
  minutes: { type: 'string', default: '60' },
  context: { type: 'string' },
  'fuzz-node': { type: 'string', default: process.execPath },
  list: { type: 'boolean' },
  summary: { type: 'boolean' },
  help: { type: 'boolean' },
} as const;

/** Does what the command line asks for, in the current directory. Returns the exit code. */
export async function checkRelease(checks: readonly Check[]): Promise<number> {
  const { values } = readArguments();
  if (values.help || values.list) {
    console.log(values.help ? usage : listOf(checks));
    return 0;
  }
  const names = values.only?.split(',') ?? checks.map(({ name }) => name);
  const chosen = [...new Set(names)].map(
    (name) => checks.find((check) => check.name === name) ?? refuse(`There is no check "${name}". See --list.`),
  );
  if (!/^[1-9]\d{0,3}$/.test(values.minutes)) refuse(`--minutes takes 1 to 9999 whole minutes, not ${values.minutes}`);

  const tree = committedTree();
  const results = new Results(tree);
  const accepted = values.only === undefined ? ['passed', 'skipped'] : ['passed'];
  const exitCode = (): number => (chosen.every(({ name }) => accepted.includes(results.get(name)?.kind ?? '')) ? 0 : 1);
  if (values.summary) {
    console.log(summaryOf(checks, results));
    return exitCode();
  }
  if (!isCheckedOut(tree)) refuse('Commit or undo your changes first: the results belong to the committed files.');

  const settings = { minutes: Number(values.minutes), context: values.context, fuzzNode: values['fuzz-node'] };
  const interruption = abortAtSignal();
  await runAll(chosen, { tree, results, settings, interruption });
  console.log(`\n${summaryOf(checks, results)}`);
  return interruption.aborted ? 130 : exitCode();
}

async function runAll(checks: readonly Check[], run: Run): Promise<void> {
  for (const check of checks) {
    if (run.interruption.aborted) return;
    if (!isCheckedOut(run.tree)) return console.log('The checkout has changed, so no further check begins.');
    await runCheck(check, run);
    console.log([check.name, ...stateOf(check.name, run.results)].join(' ').trimEnd());
  }
}

function abortAtSignal(): AbortSignal {
  const interruption = new AbortController();
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.on(signal, () => interruption.abort());
  interruption.signal.addEventListener('abort', () => console.log('Stopping, which can take a minute.'));
  return interruption.signal;
}

function readArguments() {
  try {
    return parseArgs({ options });
  } catch (error) {
    return refuse(`${error}\n\n${usage}`);
  }
}

function refuse(message: string): never {
  console.error(message);
  process.exit(2);
}
