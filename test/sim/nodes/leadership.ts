import type { AdminOutcome } from '../../../src/gateway/index.ts';
import { RandomStream } from '../../../src/testing/index.ts';
import type { NodeSimulation } from './node-simulation.ts';

/** Mean time between two requests of the operator, in election timeouts. */
const requestEvery = 1.5;

/** Longer than a transfer that was asked for can take, in election timeouts. */
const transferTimeouts = 5;

/** Longer than the longest pause of a node whose successors did not last, in election timeouts. */
const handOnTimeouts = 400;

/**
 * Gives some or all nodes the option `avoidLeadership`, and plays an operator who transfers leadership while faults occur.
 * L10: after the faults, a node with the option leads only if all voters have it. That the leader then stays is L4.
 */
export class Leadership {
  readonly #simulation: NodeSimulation;
  readonly #stream: RandomStream;
  readonly #avoiding: readonly string[];

  constructor(simulation: NodeSimulation) {
    const { seed, faults } = simulation.conditions;
    this.#simulation = simulation;
    this.#stream = new RandomStream(seed, 'leadership');
    const share = this.#stream.pick([0.35, 0.7, 1]);
    const drawn = simulation.nodeIds.filter(() => this.#stream.chance(share));
    this.#avoiding = faults.includes('avoided-leadership') ? drawn : [];
    if (faults.includes('leader-transfers')) this.#requestLater();
  }

  /** Called before a process of the node starts. An earlier version does not have the option. */
  starts(nodeId: string): void {
    const { cluster, versionChanges } = this.#simulation;
    if (this.#avoiding.includes(nodeId) && !versionChanges.isEarlier(nodeId)) cluster.avoidingLeadership.add(nodeId);
    else cluster.avoidingLeadership.delete(nodeId);
  }

  /** Called for each log line of a node. */
  logged(text: string): void {
    if (text.includes('because it avoids leadership')) this.#simulation.count('avoided leaderships');
    if (/hands leadership to .*, because it has /.test(text)) this.#simulation.count('transfers for sickness');
    if (text.includes('because it has a broken link')) this.#simulation.count('transfers for a member that is cut off');
    if (text.includes('avoids leadership, but')) this.#simulation.count('leaderships that nobody takes');
  }

  /** Runs until leadership has no reason to move any more. Call it when all nodes serve again. */
  awaitRest(): void {
    const simulation = this.#simulation;
    const { cluster, conditions, checker } = simulation;
    const { electionTimeoutMs } = conditions.timings;
    if (conditions.faults.includes('leader-transfers')) simulation.run(transferTimeouts * electionTimeoutMs);
    if (this.#avoiding.length === 0) return;
    const isAtRest = simulation.run(handOnTimeouts * electionTimeoutMs, () => this.#isLeaderRight());
    checker.assert(isAtRest, 'L10', () => `${cluster.leader()} avoids leadership, and still leads`);
  }

  /** Whether this leader may still hand on, because the policy can give a vote to a standby without the option. */
  mayMoveFrom(leader: string | undefined): boolean {
    const { cluster, nodeIds } = this.#simulation;
    const avoids = (nodeId: string): boolean => cluster.avoidingLeadership.has(nodeId);
    return leader !== undefined && avoids(leader) && !nodeIds.every(avoids);
  }

  #isLeaderRight(): boolean {
    const { cluster } = this.#simulation;
    const leader = cluster.leader();
    if (leader === undefined) return false;
    const avoids = (nodeId: string): boolean => cluster.avoidingLeadership.has(nodeId);
    const { members } = cluster.runtime(leader).status();
    return !avoids(leader) || members.every(({ id, voter }) => !voter || avoids(id));
  }

  #requestLater(): void {
    const { cluster, conditions } = this.#simulation;
    cluster.time.at(this.#stream.exponential(requestEvery * conditions.timings.electionTimeoutMs), () => {
      if (this.#simulation.isOver) return;
      this.#request();
      this.#requestLater();
    });
  }

  /** Asks any node, for any successor or none. */
  #request(): void {
    const simulation = this.#simulation;
    const { cluster, nodeIds, versionChanges } = simulation;
    const at = this.#stream.pick(nodeIds);
    const to = this.#stream.chance(0.5) ? this.#stream.pick(nodeIds) : undefined;
    if (!cluster.isAlive(at) || cluster.clock(at).isStopped || versionChanges.isEarlier(at)) return;
    const runtime = cluster.runtime(at);
    const { leader, term } = runtime.status();
    if (leader === undefined || leader === to) return;
    simulation.trace(at, `is asked to transfer leadership to ${to ?? 'anybody'}`);
    runtime.administer({ kind: 'transfer', term, to }, (outcome) => this.#answered(outcome));
  }

  #answered(outcome: AdminOutcome): void {
    if (outcome.ok) this.#simulation.count('leader transfers');
    else if (outcome.failure.code !== 'CONNECTION') this.#simulation.count('refused leader transfers');
  }
}
