import type { RandomStream } from '../../../src/testing/index.ts';
import { assertRule } from '../violation.ts';
import { type Callers, isForgotten } from './callers.ts';
import type { CopyWorld } from './copy-world.ts';

/** What an operator does to the disks of a cluster. Each begins and ends with a calm cluster. */
export type Episode = (world: CopyWorld, callers: Callers, stream: RandomStream) => Promise<void>;

/** Longer than an inquiry, with the handshakes after it. */
const verdictMs = 5_000;

const addressOf = (host: string): string => `${host}:7400`;

/** Starts clones of these nodes, from snapshots that may be older than their last restarts. */
async function clone(world: CopyWorld, nodeIds: readonly string[], stream: RandomStream): Promise<void> {
  const clones = nodeIds.map((nodeId) => world.addHost(nodeId, world.imageOf(nodeId)));
  if (stream.chance(0.5)) await world.storm();
  await world.calm();
  const members = {
    ...world.cluster.members,
    ...Object.fromEntries(nodeIds.map((id, at) => [id, addressOf(clones[at] ?? '')])),
  };
  // A third member that is silent or down changes nothing.
  const [bystander] = world.cluster.followers().filter((id) => !nodeIds.includes(id));
  if (bystander !== undefined && stream.chance(0.5)) {
    if (stream.chance(0.5)) world.faults.halt('pause', world.clocksOf(bystander), verdictMs);
    else world.faults.crash(bystander, () => stream.logUniform(1, verdictMs));
  }
  for (const host of clones) {
    world.mayStop.add(host);
    world.startWith(host, members, true);
    await world.advance(stream.chance(0.5) ? 0 : stream.logUniform(1, 1_000));
  }
  await world.until(() => clones.every((host) => world.failureOf(host) !== undefined), verdictMs);
  // Their processes live on, while the originals restart.
  await world.storm();
  await world.calm();
  for (const host of clones) {
    const isRefused = world.failureOf(host)?.text.includes('runs on a copy') === true;
    assertRule(isRefused, 'C1', () => `${host} is not refused as a copy`);
    // The write of the quarantine may have only just begun.
    const isMarked = (): boolean => world.imageOf(host).damage !== undefined;
    await world.expectNone('C1', verdictMs, () => (isMarked() ? [] : [`the disk of ${host} is not quarantined`]));
    assertRule(!world.admitted.has(addressOf(host)), 'C1', () => `${host} was admitted`);
    world.count('refused clones');
    world.kill(host);
  }
}

export const cloneOne: Episode = async (world, _, stream) => {
  const nodeId = stream.pick(world.nodeIds);
  world.count(nodeId === world.leader() ? 'clones of the leader' : 'clones of a follower');
  await clone(world, [nodeId], stream);
};

export const cloneAll: Episode = async (world, _, stream) => {
  world.count('clones of all members');
  await clone(world, world.nodeIds, stream);
};

/** The volume of a follower is taken away by force, and opened on another machine. Later it moves back. */
export const moveVolume: Episode = async (world, _, stream) => {
  const { cluster } = world;
  const nodeId = stream.pick(cluster.followers());
  const isPaused = stream.chance(0.5);
  world.count(`volumes taken from a process that ${isPaused ? 'is paused' : 'hangs'}`, nodeId);
  if (isPaused) cluster.pause(nodeId);
  cluster.disks.get(nodeId)?.powerOff();
  const host = world.addHost(nodeId, world.imageOf(nodeId));
  world.mayStop.add(nodeId);
  world.startWith(host, { ...cluster.members, [nodeId]: addressOf(host) }, true);
  await world.expectNone('C3', 30_000, () => (world.areReady([host]) ? [] : [`${host} does not serve`]));
  for (const each of [nodeId, host]) world.kill(each);
  world.mayStop.delete(nodeId);
  cluster.disks.get(nodeId)?.restore(world.imageOf(host));
  world.start(nodeId);
  await world.calm();
};

/** A node that has run alone is given the members of the cluster, under their name or another. */
export const startStray: Episode = async (world, _, stream) => {
  const nodeId = stream.pick([...world.nodeIds, 'x']);
  const host = world.addHost(nodeId);
  const own = { [nodeId]: addressOf(host) };
  world.startWith(host, own, false);
  await world.calm([host]);
  world.kill(host);
  world.mayStop.add(host);
  world.startWith(host, { ...world.cluster.members, ...own }, true);
  await world.expectNone('C7', verdictMs, () => (world.failureOf(host) === undefined ? [`${host} runs on`] : []));
  world.count('strays that stop');
  world.kill(host);
};

/** All disks go back to one moment, which may be in the middle of faults. The clients live on. */
export const restoreAll: Episode = async (world, callers, stream) => {
  const { cluster, nodeIds } = world;
  const idle = await world.settle(callers.acquire(world.startClient(`idle-${world.now}`), `idle ${world.now}`));
  const reenter = await world.settle(callers.enter(world.startClient(`owner-${world.now}`), `entered ${world.now}`));
  await world.advance(500);
  await world.storm();
  const [images, takenAt] = [nodeIds.map((id) => world.imageOf(id)), world.now];
  await world.calm();
  await world.advance(stream.logUniform(1, 3_000));
  const reentry = reenter && (await world.settle(reenter()));
  const forgotten = [...callers.held]
    .flatMap(({ askedAt, handle }) => (askedAt > takenAt ? handle : []))
    .concat(reentry ?? []);
  if (reentry !== undefined) world.count('reentries that a snapshot lacks');
  world.count('restores of all disks');
  for (const [at, image] of images.entries()) {
    world.kill(nodeIds[at] ?? '');
    cluster.disks.get(nodeIds[at] ?? '')?.restore(image);
  }
  // Answers that are under way still belong to the time before.
  await world.advance(stream.between(100, 2_000));
  callers.restores += 1;
  for (const nodeId of nodeIds) {
    world.start(nodeId);
    await world.advance(stream.logUniform(1, 500));
  }
  if (nodeIds.length > 1 && stream.chance(0.5)) {
    await world.until(() => world.leader() !== undefined, 10_000);
    await world.advance(stream.logUniform(0.1, 50));
    world.count('killed first leaders');
    world.faults.crash(world.leader() ?? '', () => stream.logUniform(1, 2_000));
  }
  await world.calm();
  const defects = (): string[] => forgotten.flatMap(({ name, isHeld }) => (isHeld ? `${name} counts as held` : []));
  await world.expectNone('C5', 3_000, defects);
  assertRule(idle === undefined || !isForgotten(idle.handle), 'C6', () => 'a lock that the snapshot has was forgotten');
  if (idle?.handle.isHeld === true) world.count('holders that outlive a restore');
};

/** A clone starts in the middle of faults, so it may win. That ends the run. */
export const cloneInStorm: Episode = async (world, callers, stream) => {
  const nodeId = stream.pick(world.nodeIds);
  await world.storm();
  if (stream.chance(0.5)) world.faults.crash(nodeId, () => stream.logUniform(1, 3_000));
  const host = world.addHost(nodeId, world.imageOf(nodeId));
  const wasAdmitted = (): boolean => world.admitted.has(addressOf(host));
  world.mayStop.add(host).add(nodeId);
  world.startWith(host, { ...world.cluster.members, [nodeId]: addressOf(host) }, true);
  await world.until(() => wasAdmitted() || world.failureOf(host) !== undefined, 60_000);
  callers.areProtected = !wasAdmitted();
  world.count(wasAdmitted() ? 'clones admitted during faults' : 'clones refused during faults');
  const running = (): string[] => [nodeId, host].filter((each) => !world.hasStopped(each));
  await world.expectNone('C2', 60_000, () => (world.faults.areIdle && running().length < 2 ? [] : ['both run']));
  await world.calm(world.nodeIds.filter((id) => id !== nodeId || !wasAdmitted()));
};
