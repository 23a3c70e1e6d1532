import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { catalogue } from './catalogue.ts';
import { Copy } from './copy.ts';
import type { Mutant } from './mutant.ts';
import { unknownNames } from './unknown-names.ts';
import { runTests } from './vitest-run.ts';

const usage = `npm run mutants -- [--only TEXT] [--jobs N] [--seeds N] [--check]

Plants the bugs of test/mutants one at a time in a copy of the repository, and shows which test notices each. Exits with 1
if one of them survives. --only selects those whose id contains TEXT, or one of several comma-separated texts; --jobs runs
N at once (default 2). --check runs none of them: it only finds those whose code uses unknown names.
--seeds also runs N seeds of the node simulator for each mutant that does not specify its own number.`;

interface MutantResult {
  readonly mutant: Mutant;
  /** The test that failed; undefined if the mutant survived. */
  readonly killedBy: string | undefined;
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

/** Whether a test starts processes, which run the built package or its modules. */
const runsBuiltFiles = (path: string): boolean =>
  path.startsWith('test/e2e/') ||
  (path.endsWith('.ts') && readFileSync(join(root, path), 'utf8').includes('dist/unbundled'));

async function runMutant(mutant: Mutant, copy: Copy): Promise<MutantResult> {
  const startedAt = performance.now();
  const startsProcesses = mutant.killer.tests.some(runsBuiltFiles);
  const result = await copy.with(mutant, async () => {
    if (startsProcesses) await copy.build();
    const killedBy = await firstFailingTest(mutant, copy);
    const seed = await firstFailingSeed(mutant, copy);
    const isKilled = killedBy !== undefined && (mutant.killer.seeds === undefined || seed.startsWith('seed'));
    return { mutant, killedBy, seed, isKilled, seconds: (performance.now() - startedAt) / 1_000 };
  });
  if (startsProcesses) await copy.build();
  return result;
}

/** Vitest's JSON report gives `STACK_TRACE_ERROR` as the message of a test that ran out of time. */
const isTimeout = (message: string): boolean => /timed out|STACK_TRACE_ERROR/.test(message);

/** The first test that fails, if any does. */
async function firstFailingTest({ id, killer }: Mutant, copy: Copy): Promise<string | undefined> {
  const env = { HOLDFAST_TEST_RUNS: '3' };
  const quick = await runTests(copy.path, killer.tests, { bail: true, env });
  // Vitest sometimes ends after a failure without having reported any test. And a timeout can be due to a busy machine.
  const isUnclear = quick.failed.length + quick.passed === 0 || quick.failed.some(({ message }) => isTimeout(message));
  const { failed, broken, passed, isTimedOut } = isUnclear ? await runTests(copy.path, killer.tests, { env }) : quick;
  const [first] = failed;
  if (isTimedOut) throw new Error(`mutant ${id}: ${first?.name}; that proves nothing`);
  if (first !== undefined) return first.name;
  if (broken.length > 0 || passed === 0) throw new Error(`mutant ${id}: no test ran (${broken.join(', ')})`);
  return undefined;
}

/** The first seed of the node simulator that violates a rule, if the mutant, or the command line, asks for that. */
async function firstFailingSeed({ killer }: Pick<Mutant, 'killer'>, copy: Copy, limitMs = 900_000): Promise<string> {
  const seeds = killer.seeds ?? Number(values.seeds);
  if (seeds === 0) return '';
  const env = { HOLDFAST_SWARM_SEEDS: `${seeds}` };
  const selection = { only: 'in seeds', bail: true, env, limitMs };
  const { failed } = await runTests(copy.path, ['test/sim/nodes/swarm.test.ts'], selection);
  const [first] = failed;
  if (first === undefined) return `not in ${seeds} seeds`;
  // Only a seed that violates a rule counts; whatever else went wrong has to be looked at.
  return /seed (\d+): (\w+)/.exec(first.message)?.[0] ?? `no seed, but: ${first.name} ${first.message}`;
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
  const details = [seed, killedBy ?? mutant.guard].filter((word) => word !== '').join(' · ');
  console.log(`${verdict} ${mutant.id.padEnd(30)} ${seconds.toFixed(1).padStart(5)} s  ${details}`);
}

/** All tests and seeds must pass without a mutant, because a test that always fails would kill every mutant. */
async function checkBaseline(mutants: readonly Mutant[]): Promise<void> {
  await using copy = await Copy.of(root);
  const paths = new Set(mutants.flatMap(({ killer }) => killer.tests));
  const { failed: suspects } = await runTests(copy.path, [...paths], { limitMs: 1_800_000 });
  // With everything at once, some take too long on a busy machine.
  const again = [...new Set(suspects.map(({ path }) => path))];
  const { failed } = again.length === 0 ? { failed: [] } : await runTests(copy.path, again, { limitMs: 1_800_000 });
  const names = failed.map(({ name }) => name);
  if (names.length > 0) throw new Error(`without any mutant, these fail: ${names.join('; ')}`);
  const seeds = Math.max(Number(values.seeds), ...mutants.map(({ killer }) => killer.seeds ?? 0));
  const found = seeds === 0 ? '' : await firstFailingSeed({ killer: { tests: [], seeds } }, copy, 1_800_000);
  if (seeds > 0 && found !== `not in ${seeds} seeds`) throw new Error(`without any mutant: ${found}`);
}

async function run(): Promise<number> {
  const wanted = values.only.split(',');
  const mutants = catalogue.filter(({ id }) => wanted.some((text) => id.includes(text)));
  const unknown = unknownNames(root, mutants);
  if (unknown.length > 0) throw new Error(`these cannot run: ${unknown.join(' ')}`);
  if (values.check) return 0;
  const waiting = [...mutants];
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
  await checkBaseline(mutants);
  await Promise.all(Array.from({ length: Math.max(1, Number(values.jobs)) }, work));
  const survivors = results.filter(({ isKilled }) => !isKilled);
  console.log(`${results.length - survivors.length} of ${mutants.length} mutants are dead`);
  return survivors.length > 0 || results.length === 0 ? 1 : 0;
}

if (values.help) console.log(usage);
else process.exitCode = await run();
