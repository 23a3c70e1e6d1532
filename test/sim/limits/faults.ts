import type { RandomStream } from '../../../src/testing/index.ts';
import type { LimitFault } from './conditions.ts';
import type { World } from './world.ts';

interface RecurringFault {
  readonly name: LimitFault;
  /** The range of the mean time between two occurrences, in milliseconds. */
  readonly everyMs: readonly [number, number];
  occur(world: World, stream: RandomStream, round: number): Promise<void> | void;
}

const recurringFaults: readonly RecurringFault[] = [
  { name: 'pauses', everyMs: [2_000, 8_000], occur: pause },
  { name: 'transfers', everyMs: [3_000, 20_000], occur: transfer },
  { name: 'restarts', everyMs: [4_000, 15_000], occur: restartNext },
  { name: 'stalls', everyMs: [5_000, 30_000], occur: stall },
  { name: 'broken-streams', everyMs: [2_000, 15_000], occur: breakStreams },
  { name: 'clocks', everyMs: [10_000, 30_000], occur: stepWallClock },
];

/** Repeats each fault of the run until `faultsMs`. Resolves when the last one is over. */
export async function runFaults(world: World): Promise<void> {
  const repeat = async ({ name, everyMs, occur }: RecurringFault): Promise<void> => {
    const stream = world.stream(name);
    const meanMs = stream.logUniform(...everyMs);
    for (let round = 0; ; round += 1) {
      const restMs = meanMs * stream.between(0.7, 1.3);
      if (world.time.now + restMs > world.conditions.faultsMs) return;
      await world.sleep(restMs);
      await occur(world, stream, round);
    }
  };
  const faults = recurringFaults.filter(({ name }) => world.has(name));
  await Promise.all([...faults.map(repeat), world.sleep(world.conditions.faultsMs - world.time.now)]);
}

/** Restarts each node with the current version, and raises the feature level. */
export async function upgrade(world: World): Promise<void> {
  const stream = world.stream('upgrade');
  world.cluster.levelsOf.clear();
  for (const round of world.nodeIds.keys()) await restartNext(world, stream, round);
  await world.sleep(3_000);
  await world.hosts.node('a').raiseLevel();
  world.record('all', 'raises of the level');
}

/** Mostly too short for an election. */
async function pause(world: World, stream: RandomStream): Promise<void> {
  const nodeId = (stream.chance(0.9) ? world.cluster.leader() : undefined) ?? stream.pick(world.nodeIds);
  const clock = world.cluster.clock(nodeId);
  world.record(nodeId, 'pauses');
  clock.pause();
  await world.sleep(stream.between(400, 900));
  clock.resume();
}

function transfer(world: World, stream: RandomStream): void {
  const leader = world.cluster.leader();
  if (leader === undefined || world.nodeIds.length === 1) return;
  const successor = stream.pick(world.cluster.followers());
  world.record(successor, 'transfers');
  world.spawn(() => world.call(leader, 'transferLeader', world.hosts.node(leader).transferLeader(successor)));
}

async function restartNext(world: World, stream: RandomStream, round: number): Promise<void> {
  const { cluster, hosts, nodeIds } = world;
  const nodeId = nodeIds[round % nodeIds.length] ?? 'a';
  const isCrash = stream.chance(0.4);
  world.record(nodeId, isCrash ? 'crashes' : 'stops');
  if (isCrash) hosts.kill(nodeId);
  else await hosts.node(nodeId).close();
  await world.sleep(stream.logUniform(50, 4_000));
  world.forgetCalls(nodeId);
  hosts.start(nodeId);
  await new Promise((resolve) => cluster.runtime(nodeId).whenReady(resolve));
}

/** Followers whose disks stall still confirm their leader, so heartbeats are acknowledged while nothing is committed. */
async function stall(world: World, stream: RandomStream): Promise<void> {
  const { cluster, nodeIds, time, conditions } = world;
  const ms = conditions.ttlMs * stream.between(0.1, 2);
  world.record('all', ms > conditions.ttlMs ? 'stalls of over a TTL' : 'short stalls');
  for (const nodeId of nodeIds.length > 1 ? cluster.followers() : nodeIds)
    world.stalledUntil.set(nodeId, time.now + ms);
  for (const listener of world.onStall) listener();
  await world.sleep(ms);
}

function breakStreams(world: World, stream: RandomStream): void {
  const nodeId = stream.pick(world.nodeIds);
  if (world.cluster.isAlive(nodeId) && world.cluster.breakStreams(nodeId)) world.record(nodeId, 'broken streams');
}

function stepWallClock(world: World, stream: RandomStream): void {
  const nodeId = stream.pick(world.nodeIds);
  world.record(nodeId, 'steps of the time of day');
  world.cluster.clock(nodeId).stepWall(stream.pick([-1, 1]) * 3_600_000);
}
