import { type CoreStatus, type Effects, membersOf, nodeIdOf } from '../../../raft/index.ts';
import { decodeBatch } from '../../../src/node/state/batch-codec.ts';
import { RandomStream, type SimulatedCluster } from '../../../src/testing/index.ts';
import type { InvariantChecker } from '../invariant-checker.ts';
import { followLevelPlan } from '../level-plan.ts';

interface VersionChangesOptions {
  readonly seed: number;
  /** Whether there are nodes of an earlier version at all. */
  readonly areOn: boolean;
  /** Mean time between two requests that need the new level, in milliseconds. */
  readonly everyMs: number;
  /** How long the faults last. */
  readonly faultsMs: number;
}

/**
 * Starts some nodes with an earlier version, which changes at each restart, and asks for a feature that needs a new
 * level. N3: the level is raised only while the leader is connected to all members, and all of them know it.
 */
export class VersionChanges {
  readonly #cluster: SimulatedCluster;
  readonly #checker: InvariantChecker;
  readonly #options: VersionChangesOptions;
  readonly #stream: RandomStream;
  /** The highest level that the earlier version knows. */
  readonly #earlierMax: number;
  readonly #endRaises: () => void;
  #isOver = false;

  constructor(cluster: SimulatedCluster, checker: InvariantChecker, options: VersionChangesOptions) {
    this.#cluster = cluster;
    this.#checker = checker;
    this.#options = options;
    this.#stream = new RandomStream(options.seed, 'versions');
    const { seed, faultsMs: withinMs } = options;
    this.#earlierMax = this.#stream.pick([1, 5, 6]);
    this.#endRaises = followLevelPlan(cluster, { seed, withinMs, count: (event) => checker.count(event) });
    if (options.areOn) this.#requestLater();
  }

  /** Called before a process of the node starts. */
  starts(nodeId: string): void {
    if (!this.#options.areOn) return;
    // The earlier version would refuse the data, and its operator would start the newer one.
    const isRaised = (this.#cluster.disks.get(nodeId)?.image.identity?.level ?? 1) > this.#earlierMax;
    const isEarlier = this.#stream.chance(0.25) && !this.#isOver && !isRaised;
    if (isEarlier) this.#cluster.levelsOf.set(nodeId, { min: 1, max: this.#earlierMax });
    else this.#cluster.levelsOf.delete(nodeId);
  }

  isEarlier(nodeId: string): boolean {
    return this.#cluster.levelsOf.has(nodeId);
  }

  /** From here on, all nodes start with the newer version. */
  end(): void {
    this.#isOver = true;
    this.#endRaises();
  }

  /** Called with everything that the core of a node asks for. */
  asked(nodeId: string, { persist }: Effects, { role, configuration }: CoreStatus): void {
    if (!this.#options.areOn || role !== 'leader') return;
    const entries = persist?.write.entries.filter(({ kind }) => kind === 'commands') ?? [];
    const commands = entries.flatMap(({ payload }) => decodeBatch(payload).commands);
    const levels = commands.flatMap((command) => (command.kind === 'raise-level' ? [command.level] : []));
    if (levels.length === 0) return;
    this.#checker.count('raised levels');
    for (const { id } of membersOf(configuration)) {
      const member = nodeIdOf(id);
      this.#checker.assert(
        member === nodeId || this.#mayKnow(nodeId, member, Math.max(...levels)),
        'N3',
        () => `${nodeId} raises the level, but ${member} is not connected or does not know it`,
      );
    }
  }

  /** The leader does not know yet that a connection has just broken, or it connects to the new address of a member. */
  #mayKnow(leader: string, member: string, level: number): boolean {
    const process = this.#cluster.processes.get(leader);
    const other = this.#cluster.processes.get(member);
    const hasMoved = other?.isAlive === true && other.address !== `${member}:7400`;
    const levels = (process?.links.get(member) ?? (hasMoved ? other : undefined))?.runtime.status().levels;
    const isLate = process?.breaking.has(member) === true || process?.redialled.has(member) === true;
    return isLate || (levels !== undefined && levels.max >= level);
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
