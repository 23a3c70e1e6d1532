import { isJoint, nodeIdOf } from '../../../raft/index.ts';
import type { RandomStream } from '../../../src/testing/index.ts';
import type { MemoryImage } from '../../../storage/index.ts';
import { around, followPlan } from '../world/fault-plan.ts';
import { excuseQuickReturn } from './exceptions.ts';
import type { FleetSimulation } from './fleet-simulation.ts';

/** Disks that get lost and come back. A disk that comes back is the original, and only blank disks are copied. */
export class DiskFaults {
  readonly #fleet: FleetSimulation;
  /** The last copy of each disk that was made while its node was blank. */
  readonly #blankCopies = new Map<string, MemoryImage>();
  #foundersLostAt = Number.NEGATIVE_INFINITY;

  constructor(fleet: FleetSimulation) {
    this.#fleet = fleet;
    followPlan(fleet, {
      'empty-disks': { fault: ({ stream }) => this.lose(stream.pick(fleet.names), stream), every: around(25_000) },
      'lost-founders': { fault: ({ stream }) => this.#loseFounders(stream), every: around(40_000) },
      'blank-copies': [
        { fault: () => this.#copyBlankDisks(), every: around(200) },
        { fault: ({ stream }) => this.#restoreBlankCopy(stream.pick(fleet.names), stream), every: around(20_000) },
      ],
    });
  }

  /** The process starts again with an empty disk. */
  lose(name: string, stream: RandomStream): void {
    if (this.#fleet.isUp(name) && this.#fleet.mayLose(name)) this.#unmount([name], stream);
  }

  /** All founders lose their disks together, and mostly all others as well. What follows gets time to unfold. */
  #loseFounders(stream: RandomStream): void {
    const fleet = this.#fleet;
    if (fleet.now - this.#foundersLostAt < 120_000 && stream.chance(0.9)) return;
    this.#foundersLostAt = fleet.now;
    const isEverybody = stream.chance(0.75);
    fleet.journal.count('losses of all founders');
    this.#unmount(
      fleet.names.filter((name) => isEverybody || fleet.isFounder(name)),
      stream,
    );
  }

  #unmount(names: readonly string[], stream: RandomStream): void {
    const fleet = this.#fleet;
    const taken = new Map<string, MemoryImage>();
    for (const name of names) {
      if (this.#isBeingReplaced(name)) fleet.journal.count('disks lost during a replacement');
      fleet.faults.crash(name);
      const image = fleet.disks.imageOf(name);
      if (image?.identity !== undefined) taken.set(name, image);
      fleet.journal.count('lost disks', name);
      fleet.wipe(name);
      fleet.faults.stall(name, 0);
      fleet.faults.after(stream.exponential(1_500), () => fleet.restart(name));
    }
    if (!fleet.has('old-disks') || stream.chance(0.15)) return;
    if (names.length === 1) return this.#mountAfter(stream.logUniform(1_000, 40_000), taken, stream);
    // A new cluster takes about 25 seconds until its first grant.
    this.#mountAfter(
      stream.chance(0.15) ? stream.between(5_000, 30_000) : stream.between(30_000, 45_000),
      taken,
      stream,
    );
  }

  #mountAfter(ms: number, disks: ReadonlyMap<string, MemoryImage>, stream: RandomStream): void {
    const takenAt = this.#fleet.now;
    this.#fleet.faults.after(ms, () => {
      excuseQuickReturn(this.#fleet, disks, takenAt);
      this.#mountAgain(disks, stream);
    });
  }

  /** All or most of these disks come back, in place of those that are there now. Those may come back later, too. */
  #mountAgain(disks: ReadonlyMap<string, MemoryImage>, stream: RandomStream): void {
    const fleet = this.#fleet;
    const share = disks.size === 1 ? 1 : stream.pick([1, 1, 1, 0.5, 0.25, 0.25]);
    const taken = new Map<string, MemoryImage>();
    for (const [name, image] of disks) {
      if (!fleet.names.includes(name) || !stream.chance(share)) continue;
      if (disks.size === 1 && !this.#fleet.mayLose(name)) continue;
      fleet.faults.crash(name);
      const present = fleet.disks.imageOf(name);
      if (present?.identity !== undefined) taken.set(name, present);
      const isFormer = image.identity?.clusterId !== fleet.histories.at(-1)?.clusterId;
      fleet.journal.count(isFormer ? 'disks of a former cluster returned' : 'original disks returned', name);
      fleet.oracle.hasOldDisks ||= fleet.histories.length > 1;
      fleet.wipe(name);
      fleet.disks.mount(name, image);
      fleet.faults.after(stream.exponential(1_500), () => fleet.restart(name));
    }
    if (stream.chance(0.2)) this.#mountAfter(stream.between(5_000, 50_000), taken, stream);
  }

  #copyBlankDisks(): void {
    const { names, disks } = this.#fleet;
    for (const name of names) {
      const image = disks.imageOf(name);
      if (image?.identity !== undefined && image.identity.clusterId === undefined) this.#blankCopies.set(name, image);
    }
  }

  /** Only once the node has served, because nobody can know a copy of a node that the cluster has not seen start. */
  #restoreBlankCopy(name: string, stream: RandomStream): void {
    const fleet = this.#fleet;
    const copy = this.#blankCopies.get(name);
    const isOfThisDisk = copy?.identity?.incarnation === fleet.disks.imageOf(name)?.identity?.incarnation;
    if (copy === undefined || !isOfThisDisk || !this.#fleet.mayLose(name)) return;
    if (!fleet.isUp(name) || !fleet.cluster.isAlive(name) || !fleet.cluster.runtime(name).isReady) return;
    this.#blankCopies.delete(name);
    fleet.faults.crash(name);
    fleet.journal.count('blank copies returned', name);
    const clusterId = fleet.disks.clusterOf(name);
    fleet.wipe(name);
    fleet.disks.restoreCopy(name, copy, clusterId);
    fleet.faults.after(stream.exponential(1_500), () => fleet.restart(name));
  }

  /** Whether a new disk of this name is on its way to the vote of an earlier one. */
  #isBeingReplaced(name: string): boolean {
    const { disks, histories } = this.#fleet;
    const member = disks.memberOf(name);
    return histories
      .flatMap(({ configurations }) => configurations)
      .some((configuration) => {
        const { voters, outgoing, learners } = configuration;
        if (learners.some(({ id, replaces }) => id === member && replaces !== undefined)) return true;
        const isNew = isJoint(configuration) && voters.some(({ id }) => id === member);
        return isNew && outgoing.some(({ id }) => id !== member && nodeIdOf(id) === name);
      });
  }
}
