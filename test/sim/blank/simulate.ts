import type { LockHandle } from '../../../src/index.ts';
import { RandomStream } from '../../../src/testing/index.ts';
import type { Coverage } from '../coverage.ts';
import type { Layer, SeedOptions, SeedResult } from '../layer.ts';
import { assertRule } from '../violation.ts';
import { runWorld } from '../world/run-world.ts';
import { World } from '../world/world.ts';

const faults = ['restarts', 'pauses', 'broken-streams', 'clocks', 'slow-ports'];

/** The default TTL, how long a real blank node listens, and how long it waits after it has heard a client, in milliseconds. */
const ttlMs = 10_000;
const listeningMs = 1_000;
const waitMs = 10_000;

/** The longest time for handshakes and the first election, in milliseconds. */
const foundingMs = 4_000;

const coverage: Coverage = {
  seedsMin: 40,
  frequent: [
    'holders that outlive all disks: 1',
    'holders that outlive all disks: 3',
    'foundings without former clients',
    'restarts of blank nodes',
    'pauses of blank nodes',
    'broken streams',
    'slow ports',
    'losses that name a blank node',
  ],
  rare: [],
};

export const blankLayer: Layer = { name: 'blank', faults, coverage, run: simulateBlankStarts };

/** All nodes of a cluster without founders come back without their disks, while clients hold locks. */
export function simulateBlankStarts(seed: number, options: SeedOptions = {}): Promise<SeedResult> {
  const stream = new RandomStream(seed, 'conditions');
  const nodeIds = ['a', 'b', 'c'].slice(0, stream.pick([1, 3]));
  const drawn = faults.filter((fault) => stream.chance(0.5) && options.without?.includes(fault) !== true);
  const conditions = { nodeIds, faults: drawn, holders: stream.int(0, 3), linkMs: stream.logUniform(0.2, 30) };
  const world = new World(nodeIds, { seed, ttlMs, faults: drawn, redialMs: 250 });
  world.cluster.foundsAfterMs = listeningMs;
  world.cluster.linkMs = () => conditions.linkMs;
  return runWorld(world, { layer: 'blank', options, conditions }, () => run(world, conditions.holders));
}

async function run(world: World, holders: number): Promise<void> {
  const stream = world.stream('blank starts');
  for (const nodeId of world.nodeIds) world.start(nodeId);
  await world.until(() => world.areReady(), 30_000);
  const handles: LockHandle[] = [];
  for (let number = 1; number <= holders; number += 1)
    handles.push(await world.settle(world.startClient(`holder-${number}`).provider.acquireLock(`lock ${number}`)));
  await world.advance(stream.between(0, ttlMs));
  if (world.has('broken-streams') && world.cluster.breakStreams(stream.pick(world.nodeIds))) {
    world.count('broken streams');
    await world.advance(stream.between(0, 500));
  }
  for (const nodeId of world.nodeIds) world.kill(nodeId);
  world.cluster.disks.clear();
  if (world.has('slow-ports')) {
    world.count('slow ports');
    world.cluster.portDelayMs = stream.between(0, 3 * listeningMs);
  }
  await world.advance(stream.between(0, 0.8 * ttlMs));
  for (const nodeId of world.nodeIds) {
    await world.advance(stream.logUniform(1, 700));
    await startBlank(world, nodeId, stream);
  }
  if (handles.some(({ isHeld }) => isHeld)) world.count(`holders that outlive all disks: ${world.nodeIds.length}`);
  const limitMs = world.cluster.portDelayMs + listeningMs + foundingMs + (holders === 0 ? 0 : waitMs);
  const isLed = await world.until(() => world.leader() !== undefined, limitMs);
  assertRule(isLed, 'B2', () => `no cluster after ${limitMs} ms`);
  assertRule(!handles.some(({ isHeld }) => isHeld), 'B1', () => 'a new cluster can grant a lock that is still held');
  for (const { signal } of handles) {
    const text = String(signal.reason);
    if (!text.includes('belongs to no cluster yet')) continue;
    world.count('losses that name a blank node');
    assertRule(text.includes('a blank node answers') && !text.includes('sessionTtl'), 'B3', () => text);
  }
  if (holders === 0) world.count('foundings without former clients');
  await world.settle(world.startClient('newcomer').provider.acquireLock('lock 1'));
}

async function startBlank(world: World, nodeId: string, stream: RandomStream): Promise<void> {
  const { cluster } = world;
  world.start(nodeId);
  if (world.has('restarts') && stream.chance(0.5)) {
    await world.advance(stream.between(0, listeningMs));
    world.count('restarts of blank nodes');
    world.kill(nodeId);
    world.start(nodeId);
  }
  if (world.has('clocks')) cluster.clock(nodeId).stepWall(stream.between(-1e7, 1e7));
  if (world.has('pauses') && stream.chance(0.5)) {
    await world.advance(stream.between(0, 100));
    world.count('pauses of blank nodes');
    cluster.pause(nodeId);
    await world.advance(stream.logUniform(100, 3_000));
    cluster.resume(nodeId);
  }
}
