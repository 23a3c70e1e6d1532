import { resolve } from 'node:path';
import { parseArgs } from 'node:util';
import { type FaultKind, faultKinds } from './faults/fault.ts';
import { type NetworkKind, networkKinds } from './network.ts';
import { type ThreadMode, threadModes } from './threads.ts';

export const usage = `npm run chaos -- [--minutes M] [--count N] [--faults ${faultKinds.join(',')}]
                [--nodes 3|5] [--seed N] [--network ${networkKinds.join('|')}] [--history FILE] [--json] [--gates X]
                [--threads ${threadModes.join('|')}] [--keep] [--allow-missing]
npm run chaos -- --mutant ID[,ID] [--rounds N]
npm run chaos -- --mutants [--rounds N]

Runs a cluster of real processes with faults, records all operations of its clients, and checks the history. The exit code
is 0 only if the history is linearizable, there was no other problem, and the minimum counts were reached.

--minutes        duration of the faults (default 1; for a mutant 0.25)
--count          ends the faults when so many have had an effect, and fails if --minutes pass first (then by default
                 half a minute for each)
--faults         kinds of faults, separated by commas, or none (default: all, but power only where it is possible; it
                 needs root, loop devices and mkfs.ext4)
--nodes          number of nodes (default 3)
--network        proxy: a proxy between each two processes (default); namespaces: a network namespace for each process,
                 without delays; needs root, ip and nft
--threads        which processes use the option thread, and block their event loop at times (default: some)
--seed           selects the faults and operations, but not their timing (default: random)
--history        path of the history (default: in the folder of the run, which is removed if the run passes)
--json           prints the summary as JSON
--gates          factor for the minimum counts (default 1); use less on a slow or busy machine
--keep           keeps the folder of the run with data, logs and history
--allow-missing  leaves out faults that cannot be injected on this machine, instead of failing
--mutant         plants these bugs of test/chaos/mutants.ts in a copy of the repository, one at a time; each must be found
--mutants        plants all of them
--rounds         maximum number of runs for each mutant (default 20, which is also the limit)`;

/** The options of the command line. */
export interface ChaosOptions {
  readonly help: boolean;
  /** If undefined, the default depends on the command. */
  readonly minutes: number | undefined;
  readonly count: number | undefined;
  /** If undefined, the default depends on the machine. */
  readonly kinds: readonly FaultKind[] | undefined;
  readonly nodes: number;
  readonly network: NetworkKind;
  readonly threads: ThreadMode;
  readonly seed: number;
  readonly history: string | undefined;
  readonly gates: number;
  readonly json: boolean;
  readonly keep: boolean;
  readonly allowMissing: boolean;
  readonly mutant: string | undefined;
  readonly mutants: boolean;
  readonly rounds: number;
}

const roundsMax = 20;

const seedMax = 1_000_000;

/** Throws a TypeError or RangeError with a message for the user. */
export function parseOptions(args: readonly string[]): ChaosOptions {
  const { values } = parseArgs({
    args: [...args],
    options: {
      minutes: { type: 'string' },
      count: { type: 'string' },
      faults: { type: 'string' },
      nodes: { type: 'string', default: '3' },
      network: { type: 'string', default: 'proxy' },
      threads: { type: 'string', default: 'some' },
      seed: { type: 'string' },
      history: { type: 'string' },
      gates: { type: 'string', default: '1' },
      rounds: { type: 'string', default: String(roundsMax) },
      mutant: { type: 'string' },
      mutants: { type: 'boolean', default: false },
      json: { type: 'boolean', default: false },
      keep: { type: 'boolean', default: false },
      'allow-missing': { type: 'boolean', default: false },
      help: { type: 'boolean', default: false },
    },
  });
  const { help, json, keep, mutant, mutants } = values;
  return {
    help,
    json,
    keep,
    mutant,
    mutants,
    minutes: values.minutes === undefined ? undefined : bounded('--minutes', values.minutes, [0.05, 24 * 60]),
    count: values.count === undefined ? undefined : countOf(values.count, values.faults),
    kinds: values.faults === undefined ? undefined : kindsOf(values.faults),
    nodes: nodesOf(values.nodes),
    network: networkOf(values.network),
    threads: threadsOf(values.threads),
    seed:
      values.seed === undefined ? Math.floor(Math.random() * seedMax) : bounded('--seed', values.seed, [0, 2 ** 32]),
    history: values.history === undefined ? undefined : resolve(values.history),
    gates: bounded('--gates', values.gates, [0, 100]),
    allowMissing: values['allow-missing'],
    rounds: bounded('--rounds', values.rounds, [1, roundsMax]),
  };
}

function bounded(option: string, text: string, [least, most]: readonly [number, number]): number {
  const number = Number(text);
  if (text !== '' && number >= least && number <= most) return number;
  throw new RangeError(`${option} takes a number from ${least} to ${most}, not ${JSON.stringify(text)}`);
}

function countOf(text: string, faults: string | undefined): number {
  if (faults === 'none') throw new TypeError('--count needs faults: leave it out, or --faults none');
  const count = bounded('--count', text, [1, 2_000]);
  if (Number.isInteger(count)) return count;
  throw new RangeError(`--count takes a whole number, not ${JSON.stringify(text)}`);
}

function nodesOf(text: string): number {
  if (text === '3' || text === '5') return Number(text);
  throw new RangeError(`--nodes takes 3 or 5, not ${JSON.stringify(text)}`);
}

function networkOf(text: string): NetworkKind {
  const network = networkKinds.find((kind) => kind === text);
  if (network !== undefined) return network;
  throw new TypeError(`--network takes ${networkKinds.join(' or ')}, not ${JSON.stringify(text)}`);
}

function threadsOf(text: string): ThreadMode {
  const mode = threadModes.find((each) => each === text);
  if (mode !== undefined) return mode;
  throw new TypeError(`--threads takes ${threadModes.join(', ')}, not ${JSON.stringify(text)}`);
}

function kindsOf(text: string): readonly FaultKind[] {
  if (text === 'none') return [];
  const names = text.split(',');
  const unknown = names.find((name) => !faultKinds.some((kind) => kind === name));
  if (unknown !== undefined)
    throw new TypeError(`no fault ${JSON.stringify(unknown)}; there are ${faultKinds.join(', ')}`);
  return faultKinds.filter((kind) => names.includes(kind));
}
