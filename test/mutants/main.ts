import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { catalogue } from './catalogue.ts';
import { Copy } from './copy.ts';
import { LastKillers } from './last-killers.ts';
import type { Mutant } from './mutant.ts';
import type { FailedTest, TestName } from './runner/messages.ts';
import { unknownNames } from './unknown-names.ts';

const usage = `npm run mutants -- [--only TEXT] [--jobs N] [--seeds N] [--check]

Plants the bugs of test/mutants one at a time in a copy of the repository, and shows which test notices each. Exits with 1
if one of them survives. --only selects those whose id contains TEXT, or one of several comma-separated texts; --jobs runs
N at once (default 2). --check runs none of them: it only finds those whose code uses unknown names.
--seeds also runs N seeds of the node simulator for each mutant that does not specify its own number.`;

interface MutantResult {
  readonly mutant: Mutant;
  /** The test that failed; undefined if the mutant survived. */
  readonly killedBy: FailedTest | undefined;
  /** The first seed of the node simulator that finds it: a number, or why there is none. */
  readonly seed: string;
  readonly isKilled: boolean;
  readonly seconds: number;
}

const { values } = parseArgs({
  options: {
    only: { type: 'string', default: '' },
    jobs: { type: 'string', default: '2' },
    seeds: { type: 'string', default: '0' },
    check: { type: 'boolean', default: false },
    help: { type: 'boolean', default: false },
  },
});

/** From `.programs/test/mutants`. */
const root = new URL('../../..', import.meta.url).pathname;

const lastKillers = new LastKillers(root);

/** Whether a test starts processes or threads, which run the built package or its modules. */
const runsBuiltFiles = (path: string): boolean =>
  path.startsWith('test/e2e/') ||
  (path.endsWith('.ts') && /dist\/unbundled|\.\/threads\.ts/.test(readFileSync(join(root, path), 'utf8')));

const needsBuild = ({ killer }: Mutant): boolean => killer.tests.some(runsBuiltFiles);

function runMutant(mutant: Mutant, copy: Copy): Promise<MutantResult> {
  const startedAt = performance.now();
  return copy.with(mutant, async () => {
    if (needsBuild(mutant)) await copy.build();
    const killedBy = await firstFailingTest(mutant, copy);
    if (killedBy !== undefined) lastKillers.set(mutant.id, killedBy);
    const seed = await firstFailingSeed(mutant.killer.seeds ?? Number(values.seeds), copy);
    const isKilled = killedBy !== undefined && (mutant.killer.seeds === undefined || seed.startsWith('seed'));
    return { mutant, killedBy, seed, isKilled, seconds: (performance.now() - startedAt) / 1_000 };
  });
}

const env = { HOLDFAST_TEST_RUNS: '3' };

/** A pattern for exactly these tests. */
const patternOf = (tests: readonly TestName[]): string =>
  `^(${tests.map(({ name }) => name.replace(/[\\^$.*+?()[\]{}|]/g, '\\$&')).join('|')})$`;

/** The first test that fails, if any does. */
async function firstFailingTest({ id, killer }: Mutant, { tests }: Copy): Promise<FailedTest | undefined> {
  const last = lastKillers.get(id);
  const isListed = last !== undefined && killer.tests.some((path) => last.path.startsWith(path));
  const again = isListed ? await tests.run([last.path], { only: patternOf([last]), env }) : undefined;
  const { failed, broken, passed } = again?.failed === undefined ? await tests.run(killer.tests, { env }) : again;
  if (failed === undefined && (broken.length > 0 || passed === 0))
    throw new Error(`no test ran (${broken.join(', ')})`);
  if (failed === undefined || !failed.message.includes('timed out')) return failed;
  // A timeout can be due to a busy machine, so it counts only if it happens twice.
  return (await tests.run(killer.tests, { env })).failed;
}

/** The first of so many seeds of the node simulator that violates a rule, or why there is none. */
async function firstFailingSeed(seeds: number, { tests }: Copy): Promise<string> {
  if (seeds === 0) return '';
  // The numbers of seeds in the lists of mutants apply to runs without these faults.
  const env = {
    HOLDFAST_SWARM_SEEDS: `${seeds}`,
    HOLDFAST_SWARM_WITHOUT: 'threads,sicknesses,single-flight,small-bounds',
  };
  const selection = { only: 'in seeds', env, limitMs: 1_800_000 };
  const { failed } = await tests.run(['test/sim/nodes/swarm.test.ts'], selection);
  if (failed === undefined) return `not in ${seeds} seeds`;
  // Only a seed that violates a rule counts; whatever else went wrong has to be looked at.
  return /seed (\d+): (\w+)/.exec(failed.message)?.[0] ?? `no seed, but: ${failed.name} ${failed.message}`;
}

const inconclusive = (mutant: Mutant, error: unknown): MutantResult => ({
  mutant,
  killedBy: undefined,
  isKilled: false,
  seconds: 0,
  seed: `not judged: ${error instanceof Error ? error.message : String(error)}`,
});

function printResult({ mutant, killedBy, seed, isKilled, seconds }: MutantResult): void {
  const verdict = isKilled ? 'dead ' : 'LIVES';
  const details = [seed, killedBy?.name ?? mutant.guard].filter((word) => word !== '').join(' · ');
  console.log(`${verdict} ${mutant.id.padEnd(30)} ${seconds.toFixed(1).padStart(5)} s  ${details}`);
}

/** The tests and seeds that killed a mutant must pass without it, because one that always fails would kill them all. */
async function checkKillers(results: readonly MutantResult[]): Promise<void> {
  await using copy = await Copy.of(root);
  const killers = results.flatMap(({ killedBy }) => killedBy ?? []);
  if (killers.length === 0) return;
  const paths = [...new Set(killers.map(({ path }) => path))];
  const { failed, broken } = await copy.tests.run(paths, { only: patternOf(killers), env, limitMs: 1_800_000 });
  const fault = failed?.name ?? broken[0];
  if (fault !== undefined) throw new Error(`without any mutant, this fails: ${fault}`);
  const seeds = Math.max(...results.map(({ seed }) => Number(/^seed (\d+)/.exec(seed)?.[1] ?? 0)));
  const found = await firstFailingSeed(seeds, copy);
  if (seeds > 0 && found !== `not in ${seeds} seeds`) throw new Error(`without any mutant: ${found}`);
}

async function run(): Promise<number> {
  const wanted = values.only.split(',');
  const mutants = catalogue.filter(({ id }) => wanted.some((text) => id.includes(text)));
  const unknown = unknownNames(root, mutants);
  if (unknown.length > 0) throw new Error(`these cannot run: ${unknown.join(' ')}`);
  if (values.check) return 0;
  // A build leaves its mutant in `dist` until the next build, so the mutants that need none come first.
  const waiting = mutants.toSorted((a, b) => Number(needsBuild(a)) - Number(needsBuild(b)));
  const results: MutantResult[] = [];
  const work = async (): Promise<void> => {
    await using copy = await Copy.of(root);
    for (let mutant = waiting.shift(); mutant !== undefined; mutant = waiting.shift()) {
      // An inconclusive mutant must not keep the others from running.
      const result = await runMutant(mutant, copy).catch((error: unknown) => inconclusive(mutant, error));
      results.push(result);
      printResult(result);
    }
  };
  await Promise.all(Array.from({ length: Math.max(1, Number(values.jobs)) }, work));
  await checkKillers(results);
  const survivors = results.filter(({ isKilled }) => !isKilled);
  console.log(`${results.length - survivors.length} of ${mutants.length} mutants are dead`);
  return survivors.length > 0 || results.length === 0 ? 1 : 0;
}

if (values.help) console.log(usage);
else process.exitCode = await run();
