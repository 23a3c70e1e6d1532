import type { Coverage } from '../coverage.ts';
import type { Layer, SeedOptions, SeedResult } from '../layer.ts';
import { assertRule } from '../violation.ts';
import { inject } from '../world/fault-plan.ts';
import { runWorld } from '../world/run-world.ts';
import { callerKinds } from './callers.ts';
import { drawOverloadConditions, overloadFaults, populations } from './conditions.ts';
import { dosesOf } from './faults.ts';
import { type Calm, recoveryMs } from './oracle.ts';
import { OverloadWorld, ttlMs } from './overload-world.ts';
import { Workload } from './workload.ts';

/** For how long the successes are judged, at the start and after each recovery. */
const calmMs = 2_000;

const coverage: Coverage = {
  seedsMin: 40,
  frequent: [
    ...Object.keys(callerKinds).map((kind) => `successes: ${kind}`),
    'calls that ended unsent',
    'commits announced before they are applied',
    'grants that beat a withdrawal',
    'retries',
  ],
  rare: [
    ...overloadFaults,
    ...populations,
    ...['own lock', 'busy semaphore', 'read lock', 'single flight', 'write of job'].map(
      (kind) => `judged in a spike: ${kind}`,
    ),
    ...['nodes', 'clients'].flatMap((hosts) => [`${hosts} with a thread`, `${hosts} without a thread`]),
    'locks lost in a long outage',
  ],
};

export const overloadLayer: Layer = { name: 'overload', faults: overloadFaults, coverage, run: simulateOverload };

/** Callers arrive at a fixed rate at a cluster of limited capacity. After each fault, they must soon succeed again. */
export function simulateOverload(seed: number, options: SeedOptions = {}): Promise<SeedResult> {
  const conditions = drawOverloadConditions(seed, options.without ?? []);
  const world = new OverloadWorld(conditions);
  return runWorld(world, { layer: 'overload', options, conditions }, () => run(world));
}

async function run(world: OverloadWorld): Promise<void> {
  const { conditions, oracle, journal } = world;
  const workload = new Workload(world);
  world.count(conditions.population);
  await world.found();
  world.startClients();
  await world.settle(workload.keepLocks());
  workload.start();
  await awaitCalm(world, 'the start', 0);
  for (const [round, fault] of conditions.faults.entries()) {
    const beganAt = world.time.now;
    world.count(fault, 'begin');
    if (fault === 'long-outages') workload.expectLossesOfClients();
    inject(world, world.stream(`fault ${round}`), dosesOf(world, workload)[fault]);
    const hasEnded = await world.until(
      () => world.faults.areIdle && (fault !== 'killed-leaders' || world.areReady()),
      60_000,
    );
    assertRule(hasEnded, 'R8', () => 'a node has not started');
    journal.note(`${fault}: end`);
    world.spawn(() => workload.keepLocks());
    const endedAt = world.time.now;
    await awaitCalm(world, fault, recoveryMs);
    if (fault === 'spikes') world.spikes.judge(beganAt, endedAt);
  }
  workload.stop();
  await world.expectNone('R8', 2 * ttlMs, () => [...oracle.openCalls.slice(0, 10), ...world.watch.locksInUse]);
}

/** The arrivals go on for one more timeout, so that the next fault does not hit the attempts that are judged. */
async function awaitCalm(world: OverloadWorld, after: string, fromMs: number): Promise<void> {
  const { time, oracle, conditions } = world;
  const calm: Calm = { after, from: time.now + fromMs, to: time.now + fromMs + calmMs };
  await world.advance(fromMs + calmMs + conditions.timeoutMs);
  oracle.judge(calm);
}
