import { memberId } from '../../../raft/index.ts';
import { RandomStream } from '../../../src/testing/index.ts';
import type { MemoryImage } from '../../../storage/index.ts';
import type { NodeSimulation } from './node-simulation.ts';

/** Damages disks, and keeps the old copies that can come back. */
export class DiskDamage {
  readonly #simulation: NodeSimulation;
  readonly #stream: RandomStream;
  /** The content of each disk at the last start of its node. */
  readonly #older = new Map<string, MemoryImage>();
  /** The content of each disk when its node first had an identity, and was still blank. */
  readonly #blank = new Map<string, MemoryImage>();

  constructor(simulation: NodeSimulation) {
    this.#simulation = simulation;
    this.#stream = new RandomStream(simulation.conditions.seed, 'copies of blank disks');
  }

  /** All disks were replaced at once. */
  newCluster(): void {
    this.#older.clear();
    this.#blank.clear();
  }

  /** Called before a node starts again. */
  copy(nodeId: string): void {
    const { cluster, machines } = this.#simulation;
    const image = cluster.disks.get(nodeId)?.image;
    if (image?.log !== undefined && !machines.damaged.has(nodeId)) this.#older.set(nodeId, image);
  }

  /** Called before each write. */
  copyIfBlank(nodeId: string): void {
    const image = this.#simulation.cluster.disks.get(nodeId)?.image;
    if (image?.identity === undefined || image.identity.clusterId !== undefined) return;
    if (this.#blank.get(nodeId)?.identity?.incarnation !== image.identity.incarnation) this.#blank.set(nodeId, image);
  }

  /** Kills the node, and damages its data in a way that `stream` selects. */
  damage(nodeId: string, stream: RandomStream): void {
    const simulation = this.#simulation;
    const disk = simulation.cluster.disks.get(nodeId);
    if (disk === undefined) return;
    simulation.count('damaged disks', nodeId);
    simulation.announce('a damaged or lost disk');
    simulation.machines.markDamaged(nodeId);
    simulation.kill(nodeId);
    const how = stream.pick(['rotten', 'lost', 'wiped', 'rolled back', 'restored'] as const);
    const blank = this.#blank.get(nodeId);
    if (
      isOutdated(blank, disk.image) &&
      simulation.conditions.faults.includes('blank-copies') &&
      this.#stream.chance(0.5)
    ) {
      simulation.count('blank copies');
      simulation.trace(nodeId, 'gets a copy of its disk from the time when it was blank');
      return this.#restore(nodeId, blank);
    }
    const older = this.#older.get(nodeId);
    simulation.trace(nodeId, `its disk is ${how}`);
    if (how === 'restored' && isOutdated(older, disk.image)) this.#restore(nodeId, older);
    else if (how === 'rolled back' && isOutdated(older, disk.image)) disk.rollBackLog(older);
    else if (how === 'lost') disk.loseLog();
    else if (how === 'wiped') disk.wipe();
    else disk.damage('a checksum does not hold');
  }

  #restore(nodeId: string, older: MemoryImage): void {
    this.#simulation.count('old copies');
    this.#simulation.oldCopies.add(memberId(nodeId, older.identity?.incarnation ?? ''));
    this.#simulation.cluster.disks.get(nodeId)?.restore(older);
  }
}

/** Only a copy from before the current run can be distinguished from the original. */
const isOutdated = (copy: MemoryImage | undefined, { identity }: MemoryImage): copy is MemoryImage =>
  copy?.identity !== undefined &&
  copy.identity.incarnation === identity?.incarnation &&
  copy.identity.run < identity.run;
