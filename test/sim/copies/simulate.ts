import { RandomStream } from '../../../src/testing/index.ts';
import type { Coverage } from '../coverage.ts';
import type { Layer, SeedOptions, SeedResult } from '../layer.ts';
import { runWorld } from '../world/run-world.ts';
import { Callers } from './callers.ts';
import { CopyWorld, doses } from './copy-world.ts';
import { cloneAll, cloneInStorm, cloneOne, moveVolume, restoreAll, startStray } from './episodes.ts';
import { listEachOther } from './lone-clusters.ts';

const faults = Object.keys(doses);

const coverage: Coverage = {
  seedsMin: 100,
  frequent: [
    'clones of the leader',
    'clones of a follower',
    'clones of all members',
    'refused clones',
    'clones admitted during faults',
    'clones refused during faults',
    'volumes taken from a process that is paused',
    'volumes taken from a process that hangs',
    'restores of all disks',
    'reentries that a snapshot lacks',
    'killed first leaders',
    'raises of the tokens',
    'grants after a restore',
    'holders told that they were forgotten',
    'holders that outlive a restore',
    'strays that stop',
    'refused starts without join',
  ],
  rare: ['stops beside another cluster of one'],
};

export const copiesLayer: Layer = { name: 'copies', faults, coverage, run: simulateCopies };

/** Operators clone machines, move volumes and restore snapshots, while clients work and other faults occur. */
export function simulateCopies(seed: number, options: SeedOptions = {}): Promise<SeedResult> {
  const stream = new RandomStream(seed, 'conditions');
  const nodeIds = ['a', 'b', 'c', 'd', 'e'].slice(0, stream.pick([1, 3, 3, 3, 3, 5]));
  const drawn = faults.filter((fault) => stream.chance(0.6) && options.without?.includes(fault) !== true);
  const conditions = {
    nodeIds,
    faults: drawn,
    haveRunAlone: nodeIds.length > 1 && stream.chance(0.2),
    linkMs: stream.logUniform(0.2, 20),
    checkpointEntries: stream.pick([5, 50, 8_192]),
  };
  const limits = { checkpointEntries: conditions.checkpointEntries, keptEntries: 10 };
  const world = new CopyWorld(nodeIds, { seed, ttlMs: 10_000, faults: drawn, limits });
  world.cluster.linkMs = () => conditions.linkMs;
  return runWorld(world, { layer: 'copies', options, conditions }, () => run(world, conditions.haveRunAlone));
}

async function run(world: CopyWorld, haveRunAlone: boolean): Promise<void> {
  const stream = world.stream('episodes');
  if (haveRunAlone) await listEachOther(world, stream);
  else for (const nodeId of world.nodeIds) world.start(nodeId);
  await world.calm();
  const callers = new Callers(world);
  for (const [name, holdMsMax] of Object.entries({ quick: 300, slow: 5_000, slower: 20_000 }))
    callers.start(name, holdMsMax);
  // A single node has no peer that could tell a copy.
  const isAlone = world.nodeIds.length === 1;
  const episodes = isAlone
    ? [restoreAll]
    : [cloneOne, cloneOne, cloneAll, moveVolume, startStray, restoreAll, restoreAll];
  for (let left = 3; left > 0; left -= 1) {
    await world.storm();
    await world.calm();
    await stream.pick(episodes)(world, callers, stream);
  }
  if (!isAlone) await cloneInStorm(world, callers, stream);
}
