import { RandomStream } from '../../../src/testing/index.ts';
import { type LastingFault, lastingFaults } from '../world/faults.ts';
import type { NodeNemesis } from './nemesis.ts';
import type { NodeSimulation } from './node-simulation.ts';

/** The time for a grant: this many election timeouts, and at least `grantMs`. */
const grantTimeouts = 40;
const grantMs = 60_000;

/**
 * L7: a connected majority grants locks (G11). Only the smallest possible set of voters is healed. Each other node has a
 * fault that stays until one of the healed nodes has granted a lock.
 */
export class BareMajority {
  readonly #simulation: NodeSimulation;
  readonly #nemesis: NodeNemesis;
  readonly #stream: RandomStream;

  constructor(simulation: NodeSimulation, nemesis: NodeNemesis) {
    this.#simulation = simulation;
    this.#nemesis = nemesis;
    this.#stream = new RandomStream(simulation.conditions.seed, 'choice of the majority');
  }

  /** Call it at the moment when the nemesis has stopped. */
  async check(): Promise<void> {
    const simulation = this.#simulation;
    const { cluster, conditions, machines, nodeIds } = simulation;
    if (!conditions.faults.includes('bare-majority') || !machines.areQuorum(nodeIds)) return;
    const blocked = conditions.faults.includes('one-way-dialling') ? cluster.leader() : undefined;
    const majority = this.#chooseMajority(blocked);
    const others = nodeIds.filter((id) => !majority.includes(id));
    // Blank nodes found a cluster only together with all first members, or learn of it from one that has.
    const areBlank = majority.every((id) => cluster.disks.get(id)?.image.log === undefined);
    if (others.length === 0 || areBlank) return;
    const faults = new Map<string, LastingFault>(
      others.map((id) => [id, cluster.isAlive(id) ? this.#stream.pick(lastingFaults) : 'down']),
    );
    const isLeaderBlocked = blocked !== undefined && faults.has(blocked);
    if (isLeaderBlocked) faults.set(blocked, 'not to be dialled');
    const reached = majority.filter(() => this.#stream.chance(0.5));
    // An upgrade from 0.9.0 leaves no node of it running. As a leader, it would keep the level below that of sessions.
    const outdated = others.filter((id) => cluster.isAlive(id) && simulation.versionChanges.isEarlier(id));
    for (const nodeId of [...majority, ...outdated]) this.#nemesis.revive(nodeId);
    let isGranted = false;
    const granted = (): void => {
      isGranted = true;
    };
    // Nobody else uses this lock.
    for (const nodeId of majority) simulation.workers.get(nodeId)?.acquireOnce(conditions.locks + 1, granted);
    const ms = this.#nemesis.hangsMs + Math.max(grantMs, grantTimeouts * conditions.timings.electionTimeoutMs);
    for (const [nodeId, fault] of faults) simulation.faults.impose(nodeId, fault, reached);
    // A change of members that was under way can take the majority from these nodes.
    const isOver = await simulation.pass(ms, () => isGranted || !machines.areQuorum(majority));
    const text = (): string =>
      `${majority.join(' and ')} grant nothing within ${ms.toFixed(0)} ms: ${[...faults].join('; ')}`;
    simulation.checker.assert(isOver, 'L7', text);
    if (isGranted) simulation.count('grants by a bare majority');
    if (isGranted && isLeaderBlocked) simulation.count('grants beside a leader that cannot be dialled');
    simulation.faults.heal();
    for (const [nodeId, fault] of faults) if (fault === 'hanging disk') simulation.kill(nodeId);
  }

  /**
   * In half of the runs it prefers the nodes with the oldest data, which have the most trouble. `unwanted` is left out if
   * possible.
   */
  #chooseMajority(unwanted: string | undefined): readonly string[] {
    const { cluster, machines, nodeIds } = this.#simulation;
    const prefersOld = this.#stream.chance(0.5);
    const ranked = nodeIds.map((id) => {
      const term = prefersOld ? (cluster.disks.get(id)?.image.log?.hardState.term ?? 0) : 0;
      return { id, rank: id === unwanted ? Number.POSITIVE_INFINITY : term + this.#stream.unit() };
    });
    let majority = nodeIds;
    for (const { id } of ranked.sort((one, other) => other.rank - one.rank)) {
      const fewer = majority.filter((other) => other !== id);
      if (machines.areQuorum(fewer)) majority = fewer;
    }
    return majority;
  }
}
