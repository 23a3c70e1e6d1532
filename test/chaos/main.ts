import { killAllSubprocesses } from '../support/subprocess.ts';
import { type FaultKind, faultKinds } from './faults/fault.ts';
import { repository } from './hosts.ts';
import { type MutantResult, MutantTests, mutantLine } from './mutant-tests.ts';
import { type VisibleMutant, visibleMutants } from './mutants.ts';
import { missingForNamespaces } from './namespaces/missing.ts';
import { type ChaosOptions, parseOptions, usage } from './options.ts';
import { missingForPowerLoss } from './power/missing.ts';
import { run } from './run.ts';
import type { RunOptions } from './run-result.ts';
import { summaryOf, summaryText } from './summary.ts';

const exitCodes = { usage: 64, unavailable: 69, interrupted: 130 } as const;

/** The time after the faults. If a run takes longer, it is ended. */
const graceMs = 240_000;

/** The time to copy and build the repository for each mutant. */
const buildMs = 120_000;

const minutesDefault = { run: 1, mutant: 0.25, countedFault: 0.5 } as const;

/** The options, with the faults that are possible on this machine. */
type Plan = ChaosOptions & { readonly kinds: readonly FaultKind[] };

const say = (line: string): void => console.error(line);

async function chaos(options: Plan): Promise<number> {
  const { seed, kinds, nodes, network, json, count } = options;
  const minutes = options.minutes ?? (count === undefined ? minutesDefault.run : count * minutesDefault.countedFault);
  const length = count === undefined ? `${minutes} min` : `${count} faults in at most ${minutes} min`;
  say(`${nodes} nodes, ${length}, faults: ${kinds.join(', ') || 'none'}, network: ${network}, seed ${seed}`);
  if (network === 'namespaces') say('no delays, which only --network proxy supports');
  endAfter(minutes * 60_000 + graceMs);
  const keep = options.keep ? 'always' : 'on-failure';
  const result = await run({ ...options, minutes, keep, root: repository, endsEarly: false, say });
  const summary = summaryOf(result);
  if (result.report !== undefined) say(result.report);
  console.log(json ? JSON.stringify(summary, undefined, 2) : summaryText(summary));
  return summary.ok ? 0 : 1;
}

/** Returns exit code 0 only if each mutant was found. */
async function testMutants(mutants: readonly VisibleMutant[], options: Plan): Promise<number> {
  const { json, rounds, seed, minutes = minutesDefault.mutant } = options;
  const each = rounds * (minutes * 60_000 + graceMs) + buildMs;
  endAfter(each * (mutants.length + 1));
  const keep = options.keep ? 'always' : 'never';
  const runOptions: Omit<RunOptions, 'root'> = { ...options, minutes, keep, endsEarly: true, say: () => undefined };
  await using tests = await MutantTests.of(repository, runOptions, rounds);
  say(`${mutants.length} planted bugs, rounds of ${minutes} min, seed ${seed}; and first a run without a bug`);
  await tests.checkWithoutMutant();
  const results: MutantResult[] = [];
  for (const mutant of mutants) {
    const result = await tests.test(mutant);
    results.push(result);
    say(mutantLine(result));
  }
  if (json) console.log(JSON.stringify(results.map(plain), undefined, 2));
  const alive = results.filter(({ caughtBy }) => caughtBy === undefined);
  say(`${results.length - alive.length} of ${results.length} planted bugs were found`);
  return alive.length === 0 ? 0 : 1;
}

const plain = ({ mutant, ...result }: MutantResult): object => ({ id: mutant.id, guard: mutant.guard, ...result });

/** Ends the program after this time, even if it hangs. */
function endAfter(ms: number): void {
  const timer = setTimeout(() => {
    say(`stopped: no end after ${Math.round(ms / 1_000)} s`);
    process.exit(1);
  }, ms);
  timer.unref();
}

function chosen({ mutant, mutants }: ChaosOptions): readonly VisibleMutant[] {
  if (mutants) return visibleMutants;
  const ids = mutant?.split(',') ?? [];
  return visibleMutants.filter(({ id }) => ids.includes(id));
}

async function main(): Promise<number> {
  let options: ChaosOptions;
  try {
    options = parseOptions(process.argv.slice(2));
  } catch (error) {
    say(error instanceof Error ? error.message : String(error));
    say(usage);
    return exitCodes.usage;
  }
  if (options.help) {
    console.log(usage);
    return 0;
  }
  const missing = options.network === 'namespaces' ? await missingForNamespaces() : [];
  if (missing.length > 0) {
    say(`--network namespaces needs ${missing.join(' and ')}`);
    return exitCodes.unavailable;
  }
  const mutants = chosen(options);
  if (options.mutant !== undefined && mutants.length === 0) {
    say(`no mutant ${options.mutant}; there are ${visibleMutants.map(({ id }) => id).join(', ')}`);
    return exitCodes.usage;
  }
  return await runPossible(options, mutants);
}

/** Where power losses are not possible, they are left out, or refused if they were asked for by name. */
async function runPossible(options: ChaosOptions, mutants: readonly VisibleMutant[]): Promise<number> {
  const { kinds = faultKinds } = options;
  const missing = kinds.includes('power') ? await missingForPowerLoss() : undefined;
  if (missing === undefined) {
    return mutants.length === 0
      ? await chaos({ ...options, kinds })
      : await testMutants(mutants, { ...options, kinds });
  }
  const [blind, visible] = [mutants.filter(needsPower), mutants.filter((mutant) => !needsPower(mutant))];
  const isAskedFor = options.kinds !== undefined && !options.allowMissing;
  if (isAskedFor || (blind.length > 0 && !options.mutants)) {
    say(`power losses need ${missing}`);
    return exitCodes.unavailable;
  }
  say(`no power losses, which need ${missing}`);
  for (const { id } of blind) say(`left out: ${id}, which only a power loss shows`);
  return await runPossible({ ...options, kinds: kinds.filter((kind) => kind !== 'power') }, visible);
}

const needsPower = ({ needsPowerLoss }: VisibleMutant): boolean => needsPowerLoss === true;

for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const) {
  // Ctrl-C arrives twice, from the terminal and from npm. The second signal must not end the clean-up.
  process.on(signal, () => {
    killAllSubprocesses();
    process.exit(exitCodes.interrupted);
  });
}

// All processes have ended, so open handles do not matter.
process.exit(await main());
