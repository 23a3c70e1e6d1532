import { createHash } from 'node:crypto';
import type { Coverage } from '../coverage.ts';
import { tableOf } from '../nodes/node-table.ts';
import type { SeedResult } from '../seed-result.ts';
import { ClusterWatch } from './cluster-watch.ts';
import { drawLimitConditions } from './conditions.ts';
import { Episode, fates, holdKinds, rivalHost, runBurst } from './episodes.ts';
import { runFaults, upgrade } from './faults.ts';
import { Leases } from './leases.ts';
import { Workers } from './workers.ts';
import { World } from './world.ts';

interface LimitOptions {
  readonly without?: readonly string[];
  /** Prints the whole journal. */
  readonly logs?: boolean;
}

const episodeCount = 16;

/** A worker keeps away from a partition on which it has failed for up to five minutes. */
const recoveryMs = 360_000;

export const limitCoverage: Coverage = {
  seedsMin: 100,
  frequent: [
    ...['maxHold', 'lockDelay', 'keepFor', 'lease'].flatMap((kind) =>
      ['a change of leader', 'a restart', 'a snapshot'].map((event) => `${kind} ends after ${event}`),
    ),
    ...holdKinds.map((kind) => `maxHold ends: ${kind}`),
    ...fates.flatMap((fate) => [`${fate} during a call`, `${fate} after a call`]),
    'holds that begin as orphans',
    'extensions that raced an expiry',
    'maxHold ends after an extension',
    'lease ends after an extension',
    ...['tryAcquire', 'extend', 'release', 'lock'].map((call) => `lease: ${call} done`),
    'losses that a holder must have noticed',
    'session ends after a pause or stall',
    'stalls of over a TTL',
    'workers that work after the faults',
  ],
  rare: ['nodes: 1', 'nodes: 3', 'nodes: 5', 'bursts of flights', 'killed workers', 'raises of the level'],
};

export const replayLimits = (seed: number, { without = [] }: LimitOptions): string =>
  `npm run sim -- --layer limits --seed ${seed}${without.length > 0 ? ` --without ${without.join()}` : ''}`;

/** Time limits run under faults that keep recurring. Each must end in time, and afterwards nothing may stand still. */
export async function simulateLimits(seed: number, options: LimitOptions = {}): Promise<SeedResult> {
  const world = new World(drawLimitConditions(seed, options.without ?? []));
  const { journal, control } = world;
  let isOver = false;
  world.spawn(async () => {
    await run(world);
    isOver = true;
  });
  const hasEnded = await control.until(() => isOver || journal.violations.size > 0, 5 * recoveryMs);
  if (!hasEnded) journal.violate('T6', 'a node has not stopped or started');
  const result = resultOf(world, options);
  await world.close();
  return result;
}

function resultOf(world: World, options: LimitOptions): SeedResult {
  const { journal, time, cluster, conditions } = world;
  const { seed } = conditions;
  const log = journal.lines.join('\n');
  if (options.logs === true) console.log(log);
  const hash = createHash('sha256').update(log).digest('hex').slice(0, 16);
  const result = { seed, steps: time.steps, virtualMs: time.now, counts: [...world.counts], hash };
  const [violation] = journal.violations;
  if (violation === undefined) return { ...result, failure: undefined };
  const [rule, text] = violation;
  const message = `${text} [${world.nodeIds.length} nodes, TTL ${conditions.ttlMs}, ${conditions.faults.join(' ')}]`;
  const verdict = [`seed ${seed} violates ${rule}: ${message}`, `repeat: ${replayLimits(seed, options)}`];
  const report = [...(options.logs === true ? [] : journal.excerpt), '', ...tableOf(cluster), '', ...verdict].join(
    '\n',
  );
  return { ...result, failure: { rule, message, report } };
}

async function run(world: World): Promise<void> {
  const { hosts, nodeIds, cluster, conditions } = world;
  const watch = new ClusterWatch(world);
  world.count(`nodes: ${nodeIds.length}`);
  for (const nodeId of nodeIds) hosts.start(nodeId);
  while (!nodeIds.every((nodeId) => cluster.runtime(nodeId).isReady)) await world.sleep(100);
  await hosts.node('a').raiseLevel();
  const [rival, workers] = [hosts.client(rivalHost), new Workers(world)];
  for (let number = 1; number <= episodeCount; number += 1)
    world.spawn(() => new Episode(world, watch, number).run(rival));
  const leases = new Leases(world);
  await Promise.all([runFaults(world), world.has('bursts') && runBurst(world)]);
  if (world.has('old-level')) await upgrade(world);
  world.hasFaults = false;
  world.journal.note('all', 'ARE HEALTHY');
  await awaitNone(world, 'T7', recoveryMs, () => workers.defects);
  workers.stop();
  // A call can wait for a dead session, a hold and its delay, and then leave a result.
  await awaitNone(world, 'T6', 4 * conditions.limitMsMax, () => [...new Set(world.openCalls), ...watch.open]);
  for (const text of leases.oracle.violations()) world.journal.violate('T8', text);
}

async function awaitNone(world: World, rule: string, withinMs: number, left: () => readonly string[]): Promise<void> {
  for (let ms = 0; ms < withinMs && left().length > 0; ms += 500) await world.sleep(500);
  if (left().length > 0) world.journal.violate(rule, `after ${withinMs} ms without faults: ${left().join('; ')}`);
}
