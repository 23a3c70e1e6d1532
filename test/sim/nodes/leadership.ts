import { sicknessCauseIn } from '../../../src/gateway/frozen-texts.ts';
import { scaleMsOf } from '../../../src/node/health/thresholds.ts';
import { RandomStream } from '../../../src/testing/index.ts';
import { catalogue } from '../world/catalogue.ts';
import { around, followPlan } from '../world/fault-plan.ts';
import type { NodeSimulation } from './node-simulation.ts';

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
  readonly #avoiding: readonly string[];

  constructor(simulation: NodeSimulation) {
    const { seed, faults, timings } = simulation.conditions;
    this.#simulation = simulation;
    const stream = new RandomStream(seed, 'leadership');
    const share = stream.pick([0.35, 0.7, 1]);
    const drawn = simulation.nodeIds.filter(() => stream.chance(share));
    this.#avoiding = faults.includes('avoided-leadership') ? drawn : [];
    const victim = (): string | undefined => {
      const nodeId = stream.pick(simulation.nodeIds);
      return simulation.versionChanges.isEarlier(nodeId) ? undefined : nodeId;
    };
    const every = around(1.5 * timings.electionTimeoutMs);
    followPlan(simulation, { 'leader-transfers': { fault: catalogue.transfer, every, victim, stream } });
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
  async awaitRest(): Promise<void> {
    const simulation = this.#simulation;
    const { cluster, conditions, checker } = simulation;
    const { electionTimeoutMs } = conditions.timings;
    const transferMs = transferTimeouts * electionTimeoutMs;
    if (conditions.faults.includes('leader-transfers')) await simulation.pass(transferMs);
    // An operator, or a member that was cut off, may have asked for a transfer in a message that the faults have delayed.
    const leftMs = simulation.links.formerRequestAt + transferMs - cluster.time.now;
    if (leftMs > 0) await simulation.pass(leftMs);
    // A leader that the faults have made slow looks for a successor until it has measured four short delays in a row.
    if (this.#hasLeaderSlowLinks()) await simulation.pass(2 * scaleMsOf(electionTimeoutMs) + transferMs);
    if (this.#avoiding.length === 0) return;
    const isAtRest = await simulation.pass(handOnTimeouts * electionTimeoutMs, () => this.#isLeaderRight());
    checker.assert(isAtRest, 'L10', () => `${cluster.leader()} avoids leadership, and still leads`);
  }

  /** Whether this leader may still hand on, because the policy can give a vote to a standby without the option. */
  mayMoveFrom(leader: string | undefined): boolean {
    const { cluster, nodeIds } = this.#simulation;
    const avoids = (nodeId: string): boolean => cluster.avoidingLeadership.has(nodeId);
    return leader !== undefined && avoids(leader) && !nodeIds.every(avoids);
  }

  #hasLeaderSlowLinks(): boolean {
    const { cluster } = this.#simulation;
    const leader = cluster.leader();
    return leader !== undefined && sicknessCauseIn(cluster.runtime(leader).status().sickness) === 'links';
  }

  #isLeaderRight(): boolean {
    const { cluster } = this.#simulation;
    const leader = cluster.leader();
    if (leader === undefined) return false;
    const avoids = (nodeId: string): boolean => cluster.avoidingLeadership.has(nodeId);
    const { members } = cluster.runtime(leader).status();
    return !avoids(leader) || members.every(({ id, voter }) => !voter || avoids(id));
  }
}
