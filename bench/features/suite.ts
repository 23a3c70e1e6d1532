import { count, toggle, UsageError, word } from '../options.ts';
import { chosenParts, type Part, type Run, type Suite } from '../suite.ts';
import { orderIn } from '../turns.ts';
import { type Caller, Cluster } from './cluster.ts';
import type { Way } from './messages.ts';

interface Settings {
  readonly rounds: number;
  readonly warmRounds: number;
  readonly repeats: number;
  readonly size: number;
  readonly processes: number;
  readonly locks: number;
  readonly rows: string;
  readonly quick: boolean;
}

interface Interface extends Part {
  readonly ways: readonly Way[];
}

const interfaces: readonly Interface[] = [
  { name: 'client', about: 'a client', ways: ['library'] },
  { name: 'node', about: 'an embedded follower without a thread', ways: ['library'] },
  { name: 'thread', about: 'an embedded follower with a thread', ways: ['library'] },
  {
    name: 'adapters',
    about: 'each adapter on a client, beside the same route with a bare use',
    ways: ['express', 'fastify', 'fetch', 'nestjs', 'cron'],
  },
  { name: 'sidecar', about: 'requests to the socket of a sidecar', ways: ['sidecar'] },
  { name: 'command', about: 'new processes of the command holdfast', ways: ['command'] },
];

/** The rows of one interface, which are compared with its plain pair. */
interface Table {
  readonly part: string;
  readonly subject: string;
  readonly caller: Caller;
  readonly way: Way;
  readonly pair: string;
  readonly rows: readonly string[];
}

/** The speed of the machine drifts, so the plain pair is timed anew before each group of this many rows. */
const groupSize = 4;

/** A new process gains nothing from a warm-up, and takes long. */
const commandRoundsMax = 3;

const quickSettings = { rounds: 1, warmRounds: 0, repeats: 1, size: 3, processes: 2, locks: 10 } as const;

export const featuresSuite: Suite<Settings> = {
  name: 'features',
  about: 'every feature through each interface, alone and many at once',
  parts: interfaces,
  takesCompare: false,
  needsLinux: true,
  options: {
    rounds: count(`samples of each figure; at most ${commandRoundsMax} of the command`),
    warmRounds: count('rounds at the start that do not count', 0),
    repeats: count('single calls in a sample'),
    size: count('calls at once, as the second size', 2),
    processes: count('commands at once, as their second size', 2),
    locks: count('other locks in the table'),
    rows: word('TEXT', 'only the rows whose name contains this'),
    quick: toggle('only shows that the rows work'),
  },
  defaults: { rounds: 5, warmRounds: 2, repeats: 9, size: 200, processes: 3, locks: 12_000, rows: '', quick: false },
  defaultsFor: ({ quick }) => (quick === true ? quickSettings : {}),
  measure: async (run, settings) => {
    const tables = await openTables(run, settings);
    if (tables.length === 0) throw new UsageError(`no row has "${settings.rows}" in its name`);
    for (let round = -settings.warmRounds; round < settings.rounds; round += 1) {
      run.say(round < 0 ? 'warming up' : `round ${round + 1} of ${settings.rounds}`);
      for (const table of orderIn(tables, round + settings.warmRounds)) await runRound(run, table, settings, round);
    }
  },
};

async function openTables(run: Run, settings: Settings): Promise<readonly Table[]> {
  const clusters = new Map<boolean, Cluster>();
  const tables: Table[] = [];
  for (const { name, ways } of chosenParts(run, interfaces)) {
    run.say(`starting ${name}`);
    const thread = name === 'thread';
    const cluster = clusters.get(thread) ?? (await Cluster.start(run, thread, settings.locks));
    clusters.set(thread, cluster);
    const caller = await (thread || name === 'node' ? cluster.follower() : cluster.client(name));
    for (const way of ways) {
      const [pair = '', ...others] = (await caller.ask('open', { way })).rows;
      const rows = others.filter((row) => row.includes(settings.rows));
      const place = way === 'library' ? { part: way, subject: name } : { part: name, subject: way };
      if (rows.length > 0) tables.push({ ...place, caller, way, pair, rows });
    }
  }
  return tables;
}

async function runRound({ figures }: Run, table: Table, settings: Settings, round: number): Promise<void> {
  const { subject, caller, way, pair, rows } = table;
  const isCommand = way === 'command';
  if (isCommand && (round < 0 || round >= commandRoundsMax)) return;
  for (const size of [1, isCommand ? settings.processes : settings.size]) {
    const part = `${table.part}, ${size === 1 ? 'one call' : `${size} at once`}`;
    const repeats = size === 1 && !isCommand ? settings.repeats : 1;
    const note = (point: string, figure: string, unit: string, value: number): void => {
      if (round >= 0) figures.add({ subject, part, point, figure, unit, round, value });
    };
    const time = async (row: string): Promise<number> => {
      const { medianMs } = await caller.ask('time', { way, row, size, repeats });
      note(row, 'time for each', 'us', (1_000 * medianMs) / size);
      return medianMs;
    };
    let pairMs = Number.NaN;
    for (const [at, row] of orderIn(rows, Math.abs(round)).entries()) {
      if (at % groupSize === 0) pairMs = await time(pair);
      note(row, 'plain pairs', '', (await time(row)) / pairMs);
    }
  }
}
