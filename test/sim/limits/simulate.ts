import type { Coverage } from '../coverage.ts';
import type { Layer, SeedOptions, SeedResult } from '../layer.ts';
import { ClientPair } from '../workloads/client-pair.ts';
import { Leases } from '../workloads/leases.ts';
import { atVictim, catalogue } from '../world/catalogue.ts';
import { between, type FaultPlan, followPlan, logUniform, mostlyLeader, type Recurrence } from '../world/fault-plan.ts';
import { runWorld } from '../world/run-world.ts';
import { ClusterWatch } from './cluster-watch.ts';
import { drawLimitConditions, limitFaults } from './conditions.ts';
import { Episode, fates, holdKinds, rivalHost, runBurst } from './episodes.ts';
import { LimitWorld } from './limit-world.ts';
import { Workers } from './workers.ts';

const episodeCount = 16;

/** A worker keeps away from a partition on which it has failed for up to five minutes. */
const recoveryMs = 360_000;

const coverage: Coverage = {
  seedsMin: 100,
  frequent: [
    ...['maxHold', 'lockDelay', 'keepFor', 'lease'].flatMap((kind) =>
      ['a change of leader', 'a restart', 'a snapshot'].map((event) => `${kind} ends after ${event}`),
    ),
    ...holdKinds.map((kind) => `maxHold ends: ${kind}`),
    ...fates.flatMap((fate) => [`${fate} during a call`, `${fate} after a call`]),
    'holds that begin as orphans',
    'terms with ttl under clocks of different rates',
    'terms with expireAfter under clocks of different rates',
    'terms that a step of the clock has shortened',
    'estimates of an end',
    'extensions that raced an expiry',
    'maxHold ends after an extension',
    'lease ends after an extension',
    ...['tryAcquire', 'extend', 'release', 'lock'].map((call) => `lease: ${call} done`),
    'losses that a holder must have noticed',
    'session ends after a pause or stall',
    'stalls of over a TTL',
    'workers that work after the faults',
  ],
  rare: [
    'time records at the stop of a single node',
    'nodes: 1',
    'nodes: 3',
    'nodes: 5',
    'bursts of flights',
    'killed workers',
  ],
};

export const limitsLayer: Layer = { name: 'limits', faults: limitFaults, coverage, run: simulateLimits };

/** Time limits run under faults that keep recurring. Each must end in time, and afterwards nothing may stand still. */
export function simulateLimits(seed: number, options: SeedOptions = {}): Promise<SeedResult> {
  const conditions = drawLimitConditions(seed, options.without ?? []);
  const world = new LimitWorld(conditions);
  return runWorld(world, { layer: 'limits', options, conditions }, () => run(world));
}

async function run(world: LimitWorld): Promise<void> {
  const { nodeIds, faults, conditions } = world;
  const watch = new ClusterWatch(world);
  world.count(`nodes: ${nodeIds.length}`);
  faults.endAt = conditions.faultsMs;
  await world.found();
  const [rival, workers] = [world.startClient(rivalHost).provider, new Workers(world)];
  for (let number = 1; number <= episodeCount; number += 1)
    world.spawn(() => new Episode(world, watch, number).run(rival));
  // Some runs have none, so that the log is quiet while other limits run.
  const leases = world.stream('leases').chance(0.7)
    ? new Leases(world, new ClientPair(world), { ttlMsMax: conditions.limitMsMax })
    : undefined;
  world.spawn(async () => leases?.race(world.commitMs));
  if (world.has('bursts')) world.spawn(() => runBurst(world, watch));
  followPlan(world, planOf(world));
  await world.advance(faults.endAt - world.now);
  await awaitRest(world);
  faults.heal();
  leases?.stop();
  await world.expectNone('T7', recoveryMs, () => workers.defects);
  workers.stop();
  // A call can wait for a dead session, a hold and its delay, and then leave a result.
  await world.expectNone('T6', 4 * conditions.limitMsMax, () => [...new Set(world.openCalls), ...watch.open]);
  leases?.check();
}

/** Each fault keeps a rhythm, and is over before it comes again. */
function planOf(world: LimitWorld): FaultPlan {
  const { nodeIds, ttlMs, faults } = world;
  const rhythm = (minMs: number, maxMs: number): Recurrence['every'] => {
    let meanMs: number | undefined;
    return (stream, lastedMs = 0) => {
      meanMs ??= stream.logUniform(minMs, maxMs);
      return lastedMs + meanMs * stream.between(0.7, 1.3);
    };
  };
  const transferByProvider = atVictim(({ stream }, leader) => {
    const followers = world.cluster.followers();
    if (followers.length === 0 || world.cluster.clock(leader).isStopped) return;
    const successor = stream.pick(followers);
    world.count('requested transfers', successor);
    world.spawn(() => world.call(leader, 'transferLeader', world.hosts.node(leader).transferLeader(successor)));
  });
  let restarts = 0;
  const inTurn = (): string | undefined =>
    world.areReady() && faults.stopping.size === 0 ? nodeIds[restarts++ % nodeIds.length] : undefined;
  return {
    // Mostly too short for an election.
    pauses: {
      fault: catalogue.pause,
      every: rhythm(2_000, 8_000),
      lasts: between(400, 900),
      victim: mostlyLeader(world, 0.9),
      clientShare: 0,
    },
    transfers: { fault: transferByProvider, every: rhythm(3_000, 20_000), victim: () => world.leader() },
    restarts: {
      fault: catalogue.crashOrStop,
      every: rhythm(3_000, 12_000),
      lasts: logUniform(50, 4_000),
      victim: inTurn,
    },
    stalls: { fault: catalogue.stallFollowers, every: rhythm(5_000, 30_000), lasts: between(ttlMs / 10, 2 * ttlMs) },
    'broken-streams': { fault: catalogue.breakStreams, every: rhythm(2_000, 15_000) },
    clocks: { fault: catalogue.stepClock, every: rhythm(10_000, 30_000) },
  };
}

const awaitRest = (world: LimitWorld): Promise<void> =>
  world.expectNone('T6', recoveryMs, () =>
    world.faults.areIdle && world.areReady() ? [] : ['a node has not stopped or started'],
  );
