import { createHash } from 'node:crypto';
import type { Coverage } from '../coverage.ts';
import { tableOf } from '../nodes/node-table.ts';
import type { SeedResult } from '../seed-result.ts';
import { callerKinds } from './callers.ts';
import { drawOverloadConditions, overloadFaults, populations } from './conditions.ts';
import { faults } from './faults.ts';
import { type Calm, recoveryMs } from './oracle.ts';
import { retriesMax, Workload } from './workload.ts';
import { ttlMs, World } from './world.ts';

interface OverloadOptions {
  readonly without?: readonly string[];
  /** Prints the whole journal. */
  readonly logs?: boolean;
}

/** For how long the successes are judged, at the start and after each recovery. */
const calmMs = 2_000;

const runMsMax = 300_000;

export const overloadCoverage: Coverage = {
  seedsMin: 40,
  frequent: [
    ...Object.keys(callerKinds).map((kind) => `successes: ${kind}`),
    'calls that ended unsent',
    'grants that beat a withdrawal',
    'retries',
  ],
  rare: [
    ...overloadFaults,
    ...populations,
    ...['nodes', 'clients'].flatMap((hosts) => [`${hosts} with a thread`, `${hosts} without a thread`]),
    'locks lost in a long outage',
  ],
};

export const replayOverload = (seed: number, { without = [] }: OverloadOptions): string =>
  `npm run sim -- --layer overload --seed ${seed}${without.length > 0 ? ` --without ${without.join()}` : ''}`;

/** Callers arrive at a fixed rate at a cluster of limited capacity. After each fault, they must soon succeed again. */
export async function simulateOverload(seed: number, options: OverloadOptions = {}): Promise<SeedResult> {
  const world = new World(drawOverloadConditions(seed, options.without ?? []));
  const { journal, control } = world;
  let isOver = false;
  world.spawn(async () => {
    await run(world);
    isOver = true;
  });
  const hasEnded = await control.until(() => isOver || journal.violations.size > 0, runMsMax);
  if (!hasEnded) journal.violate('R8', 'a node has not started, or a process has not got its first lock');
  const result = resultOf(world, options);
  await world.close();
  return result;
}

async function run(world: World): Promise<void> {
  const { conditions, oracle, journal, time } = world;
  const workload = new Workload(world);
  world.count(conditions.population);
  await Promise.all(world.nodeIds.map((nodeId) => world.startNode(nodeId)));
  await world.hosts.node('a').raiseLevel();
  world.startClients();
  await workload.keepLocks();
  workload.start();
  await awaitCalm(world, 'the start', 0);
  for (const [round, fault] of conditions.faults.entries()) {
    world.count(fault);
    journal.note('all', `FAULT BEGINS: ${fault}`);
    await faults[fault](world, world.stream(`fault ${round}`), workload);
    journal.note('all', `FAULT ENDS: ${fault}`);
    world.spawn(() => workload.keepLocks());
    await awaitCalm(world, fault, recoveryMs);
  }
  workload.stop();
  const left = (): readonly string[] => [...oracle.openCalls.slice(0, 10), ...world.watch.locksInUse];
  const end = time.now + 2 * ttlMs;
  while (time.now < end && left().length > 0) await world.sleep(100);
  if (left().length > 0) journal.violate('R8', `${2 * ttlMs} ms after the last arrival: ${left().join('; ')}`);
}

/** The arrivals go on for one more timeout, so that the next fault does not hit the attempts that are judged. */
async function awaitCalm(world: World, after: string, fromMs: number): Promise<void> {
  const { time, oracle, conditions } = world;
  // The retries of a spike's callers keep answers slow, and no withdrawal may lead by more than a quarter of the timeout.
  const popularDelayMs = after === 'spikes' && conditions.retryShare > 0 ? retriesMax * conditions.timeoutMs : 0;
  const calm: Calm = { after, from: time.now + fromMs, to: time.now + fromMs + calmMs, popularDelayMs };
  await world.sleep(fromMs + calmMs + popularDelayMs + conditions.timeoutMs);
  oracle.judge(calm);
}

function resultOf(world: World, options: OverloadOptions): SeedResult {
  const { journal, time, cluster, conditions } = world;
  const { seed, population, load, timeoutMs } = conditions;
  const log = [JSON.stringify(conditions), ...journal.lines].join('\n');
  if (options.logs === true) console.log(log);
  const hash = createHash('sha256').update(log).digest('hex').slice(0, 16);
  const result = { seed, steps: time.steps, virtualMs: time.now, counts: [...world.counts], hash };
  const [violation] = journal.violations;
  if (violation === undefined) return { ...result, failure: undefined };
  const [rule, text] = violation;
  const message = `${text} [${population}, load ${load.toFixed(2)}, timeout ${timeoutMs}, ${conditions.faults.join(' ')}]`;
  const excerpt = options.logs === true ? [] : [JSON.stringify(conditions), ...journal.excerpt];
  const verdict = [`seed ${seed} violates ${rule}: ${message}`, `repeat: ${replayOverload(seed, options)}`];
  const report = [...excerpt, '', ...tableOf(cluster), '', ...verdict].join('\n');
  return { ...result, failure: { rule, message, report } };
}
