import { createHash } from 'node:crypto';
import { RandomStream } from '../../src/testing/index.ts';
import { watchProcess } from '../combinations/run.ts';
import { commandFor, type Layer, type SeedOptions, type SeedResult } from '../sim/layer.ts';
import { runWorld } from '../sim/world/run-world.ts';
import { type Moment, Play } from './play.ts';
import type { Scenario } from './scenario.ts';
import { scenarios } from './scenarios/index.ts';
import type { Interruption } from './script.ts';
import { type Conditions, SweepWorld } from './sweep-world.ts';

const ofEveryCall: readonly Interruption[] = ['lost answer', 'late request', 'outage', 'grace period'];
const ofReads: readonly Interruption[] = ['return', 'restore'];

/** Each of these seeds is one row of the table, with a client as the caller and a delay of 1 ms. */
export const tableSeeds: readonly number[] = scenarios.map((_, at) => at + 1);

const tableConditions: Omit<Conditions, 'seed'> = {
  place: 'client',
  hasThreads: false,
  delayMs: [1, 1],
  writeMs: 0,
  sessionTtl: 1_000,
  outageMs: 1_050,
};

export const sweepLayer: Layer = {
  name: 'sweep',
  faults: [],
  coverage: { seedsMin: 40, frequent: ofEveryCall, rare: [...ofReads, 'backup of several pages through a client'] },
  run: sweep,
};

/** Runs the scenario of a seed without an interruption, and then with each one at each moment. */
async function sweep(seed: number, options: SeedOptions): Promise<SeedResult> {
  const [scenario, conditions] = drawn(seed);
  if (options.moment !== undefined) return await runOnce(scenario, conditions, options);
  const whole = await runOnce(scenario, conditions, { ...options, moment: 'none' });
  const results = [whole];
  for (const moment of momentsOf(scenario, conditions, whole.moments))
    results.push(await runOnce(scenario, conditions, { ...options, moment: textOf(moment) }));
  return sumOf(results);
}

/** Seeds beyond the table draw a row, a place for the caller, and delays. */
function drawn(seed: number): readonly [Scenario, Conditions] {
  const row = scenarios[seed - 1];
  if (row !== undefined) return [row, { seed, ...tableConditions }];
  const stream = new RandomStream(seed, 'sweep');
  // Pairs are most of the rows, and reads that continue are few.
  const isInGroup = stream.pick<(each: Scenario) => boolean>([
    ({ isPair }) => isPair === true,
    ({ isPair }) => isPair !== true,
    ({ isAdministrative, continues }) => isAdministrative === true || continues === true,
  ]);
  // Even a short search reads backups through a client.
  const isBackup = seed % 20 === 0;
  const scenario = stream.pick(scenarios.filter(isBackup ? ({ name }) => name === 'provider.backup' : isInGroup));
  const places = ['client', 'client', 'follower', 'leader'] as const;
  const place = isBackup || scenario.isLimited === true ? 'client' : stream.pick(places);
  const conditions: Conditions = {
    seed,
    place,
    hasThreads: stream.chance(0.4),
    delayMs: stream.pick<Conditions['delayMs']>([
      [1, 1],
      [3, 3],
      [0.1, 1],
      [1, 4],
    ]),
    writeMs: stream.pick([0, 0, 2]),
    // An outage of the leader's process causes an election, which the rival's session must outlast.
    sessionTtl: place === 'leader' ? 5_000 : 2_000,
    outageMs: stream.pick([2_100, 2_100, 12_000]),
  };
  return [scenario, conditions];
}

function momentsOf(
  { continues, isPair, isLimited }: Scenario,
  { seed, place }: Conditions,
  count: number,
): readonly Moment[] {
  // An embedded node ends with its cluster.
  const kinds = continues === true && place === 'client' ? [...ofEveryCall, ...ofReads] : ofEveryCall;
  const all = kinds.flatMap((interruption) => Array.from({ length: count }, (_, at) => ({ interruption, at })));
  if ((isPair !== true && isLimited !== true) || seed > scenarios.length) return all;
  // CI has no time for all of them here. So the interruptions take turns, and a grace period precedes the inner call of a pair.
  return all.filter(
    ({ interruption, at }) => interruption === (at === 0 ? 'grace period' : kinds[(seed + at) % kinds.length]),
  );
}

const textOf = ({ interruption, at }: Moment): string => `${interruption.replace(' ', '-')}:${at}`;

function momentIn(text: string | undefined): Moment | undefined {
  if (text === 'none') return undefined;
  const at = Number(text?.split(':')[1]);
  const moment = [...ofEveryCall, ...ofReads]
    .map((interruption) => ({ interruption, at }))
    .find((each) => textOf(each) === text);
  if (moment === undefined || !(at >= 0))
    throw new RangeError(`--moment takes "none" or a text like "lost-answer:3", not ${text}`);
  return moment;
}

async function runOnce(
  scenario: Scenario,
  conditions: Conditions,
  options: SeedOptions,
): Promise<SeedResult & { readonly moments: number }> {
  const moment = momentIn(options.moment);
  const world = new SweepWorld(conditions, scenario);
  const { journal } = world;
  const play = new Play(world, scenario, moment);
  const forget = watchProcess(journal, (error) => {
    if (Object(error).name === 'HoldfastWarning') journal.logged('warning', Object(error).message);
    else journal.violate('exception', String(Object(error).stack));
  });
  journal.count('runs');
  try {
    const run = { layer: 'sweep', options, conditions: { scenario: scenario.name, ...conditions } };
    const { failure, ...result } = await runWorld(world, run, () => play.run());
    const where = `in "${scenario.name}" (${commandFor('sweep', conditions.seed, options)})`;
    return {
      ...result,
      moments: play.moments,
      failure: failure && { ...failure, message: `${failure.message}, ${where}` },
    };
  } finally {
    forget();
  }
}

/** The message names the first moment for each rule, and the report is that of the very first. */
function sumOf(results: readonly SeedResult[]): SeedResult {
  const counts = new Map<string, number>();
  for (const [event, times] of results.flatMap((result) => result.counts))
    counts.set(event, (counts.get(event) ?? 0) + times);
  const failures = results.flatMap(({ failure }) => failure ?? []);
  const firsts = failures.filter(({ rule }, at) => failures.findIndex((each) => each.rule === rule) === at);
  const message = [...firsts.map((each) => each.message), `${failures.length} of ${results.length} runs fail`].join(
    '\n  ',
  );
  const sum = (of: (result: SeedResult) => number): number => results.reduce((total, result) => total + of(result), 0);
  return {
    steps: sum(({ steps }) => steps),
    virtualMs: sum(({ virtualMs }) => virtualMs),
    counts: [...counts],
    hash: createHash('sha256')
      .update(results.map(({ hash }) => hash).join())
      .digest('hex')
      .slice(0, 16),
    failure: failures[0] && { ...failures[0], message },
  };
}
