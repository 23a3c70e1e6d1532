import { type CoreStatus, type Effects, membersOf, nodeIdOf } from '../../../raft/index.ts';
import { type Command, firstLevel, servedLevel } from '../../../src/commands/index.ts';
import type { AdminRequest } from '../../../src/gateway/index.ts';
import { decodeBatch } from '../../../src/node/state/batch-codec.ts';
import { RandomStream, type SimulatedCluster } from '../../../src/testing/index.ts';
import type { Model } from '../../table/model/model.ts';
import type { InvariantChecker } from '../invariant-checker.ts';

interface VersionChangesOptions {
  readonly seed: number;
  /** Whether there are nodes of an earlier release at all. */
  readonly areOn: boolean;
  /** Mean time between two requests that need a higher level, in milliseconds. */
  readonly everyMs: number;
  /** How long the faults last. */
  readonly faultsMs: number;
}

/**
 * Begins a cluster with nodes that behave like release 0.9.0, and so stay below the level of sessions. From some moment on, each
 * restart upgrades a node or rolls it back. Under an earlier leader, a raise goes as it will for each future level.
 */
export class VersionChanges {
  readonly #cluster: SimulatedCluster;
  readonly #checker: InvariantChecker;
  readonly #options: VersionChangesOptions;
  readonly #stream: RandomStream;
  readonly #upgradeAt: number;
  readonly #earlier = new Set<string>();
  /** The nonces of the sessions that processes of earlier releases have asked for. */
  readonly #earlierNonces = new Set<string>();
  #isOver = false;

  constructor(cluster: SimulatedCluster, checker: InvariantChecker, options: VersionChangesOptions) {
    this.#cluster = cluster;
    this.#checker = checker;
    this.#options = options;
    this.#stream = new RandomStream(options.seed, 'versions');
    this.#upgradeAt = this.#stream.chance(0.3) ? 0 : this.#stream.between(0, options.faultsMs / 2);
    cluster.servedLevelOf = (nodeId) => (this.isEarlier(nodeId) ? firstLevel : undefined);
    if (options.areOn) this.#requestLater();
  }

  /** Called before a process of the node starts. */
  starts(nodeId: string): void {
    const { time } = this.#cluster;
    this.#earlier.delete(nodeId);
    if (!this.#options.areOn || this.#isOver || (time.now >= this.#upgradeAt && this.#stream.chance(0.5))) return;
    this.#earlier.add(nodeId);
  }

  /** Called when that process has started. */
  started(nodeId: string): void {
    if (!this.isEarlier(nodeId)) return;
    const runtime = this.#cluster.runtime(nodeId);
    const open = runtime.open.bind(runtime);
    runtime.open = (request, ...rest) => {
      if (request.isHome) this.#earlierNonces.add(request.nonce);
      open(request, ...rest);
    };
  }

  isEarlier(nodeId: string): boolean {
    return this.#earlier.has(nodeId);
  }

  /** From here on, all nodes start with this release. */
  end(): void {
    this.#isOver = true;
  }

  /** N5. Called for each command that the cluster executes, with the model of the table before it. */
  executed(command: Command, before: Pick<Model, 'level' | 'claims'>): void {
    if (before.level >= servedLevel) return;
    if (command.kind === 'raise-level' && command.level >= servedLevel && before.claims.length > 0)
      this.#checker.count('raises while locks are held');
    if (command.kind !== 'open') return;
    const isEarlier = this.#earlierNonces.has(command.nonce);
    this.#checker.assert(isEarlier, 'N5', () => `${command.label} gets a session at level ${before.level}`);
  }

  /** N3. Called with everything that the core of a node asks for. */
  asked(nodeId: string, { persist }: Effects, { role, term, configuration }: CoreStatus): void {
    if (!this.#options.areOn || role !== 'leader') return;
    const entries = persist?.write.entries.filter((entry) => entry.kind === 'commands' && entry.term === term) ?? [];
    const commands = entries.flatMap(({ payload }) => decodeBatch(payload).commands);
    const levels = commands.flatMap((command) => (command.kind === 'raise-level' ? [command.level] : []));
    if (!this.isEarlier(nodeId) && this.#cluster.runtime(nodeId).level < servedLevel) {
      const isOnlyRaise = levels.length === commands.length && levels.every((level) => level === servedLevel);
      this.#checker.assert(isOnlyRaise, 'N3', () => `${nodeId} logs another command before level ${servedLevel}`);
    }
    if (levels.length === 0) return;
    const level = Math.max(...levels);
    const others = membersOf(configuration).map(({ id }) => nodeIdOf(id));
    const doubtful = others.filter((member) => member !== nodeId && !this.#mayKnow(nodeId, member, level));
    if (!this.isEarlier(nodeId)) {
      if (doubtful.length > 0) this.#checker.count('raises by an upgraded leader while a member is away');
      return;
    }
    this.#checker.count(level < servedLevel ? 'raises to a lower level' : 'raises by a leader of 0.9.0 for sessions');
    this.#checker.assert(
      doubtful.length === 0,
      'N3',
      () => `${nodeId} raises the level without ${doubtful.join(', ')}`,
    );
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
      const able = Object.keys(this.#cluster.members).filter((id) => this.#cluster.isAlive(id));
      const request: AdminRequest = this.#stream.chance(0.5)
        ? { kind: 'tokens', above: this.#stream.int(1, 1_000) }
        : { kind: 'need-level', level: this.#stream.int(firstLevel, servedLevel) };
      if (able.length > 0) this.#cluster.runtime(this.#stream.pick(able)).administer(request, () => {});
      this.#requestLater();
    });
  }
}
