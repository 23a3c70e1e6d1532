import { parseArgs } from 'node:util';
import { judgeCounts, tableOfCounts } from '../sim/coverage.ts';
import { rules } from './journal.ts';
import { run } from './run.ts';
import { scenarioOf } from './scenario.ts';
import { coverage, search, type Violation } from './search.ts';
import { reportOf } from './shrink.ts';

const usage = `npm run combinations -- [--seed N | --from N] [--seeds N] [--minutes M] [--keep] [--ignore RULES]

Combines the features of locks at random under faults, and checks the rules of test/combinations/README.md. Runs seeds on one
CPU core until one fails, and prints its shrunk steps. At the end it prints how often each situation occurred, and fails if
an expected one was missing. The counts are judged after ${coverage.seedsMin} seeds.

--seed     runs only this seed, and prints its steps
--from     first seed (default 1)
--seeds    number of seeds (default 1,000)
--minutes  runs as many seeds as possible in this time
--keep     continues after a failure, and prints one line for each
--ignore   does not report these rules, separated by commas: ${rules.join(' ')}`;

const { values } = parseArgs({
  options: {
    seed: { type: 'string' },
    from: { type: 'string' },
    seeds: { type: 'string' },
    minutes: { type: 'string' },
    ignore: { type: 'string', default: '' },
    keep: { type: 'boolean', default: false },
    help: { type: 'boolean', default: false },
  },
});

function numberOf(name: 'seed' | 'from' | 'seeds' | 'minutes'): number | undefined {
  const text = values[name];
  if (text === undefined) return undefined;
  const number = Number(text);
  if (number >= 0 && (name === 'minutes' || Number.isSafeInteger(number))) return number;
  throw new RangeError(`--${name} takes a number, not ${text}`);
}

function ignoredRules(): readonly string[] {
  const names = values.ignore.split(',').filter((name) => name !== '');
  const unknown = names.find((name) => !rules.some((rule) => rule === name));
  if (unknown !== undefined) throw new RangeError(`there is no rule ${unknown}; see --help`);
  return names;
}

async function runOne(seed: number): Promise<number> {
  const ignored = ignoredRules();
  const { violations, lines } = await run(scenarioOf(seed));
  const violated = [...violations.keys()].filter((rule) => !ignored.includes(rule));
  for (const rule of violated) console.log(await reportOf(seed, rule));
  if (violated.length === 0) console.log(`${lines.join('\n')}\nseed ${seed} passed`);
  return violated.length === 0 ? 0 : 1;
}

async function runMany(): Promise<number> {
  const minutes = numberOf('minutes');
  const seedsMax = numberOf('seeds') ?? (minutes === undefined ? 1_000 : Number.POSITIVE_INFINITY);
  const startedAt = performance.now();
  const seconds = (): number => (performance.now() - startedAt) / 1_000;
  const found = await search({
    from: numberOf('from') ?? 1,
    ignored: ignoredRules(),
    goesOn: (seeds, violations) =>
      seeds < seedsMax &&
      seconds() < 60 * (minutes ?? Number.POSITIVE_INFINITY) &&
      (values.keep || violations.length === 0),
    onViolation: ({ seed, rule, text }: Violation) => console.log(`seed ${seed} violates ${rule}: ${text}`),
  });
  const failed = new Set(found.violations.map(({ seed }) => seed)).size;
  const summary = `${found.seeds - failed} of ${found.seeds} seeds passed in ${seconds().toFixed(0)} s`;
  const verdict = judgeCounts(coverage, found);
  const [first] = found.violations;
  console.log(tableOfCounts(coverage, found));
  if (first !== undefined && !values.keep) console.log(await reportOf(first.seed, first.rule));
  console.log(`${summary}\n${verdict.text}`);
  return failed > 0 || verdict.fails ? 1 : 0;
}

const seed = numberOf('seed');
if (values.help) console.log(usage);
else process.exitCode = await (seed === undefined ? runMany() : runOne(seed));
