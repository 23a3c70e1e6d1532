import { type CoreStatus, type Effects, membersOf, nodeIdOf } from '../../../raft/index.ts';
import { decodeBatch } from '../../../src/node/state/batch-codec.ts';
import { RandomStream, type SimulatedCluster } from '../../../src/testing/index.ts';
import type { InvariantChecker } from '../invariant-checker.ts';

interface VersionChangesOptions {
  readonly seed: number;
  /** Whether there are nodes of an earlier version at all. */
  readonly areOn: boolean;
  /** Mean time between two requests that need the new level, in milliseconds. */
  readonly everyMs: number;
}

/** An earlier version, which knows only the first feature level. */
const earlier = { min: 1, max: 1 };

/**
 * Starts some nodes with an earlier version, which changes at each restart, and asks for a feature that needs a new
 * level. N3: the level is raised only while the leader is connected to all members, and all of them know it.
 */
export class VersionChanges {
  readonly #cluster: SimulatedCluster;
  readonly #checker: InvariantChecker;
  readonly #options: VersionChangesOptions;
  readonly #stream: RandomStream;
  #isOver = false;

  constructor(cluster: SimulatedCluster, checker: InvariantChecker, options: VersionChangesOptions) {
    this.#cluster = cluster;
    this.#checker = checker;
    this.#options = options;
    this.#stream = new RandomStream(options.seed, 'versions');
    if (options.areOn) this.#requestLater();
  }

  /** Called before a process of the node starts. */
  starts(nodeId: string): void {
    if (!this.#options.areOn) return;
    // The earlier version would refuse the data, and its operator would start the newer one.
    const isRaised = this.#cluster.disks.get(nodeId)?.image.identity?.level !== undefined;
    const isEarlier = this.#stream.chance(0.25) && !this.#isOver && !isRaised;
    if (isEarlier) this.#cluster.levelsOf.set(nodeId, earlier);
    else this.#cluster.levelsOf.delete(nodeId);
  }

  isEarlier(nodeId: string): boolean {
    return this.#cluster.levelsOf.has(nodeId);
  }

  /** From here on, all nodes start with the newer version. */
  end(): void {
    this.#isOver = true;
  }

  /** Called with everything that the core of a node asks for. */
  asked(nodeId: string, { persist }: Effects, { role, configuration }: CoreStatus): void {
    if (!this.#options.areOn || role !== 'leader') return;
    const entries = persist?.write.entries.filter(({ kind }) => kind === 'commands') ?? [];
    const commands = entries.flatMap(({ payload }) => decodeBatch(payload).commands);
    if (!commands.some(({ kind }) => kind === 'raise-level')) return;
    this.#checker.count('raised levels');
    for (const { id } of membersOf(configuration)) {
      const member = nodeIdOf(id);
      this.#checker.assert(
        member === nodeId || this.#mayKnow(nodeId, member),
        'N3',
        () => `${nodeId} raises the level, but ${member} is not connected or does not know it`,
      );
    }
  }

  /** The leader does not know yet that a connection has just broken, or it connects to the new address of a member. */
  #mayKnow(leader: string, member: string): boolean {
    const process = this.#cluster.processes.get(leader);
    const other = this.#cluster.processes.get(member);
    const hasMoved = other?.isAlive === true && other.address !== `${member}:7400`;
    const levels = (process?.links.get(member) ?? (hasMoved ? other : undefined))?.runtime.status().levels;
    const isLate = process?.breaking.has(member) === true || process?.redialled.has(member) === true;
    return isLate || (levels !== undefined && levels.max > earlier.max);
  }

  #requestLater(): void {
    this.#cluster.time.at(this.#stream.exponential(this.#options.everyMs), () => {
      if (this.#isOver) return;
      const able = Object.keys(this.#cluster.members).filter((id) => this.#cluster.isAlive(id) && !this.isEarlier(id));
      const above = this.#stream.int(1, 1_000);
      if (able.length > 0)
        this.#cluster.runtime(this.#stream.pick(able)).administer({ kind: 'tokens', above }, () => {});
      this.#requestLater();
    });
  }
}
