import { type MemberId, memberId, nodeIdOf } from '../../../raft/index.ts';
import type { SimulatedCluster } from '../../../src/testing/index.ts';
import { MemoryDisk, type MemoryImage } from '../../../storage/index.ts';

/** A copy of a member's folder, which lies in its place. No node may start on it. */
export class EarlierCopy extends MemoryDisk {}

/** The disks of a fleet, one for each name, and what is on them. */
export class FleetDisks {
  readonly #cluster: SimulatedCluster;
  /** Members whose disk was overwritten with an old copy of itself, each with the cluster whose data it lost by that. */
  readonly #copied = new Set<string>();

  constructor(cluster: SimulatedCluster) {
    this.#cluster = cluster;
  }

  imageOf(name: string): MemoryImage | undefined {
    return this.#cluster.disks.get(name)?.image;
  }

  /** Undefined if the disk is empty or blank, or holds an `EarlierCopy`. */
  clusterOf(name: string): string | undefined {
    return this.hasCopy(name) ? undefined : this.imageOf(name)?.identity?.clusterId;
  }

  hasCopy(name: string): boolean {
    return this.#cluster.disks.get(name) instanceof EarlierCopy;
  }

  /** Undefined if the disk is empty. */
  memberOf(name: string): MemberId | undefined {
    const identity = this.imageOf(name)?.identity;
    return identity && memberId(name, identity.incarnation);
  }

  /** Whether the disk of this member is in its place, with all that the member has written in this cluster. */
  isIntact(member: MemberId, clusterId: string): boolean {
    const name = nodeIdOf(member);
    if (this.memberOf(name) !== member || this.clusterOf(name) !== clusterId) return false;
    return this.imageOf(name)?.damage === undefined && !this.#copied.has(`${member} ${clusterId}`);
  }

  /** Puts another disk in place. The process must be down. */
  mount(name: string, image: MemoryImage): void {
    this.#cluster.disks.get(name)?.restore(image);
  }

  /** Overwrites the disk, which had data of `clusterId`, with an old copy of itself. The process must be down. */
  restoreCopy(name: string, copy: MemoryImage, clusterId: string | undefined = this.clusterOf(name)): void {
    this.mount(name, copy);
    const member = this.memberOf(name);
    if (member !== undefined) this.#copied.add(`${member} ${clusterId}`);
  }
}
