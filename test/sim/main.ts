import { availableParallelism } from 'node:os';
import { parseArgs } from 'node:util';
import { type CoverageVerdict, judgeCounts, tableOfCounts } from './coverage.ts';
import type { SeedResult } from './layer.ts';
import { isLayer, type LayerName, layers, type SeedOptions } from './layers.ts';
import { plantedBugs } from './mutants.ts';
import { type SearchSummary, searchSeeds } from './seed-search.ts';
import { sickRoles } from './sick/sick-conditions.ts';
import { sicknessKinds } from './sickness.ts';
import { simulateCores } from './simulate.ts';

const usage = `npm run sim -- [--layer nodes|core|fleet|sick|losses|limits|overload] [--seed N | --from N] [--seeds N] [--minutes M]
               [--keep] [--jobs N] [--without FAULTS] [--safety-ms MS] [--clients N] [--mutant TEXT]
               [--sickness KIND] [--role ROLE] [--ttl MS] [--logs]

Simulates clusters under random faults, and checks the rules of test/sim/README.md. Runs 1,000 seeds on all CPU cores until
one fails, and then prints the failure and a command for a shorter run with the same failure. At the end it prints how often
each event occurred, and fails if an expected one was missing or too rare. The counts are judged only after enough seeds:
${layers.nodes.coverage.seedsMin} for nodes, ${layers.core.coverage.seedsMin} for core, ${layers.fleet.coverage.seedsMin} for fleet, and ${layers.sick.coverage.seedsMin} for sick.

--layer      nodes: whole nodes and clients (default); core: only the Raft cores; fleet: processes that join by themselves;
             sick: whole nodes with default settings and a lasting sickness; losses: a holder must name the cause of its loss;
             limits: time limits must end in time under recurring faults; overload: calls at a fixed rate must succeed again after a fault
--seed       runs only this seed
--from       first seed (default 1)
--seeds      number of seeds (default 1,000)
--minutes    runs as many seeds as possible in this time
--keep       continues after a failure
--jobs       number of seeds that run at the same time (default: one for each CPU core)
--safety-ms  ends the faults after this virtual time
--clients    number of remote clients (nodes and sick)
--sickness   ${sicknessKinds.join(' ')} (sick only)
--role       who gets sick: ${sickRoles.join(' ')} (sick only)
--ttl        the TTL of all sessions, with which no lock may be lost (sick only)
--logs       prints the logs of all nodes and clients (sick, limits and overload)
--mutant     plants the bug whose name contains TEXT, which must be found (core only)
--without    switches these faults off, separated by commas:
  nodes: ${layers.nodes.faults.join(' ')}
  core:  ${layers.core.faults.join(' ')}
  fleet: ${layers.fleet.faults.join(' ')}
  sick:  ${layers.sick.faults.join(' ')}
  losses: ${layers.losses.faults.join(' ')}
  limits: ${layers.limits.faults.join(' ')}
  overload: ${layers.overload.faults.join(' ')}`;

const seedsDefault = 1_000;

const { values } = parseArgs({
  options: {
    layer: { type: 'string', default: 'nodes' },
    seed: { type: 'string' },
    from: { type: 'string', default: '1' },
    seeds: { type: 'string' },
    minutes: { type: 'string' },
    jobs: { type: 'string' },
    without: { type: 'string', default: '' },
    'safety-ms': { type: 'string' },
    clients: { type: 'string' },
    mutant: { type: 'string' },
    sickness: { type: 'string' },
    role: { type: 'string' },
    ttl: { type: 'string' },
    logs: { type: 'boolean', default: false },
    keep: { type: 'boolean', default: false },
    help: { type: 'boolean', default: false },
  },
});

function numberOf(name: string, text: string | undefined): number | undefined {
  if (text === undefined) return undefined;
  const number = Number(text);
  if (Number.isFinite(number) && number >= 0) return number;
  throw new RangeError(`--${name} takes a number, not ${text}`);
}

function choiceOf<T extends string>(name: string, text: string | undefined, choices: readonly T[]): T | undefined {
  const choice = choices.find((one) => one === text);
  if (choice === text) return choice;
  throw new RangeError(`--${name} takes one of ${choices.join(', ')}, not ${text}`);
}

function seedOptionsOf(layer: LayerName): SeedOptions {
  const without = values.without.split(',').filter((name) => name !== '');
  const unknown = without.find((name) => !layers[layer].faults.includes(name));
  if (unknown !== undefined) throw new RangeError(`layer ${layer} has no fault ${unknown}; see --help`);
  const [safetyMs, clients] = [numberOf('safety-ms', values['safety-ms']), numberOf('clients', values.clients)];
  return {
    without,
    sickness: choiceOf('sickness', values.sickness, sicknessKinds),
    role: choiceOf('role', values.role, sickRoles),
    ttlMs: numberOf('ttl', values.ttl),
    logs: values.logs,
    ...(safetyMs === undefined ? {} : { safetyMs }),
    ...(clients === undefined ? {} : { clients }),
  };
}

/** Runs one seed in this thread and prints its report. */
async function runOne(layer: LayerName, seed: number): Promise<number> {
  const { failure, steps, hash, virtualMs } = await layers[layer].run(seed, seedOptionsOf(layer));
  if (failure !== undefined) console.log(failure.report);
  else console.log(`seed ${seed} passed: ${steps} events, ${(virtualMs / 1_000).toFixed(1)} virtual s, hash ${hash}`);
  return failure === undefined ? 0 : 1;
}

function runMutant(text: string): number {
  const bug = plantedBugs.find((one) => one.mutant().name.includes(text));
  if (bug === undefined) throw new RangeError(`no planted bug has a name with ${text}`);
  const seeds = numberOf('seeds', values.seeds) ?? 1_000;
  for (let seed = numberOf('from', values.from) ?? 1; seed <= seeds; seed += 1) {
    const { failure } = simulateCores(seed, { mutant: bug.mutant() });
    if (failure === undefined) continue;
    console.log(`seed ${seed} finds "${bug.mutant().name}": ${failure.error.message}`);
    return 0;
  }
  console.log(`${seeds} seeds do not find "${bug.mutant().name}"`);
  return 1;
}

async function runMany(layer: LayerName): Promise<number> {
  const minutes = numberOf('minutes', values.minutes);
  const seeds = numberOf('seeds', values.seeds) ?? (minutes === undefined ? seedsDefault : undefined);
  const ms = minutes === undefined ? undefined : minutes * 60_000;
  const onResult = ({ seed, failure }: SeedResult): void => {
    if (failure !== undefined && values.keep) console.log(`seed ${seed} violates ${failure.rule}: ${failure.message}`);
  };
  const from = numberOf('from', values.from) ?? 1;
  const jobs = Math.max(1, Math.floor(numberOf('jobs', values.jobs) ?? availableParallelism()));
  const found = await searchSeeds(
    { layer, from, seeds, ms, jobs, seedOptions: seedOptionsOf(layer), continuesAfterFailure: values.keep },
    onResult,
  );
  const [first] = found.failures;
  if (first?.failure !== undefined && !values.keep) {
    console.log(first.failure.report);
    console.log(`shorter: ${await layers[layer].shrink(first.seed, first.failure.rule, seedOptionsOf(layer))}`);
  }
  for (const seed of found.unstable) console.log(`seed ${seed} is not deterministic: its second run had another hash`);
  const verdict = verdictOn(layer, found);
  console.log(tableOfCounts(layers[layer].coverage, found));
  console.log(summary(layer, found));
  console.log(verdict.text);
  return found.failures.length + found.unstable.length > 0 || verdict.fails ? 1 : 0;
}

function verdictOn(layer: LayerName, found: SearchSummary): CoverageVerdict {
  const narrowing = [values['safety-ms'], values.clients, values.sickness, values.role, values.ttl];
  const isNarrowed = values.without !== '' || narrowing.some((value) => value !== undefined);
  if (isNarrowed) return { fails: false, text: 'the counts are not judged: options have narrowed the runs' };
  return judgeCounts(layers[layer].coverage, found);
}

function summary(layer: LayerName, { seeds, seconds, virtualHours, steps, failures }: SearchSummary): string {
  return [
    `${seeds - failures.length} of ${seeds} seeds passed (${layer}) in ${seconds.toFixed(0)} s`,
    `${virtualHours.toFixed(1)} virtual hours, ${(seeds / seconds).toFixed(1)} seeds/s, ${steps} events`,
  ].join('\n');
}

async function run(): Promise<number> {
  const { layer } = values;
  if (!isLayer(layer)) throw new RangeError(`--layer takes one of ${Object.keys(layers).join(', ')}, not ${layer}`);
  const seed = numberOf('seed', values.seed);
  if (values.mutant !== undefined) return runMutant(values.mutant);
  return seed === undefined ? await runMany(layer) : await runOne(layer, seed);
}

if (values.help) console.log(usage);
else process.exitCode = await run();
