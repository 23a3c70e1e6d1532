// Gives this build and a release the same callers and faults in virtual time, and lists where this build serves them worse.
import { randomInt } from 'node:crypto';
import { parseArgs } from 'node:util';
import { builtRelease, commitOf } from '../e2e/released-build.ts';
import { releases } from '../formats/golden.ts';
import { type Build, buildIn, run } from './run.ts';
import { situationOf } from './situation.ts';
import { countErrors, type RunResult, regressions } from './verdict.ts';

/** Elections and disks are random, so a difference counts only if it shows in this many runs of a situation. */
const repetitions = 3;

/** Earlier ones have no leases. */
const comparable = releases.slice(releases.indexOf('0.5.0'));

const { values } = parseArgs({
  options: {
    release: { type: 'string', multiple: true, default: comparable.slice(-1) },
    seed: { type: 'string', default: String(randomInt(1e9)) },
    seeds: { type: 'string', default: '300' },
  },
});
for (const flag of ['seed', 'seeds'] as const) {
  if (!/^\d{1,9}$/.test(values[flag]))
    refuse(`--${flag} must be a whole number of up to 9 digits, got ${values[flag]}`);
}
const [first, count] = [Number(values.seed), Number(values.seeds)];
const own = { name: 'this build', build: await buildIn('.'), errors: new Map<string, number>() };
const others = [];
for (const name of values.release) {
  others.push({ name, build: await buildOf(name), errors: new Map<string, number>(), worse: 0, better: 0 });
}

console.log(`${count} situations from seed ${first}`);
for (let seed = first; seed < first + count; seed += 1) {
  const ours = runsOf(own.build, seed);
  countErrors(await ours(0), own.errors);
  for (const other of others) {
    const theirs = runsOf(other.build, seed);
    countErrors(await theirs(0), other.errors);
    const found = await repeatedRegressions(theirs, ours);
    if (found.length > 0) {
      other.worse += 1;
      console.log(
        [`seed ${seed} is worse than ${other.name}: ${JSON.stringify(situationOf(seed))}`, ...found].join('\n  '),
      );
    } else if ((await repeatedRegressions(ours, theirs)).length > 0) other.better += 1;
  }
}

const all = [own, ...others];
const rows = [...new Set(all.flatMap(({ errors }) => [...errors.keys()]))].sort();
const cellsOf = (row: string): object =>
  Object.fromEntries(all.map(({ name, errors }) => [name, errors.get(row) ?? 0]));
console.table(Object.fromEntries(rows.map((row) => [row, cellsOf(row)])));
for (const { name, worse, better } of others)
  console.log(`against ${name}: ${worse} of ${count} worse, ${better} better`);
process.exitCode = others.some(({ worse }) => worse > 0) ? 1 : 0;

type Runs = (repetition: number) => Promise<RunResult>;

/** Makes each run when it is first needed. */
function runsOf(build: Build, seed: number): Runs {
  const runs: Promise<RunResult>[] = [];
  return (repetition) => (runs[repetition] ??= run(build, situationOf(seed), seed * repetitions + repetition));
}

async function repeatedRegressions(before: Runs, after: Runs): Promise<readonly string[]> {
  let found = [...regressions(await before(0), await after(0))];
  for (let repetition = 1; repetition < repetitions && found.length > 0; repetition += 1) {
    const again = regressions(await before(repetition), await after(repetition));
    found = found.flatMap(([subject, text]) =>
      again.has(subject) ? [[subject, `${text}; ${again.get(subject)}`]] : [],
    );
  }
  return found.map(([subject, text]) => `${subject}: ${text}`);
}

async function buildOf(name: string): Promise<Build> {
  if (name === 'self') return buildIn('.');
  const release = comparable.find((each) => each === name);
  if (release === undefined) refuse(`--release must be one of ${comparable.join(', ')} or self, got ${name}`);
  const built = await builtRelease(commitOf[release]);
  return 'missing' in built ? refuse(built.missing) : buildIn(built.root);
}

function refuse(text: string): never {
  console.error(text);
  process.exit(2);
}
