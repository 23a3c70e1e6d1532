import type { Workloads } from '../workloads/workloads.ts';
import { AddressCheck } from './address-check.ts';
import { MemberRecovery } from './member-recovery.ts';
import type { NodeNemesis } from './nemesis.ts';
import type { NodeSimulation } from './node-simulation.ts';
import { readmit } from './readmission.ts';

/** Timeouts for the recovery, in election timeouts. */
const timeoutsMax = { leader: 40, agreement: 60 };

/** For all new and replaced members. It is enough to replay a long log with one entry for each round trip. */
const admissionMs = 15 * 60_000;

const acquireMs = 60_000;

/** If the limit of uncommitted entries is low, it takes long to process all requests. */
const answerMs = 60_000;

/** Longer than the longest time after which a leader records the new address of a node that moved often. */
const addressMs = 60_000;

/** Time between requests for the same replacement. */
const askAgainMs = 5_000;

/**
 * Checks the rules after the last fault: all nodes run or are replaced, the leader stays (L1, L4), all tables agree
 * (L2), each process can acquire each lock (L3), all know the current addresses (L6), and no hold, waiter or request
 * remains (O4, L5).
 */
export class Recovery {
  readonly #simulation: NodeSimulation;
  readonly #nemesis: NodeNemesis;

  constructor(simulation: NodeSimulation, nemesis: NodeNemesis) {
    this.#simulation = simulation;
    this.#nemesis = nemesis;
  }

  async check(workloads?: Workloads): Promise<void> {
    const simulation = this.#simulation;
    const { machines, nodeIds, conditions } = simulation;
    // Writes that are hanging need some more time.
    await simulation.pass(this.#nemesis.hangsMs);
    for (const nodeId of nodeIds) if (!machines.absent.has(nodeId)) this.#nemesis.revive(nodeId);
    if (this.#canOutrunLearners()) workloads?.stop();
    if (conditions.administration === undefined) await this.#recoverFirstMembers();
    else if (!(await this.#recoverChangedMembers())) return simulation.count('lost majorities');
    await this.#await('L1', timeoutsMax.leader, 'not all nodes serve', () => this.#serve(simulation.nodeIds));
    await simulation.leadership.awaitRest();
    workloads?.stop();
    simulation.restartClientsOfAbandonedFoundings();
    await this.#acquireAllLocks();
    const leader = simulation.cluster.leader();
    const term = this.#term();
    await workloads?.expectEnds();
    await this.#await('L2', timeoutsMax.agreement, 'the tables do not agree', () => this.#tablesAgree());
    const addresses = new AddressCheck(simulation);
    await this.#awaitMs('L6', addressMs, 'not everybody knows the addresses of the nodes', () => addresses.holds());
    await this.#awaitMs(
      'O4',
      4 * simulation.conditions.ttl + 10_000,
      'a hold, a waiter or a result is left over',
      () => this.#simulation.isClear,
    );
    await this.#awaitMs('L5', answerMs, 'somebody still waits for an answer', () => this.#isIdle());
    simulation.lockChecker.checkAtEnd();
    const isStable = simulation.cluster.leader() === leader && this.#term() === term;
    simulation.checker.assert(
      isStable || simulation.leadership.mayMoveFrom(leader),
      'L4',
      () => `${leader} led in ${term}, ${simulation.cluster.leader()} in ${this.#term()}`,
    );
  }

  /** A learner that gets one entry for each round trip may never catch up under load. */
  #canOutrunLearners(): boolean {
    const { appendEntriesMax, appendBytesMax, inflightMessagesMax, inflightBytesMax } =
      this.#simulation.conditions.limits.core;
    return Math.min(appendEntriesMax, appendBytesMax) === 1 && Math.min(inflightMessagesMax, inflightBytesMax) === 1;
  }

  async #awaitLeader(): Promise<void> {
    const { cluster, conditions } = this.#simulation;
    const ms = 5_000 + 10 * conditions.timings.electionTimeoutMs;
    const hasLeader = (): boolean => cluster.leader() !== undefined;
    if (await this.#simulation.pass(ms, hasLeader)) return;
    const isWiped = this.#wipeBeforeFounding();
    if (isWiped && (await this.#simulation.pass(ms, hasLeader))) return;
    const isRestarted = this.#restartAsAdvised();
    this.#simulation.checker.assert(isRestarted, 'L1', () => `nobody leads within ${ms.toFixed(0)} ms`);
    await this.#awaitMs('L1', ms, 'nobody leads after the advised restarts', hasLeader);
  }

  /**
   * The first start needs all first members. If one is quarantined before there is a cluster, the operator starts it
   * with an empty disk. Returns false if anything is committed, or there is no such node.
   */
  #wipeBeforeFounding(): boolean {
    const { cluster, machines, checker, mayFail, nodeIds, conditions } = this.#simulation;
    if (checker.committedIndex > 0) return false;
    const damaged = nodeIds.slice(0, conditions.nodes).filter((id) => machines.damaged.has(id));
    for (const nodeId of damaged) {
      this.#simulation.kill(nodeId);
      cluster.disks.get(nodeId)?.wipe();
      cluster.joining.delete(nodeId);
      machines.damaged.delete(nodeId);
      mayFail.delete(nodeId);
      this.#nemesis.revive(nodeId);
    }
    return damaged.length > 0;
  }

  /**
   * A blank node that has met two disks of another first member cannot know that the first is gone. Its status asks the
   * operator for a restart. Returns false if no node asks for one.
   */
  #restartAsAdvised(): boolean {
    const { cluster, nodeIds } = this.#simulation;
    const reasons = nodeIds.filter((id) => cluster.isAlive(id)).map((id) => cluster.runtime(id).status().reason);
    const advised = nodeIds.filter((id) => reasons.some((reason) => reason?.includes(`is gone, restart ${id}`)));
    for (const nodeId of advised) {
      this.#simulation.count('advised restarts');
      this.#simulation.kill(nodeId);
      this.#nemesis.revive(nodeId);
    }
    return advised.length > 0;
  }

  async #recoverFirstMembers(): Promise<void> {
    const { nodeIds, machines } = this.#simulation;
    const sound = nodeIds.filter((id) => !machines.damaged.has(id));
    await this.#awaitLeader();
    await this.#await('L1', timeoutsMax.leader, 'not all sound nodes serve', () => this.#serve(sound));
    await this.#replace([...machines.damaged]);
  }

  /**
   * Returns false if the majority is lost. A disk is lost only if the cluster can spare it, but a leader that has not
   * noticed the loss yet can choose voters that cannot.
   */
  async #recoverChangedMembers(): Promise<boolean> {
    const { machines, nodeIds, memberChecker } = this.#simulation;
    const members = new MemberRecovery(this.#simulation);
    await members.awaitPolicy();
    const absent = [...machines.absent];
    machines.absent.clear();
    for (const nodeId of absent) this.#nemesis.revive(nodeId);
    if (memberChecker.history.current !== undefined && !machines.areQuorum(nodeIds)) return false;
    await this.#awaitLeader();
    return members.admitAll(admissionMs);
  }

  /**
   * Replaces nodes with damaged data, which get empty disks. An unfinished replacement can block the others, so all are
   * requested repeatedly.
   */
  async #replace(nodeIds: readonly string[]): Promise<void> {
    const { cluster, mayFail } = this.#simulation;
    const missing = new Set(nodeIds);
    for (const nodeId of nodeIds) {
      this.#simulation.kill(nodeId);
      cluster.disks.get(nodeId)?.wipe();
      mayFail.delete(nodeId);
      this.#simulation.start(nodeId);
    }
    let askedAt = Number.NEGATIVE_INFINITY;
    const areReplaced = (): boolean => {
      const leader = cluster.leader();
      // The leader may know only the former incarnation of an empty node. Then the request has no effect and must be
      // repeated.
      if (leader !== undefined && cluster.time.now - askedAt > askAgainMs) {
        askedAt = cluster.time.now;
        for (const nodeId of missing) readmit(this.#simulation, nodeId, { at: leader });
      }
      // The answer of the leader may get lost. A node that is ready was replaced.
      for (const nodeId of missing) {
        if (cluster.runtime(nodeId).isReady && missing.delete(nodeId)) this.#simulation.count('replacements');
      }
      return missing.size === 0;
    };
    await this.#awaitMs('L3', admissionMs, `${nodeIds.join(' and ')} are not replaced`, areReplaced);
  }

  #serve(nodeIds: readonly string[]): boolean {
    const { cluster } = this.#simulation;
    const leader = cluster.leader();
    return leader !== undefined && nodeIds.every((id) => cluster.isAlive(id) && cluster.runtime(id).isReady);
  }

  /** Each worker acquires each lock once. */
  async #acquireAllLocks(): Promise<void> {
    const { workers, conditions } = this.#simulation;
    let missing = 0;
    for (const worker of workers.values()) {
      for (let at = 1; at <= conditions.locks; at += 1) {
        missing += 1;
        worker.acquireOnce(at, () => {
          missing -= 1;
        });
      }
    }
    const [first] = workers.values();
    // Sticky holds without a session would block the other workers for ever.
    first?.clear(() => missing === 0 && this.#simulation.isClear);
    await this.#awaitMs('L3', acquireMs + 6 * conditions.ttl, 'not everybody gets every lock', () => missing === 0);
  }

  #tablesAgree(): boolean {
    const { cluster, nodeIds } = this.#simulation;
    return new Set(nodeIds.map((id) => JSON.stringify(cluster.runtime(id).digest()))).size === 1;
  }

  #isIdle(): boolean {
    return [...this.#simulation.workers.values()].every((worker) => worker.isIdle);
  }

  #term(): number {
    const { cluster, nodeIds } = this.#simulation;
    return Math.max(...nodeIds.map((id) => cluster.runtime(id).status().term));
  }

  async #await(rule: string, timeouts: number, problem: string, holds: () => boolean): Promise<void> {
    await this.#awaitMs(rule, this.#msOf(timeouts), problem, holds);
  }

  #msOf(timeouts: number): number {
    return Math.max(answerMs, this.#simulation.conditions.timings.electionTimeoutMs * timeouts);
  }

  async #awaitMs(rule: string, ms: number, problem: string, holds: () => boolean): Promise<void> {
    const isThere = await this.#simulation.pass(ms, holds);
    this.#simulation.checker.assert(isThere, rule, () => `${problem} within ${ms.toFixed(0)} ms`);
  }
}
