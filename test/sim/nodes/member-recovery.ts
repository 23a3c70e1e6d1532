import { type Configuration, isJoint, type MemberId, membersOf, nodeIdOf } from '../../../raft/index.ts';
import { deadAfterMs } from './member-conditions.ts';
import { type Change, named } from './member-effects.ts';
import { requestChange } from './member-requests.ts';
import type { NodeSimulation } from './node-simulation.ts';

/** Enough for an abandoned replacement to end, and for several automatic changes with their pauses. */
const automaticMs = 8 * deadAfterMs;

/** The recovery of the members in a run with an administrator: first by the policy alone, and then by hand. */
export class MemberRecovery {
  readonly #simulation: NodeSimulation;
  /** Nodes that were started with the addresses that were right during the recovery. */
  readonly #restarted = new Set<string>();
  #isQuiet = false;

  constructor(simulation: NodeSimulation) {
    this.#simulation = simulation;
  }

  /** L8: while lost and absent machines stay away, the leader gives votes to standbys as far as the policy says. */
  async awaitPolicy(): Promise<void> {
    const simulation = this.#simulation;
    const { machines, nodeIds, conditions } = simulation;
    if (conditions.administration?.hasLongTimeouts !== true) return;
    if (this.#dueChange() !== undefined) simulation.count('policies with work left');
    const isDone = await simulation.pass(
      automaticMs,
      () => this.#dueChange() === undefined || !machines.areQuorum(nodeIds),
    );
    simulation.checker.assert(isDone, 'L8', () => `after ${automaticMs} ms without faults, ${this.#dueChange()}`);
  }

  /** L9: the steps of the manual make each machine a member, with a sound disk. Returns false if the majority gets lost. */
  async admitAll(ms: number): Promise<boolean> {
    const simulation = this.#simulation;
    const { electionTimeoutMs } = simulation.conditions.timings;
    const isDone = (): boolean => this.#isQuiet && this.#outside().length === 0;
    const deadline = simulation.now + ms;
    while (simulation.now < deadline && !isDone()) {
      this.#requestNext();
      await simulation.pass(electionTimeoutMs / 2, isDone);
      if (!simulation.machines.areQuorum(simulation.nodeIds)) return false;
    }
    const text = (): string => `${this.#outside().join(' and ') || 'all'} cannot be let in or changed within ${ms} ms`;
    simulation.checker.assert(isDone(), 'L9', text);
    return true;
  }

  /** What the policy demands and the leader has not done; undefined if there is nothing. */
  #dueChange(): string | undefined {
    const { memberChecker, machines } = this.#simulation;
    const { current, settings } = memberChecker.history;
    const policy = settings.at(-1);
    if (current === undefined || policy === undefined) return undefined;
    if (isJoint(current)) return 'the configuration is still joint';
    const standbys = current.learners.filter(
      ({ id, replaces }) => replaces === undefined && this.#isLive(id) && !policy.observers.includes(nodeIdOf(id)),
    );
    const dead = current.voters.find(({ id }) => !machines.isSound(id));
    if (policy.replacesDead && dead !== undefined && standbys.length > 0) return `no standby replaces ${dead.id}`;
    const able = current.voters.length + standbys.length;
    const wanted = able >= 5 ? 5 : able >= 3 ? 3 : 1;
    const isShort = policy.hasAutoVoters && current.voters.length < wanted && standbys.length > 0;
    return isShort ? `${current.voters.length} of ${able} members vote` : undefined;
  }

  #isLive(member: MemberId): boolean {
    const { machines, cluster } = this.#simulation;
    return machines.isSound(member) && cluster.runtime(nodeIdOf(member)).isReady;
  }

  /** The machines that are not yet members with their present disks. */
  #outside(): readonly string[] {
    const { memberChecker, nodeIds } = this.#simulation;
    return nodeIds.filter((nodeId) => memberChecker.history.possible.some((each) => !this.#hasPlace(nodeId, each)));
  }

  #hasPlace(nodeId: string, configuration: Configuration): boolean {
    const members = membersOf(configuration).filter(({ id }) => nodeIdOf(id) === nodeId);
    return !isJoint(configuration) && members.length > 0 && members.every(({ id }) => this.#isLive(id));
  }

  #requestNext(): void {
    const simulation = this.#simulation;
    const { current } = simulation.memberChecker.history;
    const outside = this.#outside();
    const at = simulation.cluster.leader();
    if (at === undefined || current === undefined) return;
    for (const nodeId of outside) this.#prepare(nodeId, current);
    if (!simulation.cluster.isAlive(at)) return;
    const ask = (change: Change): void => requestChange(simulation, change, { at });
    const isIn = (nodeId: string): boolean =>
      membersOf(current).some(({ id }) => id === simulation.machines.memberAt(nodeId));
    const missing = outside.filter((nodeId) => !isIn(nodeId));
    const newcomers = missing.filter((nodeId) => named(current.voters, nodeId) === undefined);
    // An unfinished replacement can block the others, so all are requested repeatedly.
    for (const nodeId of missing) if (!newcomers.includes(nodeId)) ask({ kind: 'replace', nodeId });
    if (newcomers.length > 0) ask({ kind: 'add', nodeIds: newcomers, role: 'standby' });
    this.#isQuiet = false;
    if (outside.length > 0) return;
    // This changes nothing, and is refused as long as an earlier request is under way.
    const probe: Change = { kind: 'policy', hasAutoVoters: undefined, replacesDead: undefined, deadAfterMs: undefined };
    const done = ({ ok }: { readonly ok: boolean }): void => {
      this.#isQuiet = ok;
    };
    requestChange(simulation, probe, { at, done });
  }

  /** Whether the node was given a single contact, and that one has moved since or is no live member. */
  #isMisled(nodeId: string, current: Configuration): boolean {
    const { cluster, machines } = this.#simulation;
    const contact = machines.contactOf(nodeId);
    if (contact === undefined) return false;
    const hasMoved = cluster.addresses.get(contact.nodeId) !== contact.address;
    return hasMoved || !this.#hasPlace(contact.nodeId, { ...current, outgoing: [] });
  }

  /** Gives the node an empty disk if its own is of no use, and the addresses of present members if it has no data. */
  #prepare(nodeId: string, current: Configuration): void {
    const simulation = this.#simulation;
    const { cluster, machines, memberChecker } = simulation;
    const member = machines.memberAt(nodeId);
    const mayBeMember = memberChecker.history.possible.some((each) => membersOf(each).some(({ id }) => id === member));
    const isUseless = !mayBeMember && cluster.runtime(nodeId).status().role !== 'blank';
    const isMisled = this.#isMisled(nodeId, current);
    if (machines.damaged.has(nodeId) || isUseless) {
      machines.renew(nodeId);
    } else if (!this.#restarted.has(nodeId) || isMisled || cluster.failures(nodeId).length > 0) {
      if (cluster.runtime(nodeId).status().members.length > 0 && cluster.failures(nodeId).length === 0) return;
      simulation.kill(nodeId);
      simulation.start(nodeId);
    }
    this.#restarted.add(nodeId);
  }
}
