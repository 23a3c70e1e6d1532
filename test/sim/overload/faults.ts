import type { RandomStream } from '../../../src/testing/index.ts';
import type { OverloadFault } from './conditions.ts';
import type { Workload } from './workload.ts';
import { ttlMs, type World } from './world.ts';

/** Resolves when the fault has ended. Only a long outage or the death of its process may cost a holder its lock. */
type Fault = (world: World, stream: RandomStream, workload: Workload) => Promise<void>;

export const faults: Readonly<Record<OverloadFault, Fault>> = {
  stalls: stall,
  spikes: spike,
  'killed-leaders': killLeader,
  'short-outages': (world, stream) => cutOffClients(world, stream, stream.between(1_000, 3_000)),
  'long-outages': (world, stream, workload) => {
    workload.expectLossesOfClients();
    return cutOffClients(world, stream, ttlMs + stream.between(1_000, 3_000));
  },
  'slow-disks': slowDownDisks,
  resets: resetConnections,
};

async function stall(world: World, stream: RandomStream): Promise<void> {
  const ms = stream.between(2_000, 3_500);
  for (const processor of world.processors.values()) processor.spend(ms);
  await world.sleep(ms);
}

async function spike(world: World, stream: RandomStream, workload: Workload): Promise<void> {
  workload.load = stream.between(1.5, 2.5);
  await world.sleep(stream.between(2_000, 4_000));
  workload.load = world.conditions.load;
}

async function killLeader(world: World, stream: RandomStream): Promise<void> {
  const nodeId = world.cluster.leader() ?? stream.pick(world.nodeIds);
  world.killNode(nodeId);
  await world.sleep(stream.between(500, 3_000));
  await world.startNode(nodeId);
}

/** Either connections break and new ones are refused, or the network falls silent. */
async function cutOffClients(world: World, stream: RandomStream, ms: number): Promise<void> {
  const { cluster, nodeIds, clientNames } = world;
  world.refusesClients = stream.chance(0.6);
  world.journal.note('all', world.refusesClients ? 'refuse clients' : 'are silent to clients');
  for (const nodeId of nodeIds) {
    if (world.refusesClients) cluster.breakStreams(nodeId);
    else for (const name of clientNames) cluster.cut(name, nodeId);
  }
  await world.sleep(ms);
  world.refusesClients = false;
  cluster.heal();
}

async function slowDownDisks(world: World, stream: RandomStream): Promise<void> {
  const writeMs = stream.logUniform(100, 800);
  for (const nodeId of world.nodeIds) world.cluster.diskMs.set(nodeId, writeMs);
  await world.sleep(stream.between(2_000, 5_000));
  world.cluster.diskMs.clear();
  await world.sleep(writeMs);
}

async function resetConnections(world: World, stream: RandomStream): Promise<void> {
  for (let left = stream.int(1, 4); left > 0; left -= 1) {
    await world.sleep(stream.between(100, 800));
    for (const nodeId of world.nodeIds) world.cluster.breakStreams(nodeId);
  }
}
