import { randomInt } from 'node:crypto';
import { addAbortListener, setMaxListeners } from 'node:events';
import { availableParallelism } from 'node:os';
import { parseArgs } from 'node:util';
import { copiesRoot } from '../storage/consistency/image.ts';
import { temporaryDirectory } from '../support/directory.ts';
import { type Target, targets } from './targets.ts';
import type { Failure, Turn } from './turn.ts';

const names = targets.map(({ name }) => name);

const usage = `npm run search -- [--minutes M | --seeds N | --fixed] [--jobs N] [--only NAMES] [--from N]

Searches for new faults, with fresh seeds for all simulators and property tests. Prints each failure at once, with the command
that repeats it. At the end it prints the counts of each simulator, and judges them if enough seeds ran. Exits with 1 after
any failure.

--minutes  the time for all targets together (default 10)
--seeds    runs this many seeds of each target, however long that takes
--fixed    runs the simulators' fixed seeds, as .ci/run does
--jobs     number of processes at the same time (default: one for each CPU core)
--only     only these targets, separated by commas: ${names.join(' ')}
--from     first seed (default: a random one, or 1 with --fixed)`;

const { values } = parseArgs({
  options: {
    minutes: { type: 'string' },
    seeds: { type: 'string' },
    fixed: { type: 'boolean' },
    jobs: { type: 'string' },
    only: { type: 'string' },
    from: { type: 'string' },
    help: { type: 'boolean' },
  },
});

function refuse(message: string): never {
  console.error(message);
  process.exit(2);
}

function numberOf(option: 'minutes' | 'seeds' | 'jobs' | 'from', max: number): number | undefined {
  if (values[option] === undefined) return undefined;
  const [number, isWhole] = [Number(values[option]), option !== 'minutes'];
  if (number > 0 && number <= max && (!isWhole || Number.isInteger(number))) return number;
  refuse(`--${option} takes a ${isWhole ? 'whole ' : ''}number above 0 and up to ${max}, not ${values[option]}`);
}

function chosenTargets(): readonly Target[] {
  const wanted = values.only?.split(',') ?? names;
  if (wanted.some((name) => !names.includes(name))) refuse(`--only takes ${names.join(', ')}, not ${values.only}`);
  const chosen = targets.filter(({ name, fixedSeeds }) => wanted.includes(name) && (!values.fixed || fixedSeeds > 0));
  return chosen.length > 0 ? chosen : refuse(`"npm run test:all" runs the fixed seeds of ${values.only}`);
}

if ([values.minutes, values.seeds, values.fixed].filter((value) => value !== undefined).length > 1) {
  refuse('give only one of --minutes, --seeds and --fixed');
}
const waiting = [...chosenTargets()];
const endsAtMs = (numberOf('minutes', 10_000) ?? 10) * 60_000;
const seeds = numberOf('seeds', 1e9);
const jobs = numberOf('jobs', 1_000) ?? availableParallelism();
const firstSeed = numberOf('from', 2e9) ?? (values.fixed ? 1 : randomInt(1e6, 1e9));

const interruption = new AbortController();
const tables: string[] = [];
const summaries: string[] = [];
const failures: string[] = [];

const nextTarget = (): Target | undefined => (interruption.signal.aborted ? undefined : waiting.shift());

function onFailure({ text, command }: Failure): void {
  console.log(`FAILED ${text}\n  repeat: ${command}`);
  failures.push(`FAILED ${text.split('\n')[0]}\n  repeat: ${command}`);
}

async function runTarget(target: Target, seedsMax: number, turn: Pick<Turn, 'jobs' | 'signal'>): Promise<void> {
  const startedAtMs = performance.now();
  console.log(`· ${target.name}, from seed ${firstSeed}`);
  setMaxListeners(jobs + 1, turn.signal);
  const { summary, tableOfCounts } = await target.run({ ...turn, firstSeed, onFailure }, seedsMax);
  if (tableOfCounts !== undefined) tables.push(`\nCounts of ${target.name}\n${tableOfCounts}`);
  const seconds = ((performance.now() - startedAtMs) / 1_000).toFixed(0);
  summaries.push(`${target.name.padEnd(12)} ${seconds.padStart(5)} s  ${summary}`);
}

/** One target at a time, because some property tests run in real time. */
async function search(): Promise<void> {
  for (let target = nextTarget(); target !== undefined; target = nextTarget()) {
    const shares = waiting.reduce((sum, { share }) => sum + share, target.share);
    const turnMs = Math.max(0, ((endsAtMs - performance.now()) * target.share) / shares);
    const ending = new AbortController();
    using _listener = addAbortListener(interruption.signal, () => ending.abort());
    if (seeds === undefined) setTimeout(() => ending.abort(), turnMs).unref();
    await runTarget(target, seeds ?? Number.POSITIVE_INFINITY, { jobs, signal: ending.signal });
  }
}

/** Each simulator has one process, because a second one would compile the same code again. */
async function runFixedSeeds(): Promise<void> {
  const work = async (): Promise<void> => {
    for (let target = nextTarget(); target !== undefined; target = nextTarget()) {
      await runTarget(target, target.fixedSeeds, { jobs: 1, signal: interruption.signal });
    }
  };
  await Promise.all(Array.from({ length: jobs }, work));
}

async function run(): Promise<number> {
  // Workers are killed when their time ends, and so cannot remove their files.
  using directory = temporaryDirectory({ parent: copiesRoot });
  process.env['TMPDIR'] = directory.path;
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.on(signal, () => interruption.abort());
  await (values.fixed ? runFixedSeeds() : search());
  console.log([...tables, '', ...summaries, ...failures].join('\n'));
  console.log(`${failures.length} failed in ${(performance.now() / 1_000).toFixed(0)} s, from seed ${firstSeed}`);
  if (interruption.signal.aborted) return 130;
  return failures.length === 0 ? 0 : 1;
}

if (values.help) console.log(usage);
else process.exitCode = await run();
