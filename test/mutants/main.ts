import { appendFileSync, existsSync, readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';
import { catalogue } from './catalogue.ts';
import { changedFirst } from './changes.ts';
import { Copy } from './copy.ts';
import { Judge, type Verdict } from './judge.ts';
import { LastKillers } from './last-killers.ts';
import type { Mutant } from './mutant.ts';

const usage = `npm run mutants -- [OPTION...]

Plants the bugs of test/mutants one at a time in a copy of the repository, and shows which test notices each. Exits with 1
if one of them survives or cannot be judged.

  --only TEXT      only those whose id contains TEXT, or one of several comma-separated texts
  --since COMMIT   first those in code that has changed since that commit
  --minutes N      stops after N minutes, and lists those that did not run
  --record FILE    adds each verdict to this file, and skips the mutants that it lists as dead
  --jobs N         runs N at once (default 2)
  --seeds N        also runs N seeds of the node simulator for each mutant that does not specify its own number
  --check          runs none of them, and only finds those whose code uses unknown names`;

const { values } = parseArgs({
  options: {
    only: { type: 'string', default: '' },
    since: { type: 'string' },
    minutes: { type: 'string', default: 'Infinity' },
    record: { type: 'string' },
    jobs: { type: 'string', default: '2' },
    seeds: { type: 'string', default: '0' },
    check: { type: 'boolean', default: false },
    help: { type: 'boolean', default: false },
  },
});

/** From `.programs/test/mutants`. */
const root = fileURLToPath(new URL('../../..', import.meta.url));

function fail(message: string): never {
  console.error(message);
  process.exit(1);
}

function numberOf(option: 'minutes' | 'jobs' | 'seeds'): number {
  const number = Number(values[option]);
  return number >= 0 ? number : fail(`--${option} needs a number of at least 0, not "${values[option]}"`);
}

function selectedMutants(): readonly Mutant[] {
  const texts = values.only.split(',');
  const named = catalogue.filter(({ id }) => texts.some((text) => id.includes(text)));
  if (named.length === 0) fail(`no mutant has "${values.only}" in its id`);
  return values.since === undefined ? named : changedFirst(root, values.since, named);
}

/** The ids of the mutants that earlier batches have killed. */
function recordedDead(): ReadonlySet<string | undefined> {
  const record = values.record !== undefined && existsSync(values.record) ? readFileSync(values.record, 'utf8') : '';
  return new Set([...record.matchAll(/^dead +(\S+)/gm)].map(([, id]) => id));
}

function report({ id }: Mutant, { isDead, details }: Verdict, tookMs: number): void {
  const seconds = (tookMs / 1_000).toFixed(1).padStart(5);
  const line = `${isDead ? 'dead ' : 'LIVES'} ${id.padEnd(30)} ${seconds} s  ${details.join(' · ')}`;
  console.log(line);
  if (values.record !== undefined) appendFileSync(values.record, `${line}\n`);
}

const notJudged = (error: unknown): Verdict => ({
  isDead: false,
  details: [`not judged: ${error instanceof Error ? error.message : String(error)}`],
});

/** Has no verdict for the mutants that the time did not suffice for. */
async function judgeAll(mutants: readonly Mutant[]): Promise<ReadonlyMap<Mutant, Verdict>> {
  const endsAtMs = numberOf('minutes') * 60_000;
  const seeds = numberOf('seeds');
  const lastKillers = new LastKillers(root);
  const waiting = [...mutants];
  const verdicts = new Map<Mutant, Verdict>();
  const work = async (): Promise<void> => {
    await using copy = await Copy.of(root, endsAtMs);
    const judge = new Judge(copy, lastKillers);
    for (let mutant = waiting.shift(); mutant !== undefined; mutant = waiting.shift()) {
      const startedAtMs = performance.now();
      const verdict = await judge.verdictOn(mutant, seeds).catch(notJudged);
      if (performance.now() >= endsAtMs) return;
      verdicts.set(mutant, verdict);
      report(mutant, verdict, performance.now() - startedAtMs);
    }
  };
  await Promise.all(Array.from({ length: Math.max(1, numberOf('jobs')) }, work));
  return verdicts;
}

async function checkNames(mutants: readonly Mutant[]): Promise<void> {
  const { unknownNames } = await import('./unknown-names.ts');
  const unknown = unknownNames(root, mutants);
  if (unknown.length > 0) fail(`these cannot run:\n${unknown.join('\n')}`);
}

const idsOf = (mutants: readonly Mutant[]): string => mutants.map(({ id }) => id).join(',');

async function run(): Promise<number> {
  const selected = selectedMutants();
  const dead = recordedDead();
  const mutants = selected.filter(({ id }) => !dead.has(id));
  await checkNames(mutants);
  if (values.check) return 0;
  const verdicts = await judgeAll(mutants);
  const left = mutants.filter((mutant) => !verdicts.has(mutant));
  const survivors = mutants.filter((mutant) => verdicts.get(mutant)?.isDead === false);
  if (left.length > 0) console.log(`${left.length} did not run: ${idsOf(left)}`);
  if (survivors.length > 0) console.log(`To repeat those that live: npm run mutants -- --only ${idsOf(survivors)}`);
  console.log(`${selected.length - left.length - survivors.length} of ${selected.length} mutants are dead`);
  return survivors.length > 0 ? 1 : 0;
}

if (values.help) console.log(usage);
else process.exitCode = await run();
