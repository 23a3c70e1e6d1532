import { randomInt } from 'node:crypto';
import { availableParallelism } from 'node:os';
import { parseArgs } from 'node:util';
import type { Layer, SeedOptions } from '../sim/layer.ts';
import { sickRoles } from '../sim/sick/sick-conditions.ts';
import { sicknessKinds } from '../sim/sickness.ts';
import { layers } from './layers.ts';
import { type Target, targets } from './targets.ts';

export interface Arguments {
  readonly chosen: readonly Target[];
  readonly layer: Layer | undefined;
  readonly seed: number | undefined;
  /** Undefined: as many as `minutes` allow. */
  readonly seeds: number | undefined;
  readonly minutes: number;
  readonly jobs: number;
  readonly firstSeed: number;
  readonly options: SeedOptions;
  readonly isFixed: boolean;
  readonly goesOn: boolean;
  readonly shrinks: boolean;
}

const names = targets.map(({ name }) => name);

const usage = `npm run search -- [--minutes M | --seeds N | --fixed] [--jobs N] [--only NAMES] [--from N]
npm run sim -- [--layer NAME] [--minutes M | --seeds N | --seed N] [--jobs N] [--from N] [OPTIONS]

"search" looks for new faults, with fresh seeds for all simulators and property tests. It prints each failure at once, with the
command that repeats it. "sim" runs seeds 1 to 1,000 of one layer until one fails, and shrinks that. Both print how often each
event occurred, judge those counts if enough seeds ran, and exit with 1 after any failure. See test/sim/README.md.

--minutes    the time for all targets together (search: 10)
--seeds      runs this many seeds of each target, however long that takes
--fixed      runs the simulators' fixed seeds, as .ci/run does; those of the sweep only if it is named
--jobs       number of processes at the same time (default: one for each CPU core)
--only       only these targets, separated by commas: ${names.join(' ')}
--from       first seed (search: a random one)

--layer      any of those targets but properties and repetitions (default nodes)
--keep       goes on after a failure
--seed       runs only this seed; --shrink shortens it if it fails, and --logs prints its whole journal
--ignore     does not report these rules, separated by commas
--safety-ms  ends the faults after this virtual time (core, nodes and fleet)
--clients    number of remote clients (nodes and sick)
--sickness   ${sicknessKinds.join(' ')} (sick)
--role       who gets sick: ${sickRoles.join(' ')} (sick)
--ttl        the TTL of all sessions, with which no lock may be lost (sick)
--moment     runs only this interruption of a seed, as in lost-answer:3, or none (sweep)
--mutant     plants the bug whose name contains this text, so that a seed must fail (core)
--without    switches these off, separated by commas:
${layers.flatMap(({ name, faults }) => (faults.length > 0 ? `  ${name}: ${faults.join(' ')}` : [])).join('\n')}
  combinations, with --seed: steps by their number, and their options, as in 3,7.owner`;

const [text, flag] = [{ type: 'string' }, { type: 'boolean' }] as const;
const { values } = parseArgs({
  options: {
    minutes: text,
    seeds: text,
    fixed: flag,
    jobs: text,
    only: text,
    from: text,
    help: flag,
    layer: text,
    keep: flag,
    seed: text,
    shrink: flag,
    logs: flag,
    ignore: text,
    without: text,
    'safety-ms': text,
    clients: text,
    sickness: text,
    role: text,
    ttl: text,
    mutant: text,
    moment: text,
  },
});

/** Ends the process after `--help` or a wrong argument. */
export async function readArguments(): Promise<Arguments> {
  if (values.help) {
    console.log(usage);
    process.exit(0);
  }
  const { fixed: isFixed = false } = values;
  if ([values.minutes, values.seeds, values.seed, values.fixed].filter((value) => value !== undefined).length > 1)
    refuse('give only one of --minutes, --seeds, --seed and --fixed');
  const layerName = choiceOf(
    'layer',
    values.layer,
    layers.map(({ name }) => name),
  );
  if (layerName !== undefined && values.only !== undefined) refuse('choose the layer with --layer, not with --only');
  if (layerName !== 'core' && values.mutant !== undefined) refuse('--mutant needs --layer core');
  if (layerName !== 'sweep' && values.moment !== undefined) refuse('--moment needs --layer sweep');
  const layer = layers.find(({ name }) => name === layerName);
  const usual = isFixed ? names.filter((name) => name !== 'sweep') : names;
  const wanted = (layerName ?? values.only)?.split(',').map((name) => choiceOf('only', name, names)) ?? usual;
  const chosen = targets.filter(({ name, runFixed }) => wanted.includes(name) && (!isFixed || runFixed !== undefined));
  if (chosen.length === 0) refuse(`Vitest runs the fixed seeds of ${wanted.join(', ')}`);
  const [seed, minutes] = [numberOf('seed', 0), numberOf('minutes', 0.001, 10_000)];
  if (layer === undefined && (seed ?? values.without) !== undefined) refuse('--seed and --without need --layer');
  const parts = [...(layer?.faults ?? []), ...(seed === undefined ? [] : ((await layer?.partsOf?.(seed)) ?? []))];
  return {
    chosen,
    layer,
    seed,
    isFixed,
    seeds: numberOf('seeds', 1) ?? (layer !== undefined && minutes === undefined ? 1_000 : undefined),
    minutes: minutes ?? 10,
    jobs: numberOf('jobs', 1, 1_000) ?? availableParallelism(),
    firstSeed: numberOf('from', 0) ?? (isFixed || layer !== undefined ? 1 : randomInt(1e6, 1e9)),
    goesOn: layer === undefined || values.keep === true,
    shrinks: seed === undefined || values.shrink === true,
    options: {
      without: values.without?.split(',').flatMap((part) => choiceOf('without', part, parts) ?? []),
      ignore: values.ignore?.split(','),
      safetyMs: numberOf('safety-ms', 0),
      clients: numberOf('clients', 0),
      sickness: choiceOf('sickness', values.sickness, sicknessKinds),
      role: choiceOf('role', values.role, sickRoles),
      ttlMs: numberOf('ttl', 1),
      mutant: values.mutant,
      moment: values.moment,
      logs: values.logs,
    },
  };
}

function refuse(message: string): never {
  console.error(message);
  process.exit(2);
}

function numberOf(option: keyof typeof values, min: number, max = 2e9): number | undefined {
  if (values[option] === undefined) return undefined;
  const [number, isWhole] = [Number(values[option]), option !== 'minutes'];
  if (number >= min && number <= max && (!isWhole || Number.isInteger(number))) return number;
  refuse(`--${option} takes a ${isWhole ? 'whole ' : ''}number from ${min} to ${max}, not ${values[option]}`);
}

function choiceOf<T extends string>(option: string, given: string | undefined, choices: readonly T[]): T | undefined {
  const choice = choices.find((one) => one === given);
  return choice === given ? choice : refuse(`--${option} takes ${choices.join(', ')}, not ${given}`);
}
