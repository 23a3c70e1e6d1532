import type { RandomStream } from '../../../src/testing/index.ts';
import { assertRule } from '../violation.ts';
import type { CopyWorld } from './copy-world.ts';

/** Each node has run alone, and then all get the same `members`, some with `join`. In the end, the operator follows the refusal. */
export async function listEachOther(world: CopyWorld, stream: RandomStream): Promise<void> {
  const { cluster, nodeIds } = world;
  for (const nodeId of nodeIds) {
    world.startWith(nodeId, { [nodeId]: `${nodeId}:7400` }, false);
    await world.calm([nodeId]);
    world.kill(nodeId);
    world.mayStop.add(nodeId);
  }
  for (const nodeId of nodeIds) {
    const [joins, { log }] = [stream.chance(0.6), world.imageOf(nodeId)];
    world.startWith(nodeId, cluster.members, joins);
    if (joins && stream.chance(0.3)) world.faults.isolate(nodeId, stream.logUniform(100, 5_000));
    await world.advance(stream.logUniform(5, 2_000));
    if (joins) continue;
    const isRefused = cluster.runtime(nodeId).status().role === 'failed' && world.imageOf(nodeId).log === log;
    assertRule(isRefused, 'C7', () => `${nodeId} has started without join`);
    world.count('refused starts without join');
  }
  const running = (): string[] => nodeIds.filter((id) => cluster.runtime(id).status().role !== 'failed');
  await world.expectNone('C7', 10_000, () =>
    world.faults.areIdle && running().length < 2 ? [] : [`${running()} run`],
  );
  if (nodeIds.some((id) => world.failureOf(id) !== undefined)) world.count('stops beside another cluster of one');
  assertRule(!nodeIds.some((id) => world.imageOf(id).damage), 'C7', () => 'a node is quarantined');
  await keepOne(world, stream.pick(nodeIds));
}

async function keepOne(world: CopyWorld, kept: string): Promise<void> {
  const { cluster, nodeIds } = world;
  const others = nodeIds.filter((id) => id !== kept);
  const { clusterId } = world.imageOf(kept).identity ?? {};
  for (const nodeId of nodeIds) world.kill(nodeId);
  for (const nodeId of others) cluster.disks.delete(nodeId);
  world.mayStop.clear();
  for (const nodeId of nodeIds) world.startWith(nodeId, cluster.members, true);
  await world.calm([kept]);
  await world.advance(1_000);
  cluster.runtime(kept).administer({ kind: 'add', nodeIds: others, role: 'voter' }, () => undefined);
  await world.calm();
  assertRule(
    nodeIds.every((id) => cluster.runtime(id).status().clusterId === clusterId),
    'C7',
    () => 'the data are gone',
  );
}
