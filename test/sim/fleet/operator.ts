import { RandomStream } from '../../../src/testing/index.ts';
import type { FleetSimulation } from './fleet-simulation.ts';

/** How long a cluster must have had a leader before the disks of others are emptied, in virtual milliseconds. */
const stableMs = 15_000;

/** After this time without a leader, the log of a founder whose files have vanished has asked for a restart. */
const strandedMs = 45_000;

/**
 * Does what docs/fleets.md and the logs ask of a person after the faults, and no more. A fleet whose newest cluster can have
 * a majority, or whose founders have all lost their disks and may found another, must get a leader without help. Only a founder
 * whose files have vanished while it ran is restarted.
 */
export class Operator {
  readonly #fleet: FleetSimulation;
  /** How long the operator waits for a leader; undefined if the fleet needs no help with that. */
  #intervenesAfterMs: number | undefined;
  #ledAt: number;
  #leaderlessAt: number;

  constructor(fleet: FleetSimulation) {
    this.#fleet = fleet;
    this.#ledAt = fleet.now;
    this.#leaderlessAt = fleet.now;
    const newest = fleet.mountedClusters.at(-1);
    const hasGranted = newest !== undefined && fleet.oracle.clusterIds.includes(newest.clusterId);
    if (hasGranted && fleet.isViable(newest)) return;
    this.#bringBackFounders();
    const areAllEmpty = Object.keys(fleet.founders)
      .map((name) => fleet.disks.imageOf(name))
      .every((image) => image?.identity?.clusterId === undefined && image?.damage === undefined);
    if ((areAllEmpty && !fleet.isFounded) || (newest !== undefined && fleet.isViable(newest))) return;
    this.#intervenesAfterMs = new RandomStream(fleet.options.seed, 'operator of a fleet').pick([
      20_000, 20_000, 150_000,
    ]);
  }

  /** Call it every second. */
  act(): void {
    const fleet = this.#fleet;
    if (fleet.leader() === undefined) this.#leaderlessAt = fleet.now;
    else this.#ledAt = fleet.now;
    if (fleet.now - this.#leaderlessAt >= stableMs) this.#emptyFormerDisks();
    if (fleet.now - this.#ledAt >= strandedMs) this.#restartStranded();
    if (this.#intervenesAfterMs === undefined || fleet.now - this.#ledAt < this.#intervenesAfterMs) return;
    this.#intervenesAfterMs = undefined;
    fleet.journal.count('lost clusters emptied by the operator', fleet.names.join(' '));
    fleet.isFounded = false;
    this.#restartEmpty(fleet.names);
  }

  /** No cluster is founded without all of them. */
  #bringBackFounders(): void {
    const fleet = this.#fleet;
    const missing = Object.keys(fleet.founders).filter((name) => !fleet.names.includes(name));
    fleet.nodeIds = [...missing, ...fleet.names];
    this.#restartEmpty(missing);
  }

  #restartStranded(): void {
    const fleet = this.#fleet;
    const newest = fleet.mountedClusters.at(-1);
    if (fleet.isFounded || (newest !== undefined && fleet.isViable(newest))) return;
    for (const name of Object.keys(fleet.founders)) {
      if (!fleet.isUp(name) || fleet.processes.get(name)?.directory.hasVanishedFiles !== true) continue;
      fleet.journal.count('founders restarted after their files had vanished', name);
      fleet.kill(name);
      fleet.start(name);
    }
  }

  #emptyFormerDisks(): void {
    const fleet = this.#fleet;
    const names = fleet.names.filter((name) => fleet.processes.get(name)?.hasFormerData === true);
    for (const name of names) fleet.journal.count('former disks emptied by the operator', name);
    this.#restartEmpty(names);
  }

  #restartEmpty(names: readonly string[]): void {
    const fleet = this.#fleet;
    for (const name of names) {
      fleet.kill(name);
      fleet.wipe(name);
    }
    for (const name of names) fleet.start(name);
  }
}
