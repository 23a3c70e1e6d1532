import { addAbortListener, setMaxListeners } from 'node:events';
import { unmountBelow } from '../chaos/power/disk-image.ts';
import type { Layer } from '../sim/layer.ts';
import { copiesRoot } from '../storage/consistency/image.ts';
import { temporaryDirectory } from '../support/directory.ts';
import { readArguments } from './arguments.ts';
import { shrink } from './shrink.ts';
import type { Target } from './targets.ts';
import type { Failure, Turn } from './turn.ts';

const { chosen, layer, seed, seeds, minutes, jobs, firstSeed, options, isFixed, goesOn, shrinks } =
  await readArguments();
const waiting = [...chosen];
const endsAtMs = minutes * 60_000;
/** The seed whose failure has ended the search. */
let failedSeed: number | undefined;

const interruption = new AbortController();
const tables: string[] = [];
const summaries: string[] = [];
const failures: string[] = [];

const nextTarget = (): Target | undefined => (interruption.signal.aborted ? undefined : waiting.shift());

function onFailure({ text, command, seed: failed }: Failure): void {
  console.log(`FAILED ${text}\n  repeat: ${command}`);
  failures.push(`FAILED ${text.split('\n')[0]}\n  repeat: ${command}`);
  if (goesOn) return;
  failedSeed ??= failed;
  interruption.abort();
}

async function runTarget(target: Target, turn: Pick<Turn, 'jobs' | 'signal'>): Promise<void> {
  const startedAtMs = performance.now();
  console.log(`· ${target.name}${isFixed ? '' : `, from seed ${firstSeed}`}`);
  setMaxListeners(jobs + 1, turn.signal);
  const whole = { ...turn, firstSeed, options, onFailure };
  const { summary, tableOfCounts } = await ((isFixed && target.runFixed?.(whole)) ||
    target.run(whole, seeds ?? Number.POSITIVE_INFINITY));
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
    await runTarget(target, { jobs, signal: ending.signal });
  }
}

/** Each of several simulators has one process, because a second one would compile the same code again. */
async function runFixedSeeds(): Promise<void> {
  const work = async (): Promise<void> => {
    for (let target = nextTarget(); target !== undefined; target = nextTarget()) {
      await runTarget(target, { jobs: chosen.length === 1 ? jobs : 1, signal: interruption.signal });
    }
  };
  await Promise.all(Array.from({ length: jobs }, work));
}

async function run(): Promise<number> {
  // Workers are killed when their time ends, and so cannot remove their files or unmount their disks.
  using directory = temporaryDirectory({ parent: copiesRoot });
  using _disks = { [Symbol.dispose]: () => unmountBelow(directory.path) };
  process.env['TMPDIR'] = directory.path;
  const signals = ['SIGINT', 'SIGTERM', 'SIGHUP'];
  const interrupt = (): void => interruption.abort();
  for (const signal of signals) process.on(signal, interrupt);
  await (isFixed ? runFixedSeeds() : search());
  for (const signal of signals) process.off(signal, interrupt);
  console.log([...tables, '', ...summaries, ...failures].join('\n'));
  console.log(`${failures.length} failed in ${(performance.now() / 1_000).toFixed(0)} s, from seed ${firstSeed}`);
  if (layer !== undefined && failedSeed !== undefined) await runOne(layer, failedSeed);
  return failures.length > 0 ? 1 : interruption.signal.aborted ? 130 : 0;
}

/** Runs a seed in this process. Returns the exit code. */
async function runOne(of: Layer, only: number): Promise<number> {
  const { failure, steps, hash, virtualMs } = await of.run(only, options);
  console.log(
    failure?.report ??
      `seed ${only} passed: ${steps} events, ${(virtualMs / 1_000).toFixed(1)} virtual s, hash ${hash}`,
  );
  if (failure === undefined) return 0;
  if (!shrinks) {
    console.log('add --shrink for a shorter run');
    return 1;
  }
  const shorter = await of.run(only, await shrink(of, only, failure.rule, options));
  console.log(`\nA shorter run with the same failure:\n${shorter.failure?.report}`);
  return 1;
}

process.exitCode = await (layer !== undefined && seed !== undefined ? runOne(layer, seed) : run());
