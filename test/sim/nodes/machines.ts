import { type MemberId, memberId, membersOf, nodeIdOf } from '../../../raft/index.ts';
import { RandomStream } from '../../../src/testing/index.ts';
import { hasQuorum } from './member-history.ts';
import type { NodeSimulation } from './node-simulation.ts';

type Addresses = Readonly<Record<string, string>>;

/** A member, and the address that it had when a joining node was started. */
interface Contact {
  readonly nodeId: string;
  readonly address: string;
}

/** Knows which members still have their data, and starts nodes that join as an administrator would. */
export class Machines {
  /** Nodes with lost or damaged data, or that may have been removed. They need an empty disk. */
  readonly damaged: Set<string> = new Set();
  /** Machines that are switched off with their disks, and do not restart. */
  readonly absent: Set<string> = new Set();
  readonly #simulation: NodeSimulation;
  readonly #stream: RandomStream;
  readonly #contacts = new Map<string, Contact>();

  constructor(simulation: NodeSimulation) {
    this.#simulation = simulation;
    this.#stream = new RandomStream(simulation.conditions.seed, 'contacts');
  }

  /** The first members form a cluster, and all other machines wait to join it. */
  newCluster(): void {
    const { cluster, nodeIds } = this.#simulation;
    this.damaged.clear();
    this.absent.clear();
    this.#contacts.clear();
    cluster.joining.clear();
    for (const nodeId of nodeIds) if (cluster.members[nodeId] === undefined) cluster.joining.add(nodeId);
  }

  /** The identity on the disk of a node; undefined if the disk is empty. */
  memberAt(nodeId: string): MemberId | undefined {
    const identity = this.#simulation.cluster.disks.get(nodeId)?.image.identity;
    return identity && memberId(nodeId, identity.incarnation);
  }

  /** Whether the member has its data, on a machine that runs or will restart. */
  isSound(member: MemberId): boolean {
    const nodeId = nodeIdOf(member);
    return !this.damaged.has(nodeId) && !this.absent.has(nodeId) && this.memberAt(nodeId) === member;
  }

  /** Whether these nodes are a quorum of sound members, whichever of the changes under way are completed. */
  areQuorum(nodeIds: readonly string[]): boolean {
    const { possible } = this.#simulation.memberChecker.history;
    const counts = (member: MemberId): boolean => nodeIds.includes(nodeIdOf(member)) && this.isSound(member);
    return possible.length > 0 && possible.every((configuration) => hasQuorum(configuration, counts));
  }

  /** Whether the cluster keeps its majority without this node. */
  canSpare(nodeId: string): boolean {
    const { nodeIds, cluster, memberChecker } = this.#simulation;
    // First members with new disks could not form the cluster.
    const isForming = memberChecker.history.committed.length <= 1 && !cluster.joining.has(nodeId);
    if (isForming && cluster.disks.get(nodeId)?.image.log === undefined) return false;
    return this.areQuorum(nodeIds.filter((other) => other !== nodeId));
  }

  markDamaged(nodeId: string): void {
    const { mayFail, conditions, cluster } = this.#simulation;
    this.damaged.add(nodeId);
    mayFail.add(nodeId);
    if (conditions.administration !== undefined) cluster.joining.add(nodeId);
  }

  /** Starts the node with an empty disk and the option `join`. */
  renew(nodeId: string): void {
    const simulation = this.#simulation;
    simulation.trace(nodeId, 'gets an empty disk');
    simulation.kill(nodeId);
    simulation.cluster.disks.get(nodeId)?.wipe();
    this.damaged.delete(nodeId);
    simulation.mayFail.delete(nodeId);
    simulation.cluster.joining.add(nodeId);
    simulation.start(nodeId);
  }

  /** The option `members` of a node that starts with `join`; undefined for all other nodes. */
  contactsFor(nodeId: string, needsAll: boolean): Addresses | undefined {
    const { cluster, conditions } = this.#simulation;
    this.#contacts.delete(nodeId);
    if (!cluster.joining.has(nodeId)) return undefined;
    const members = this.#soundMembers().filter((other) => other !== nodeId);
    const isSingle = conditions.faults.includes('single-contacts') && members.length > 0 && this.#stream.chance(0.7);
    if (!isSingle || needsAll) return Object.fromEntries(cluster.addresses);
    const contact = this.#stream.pick(members);
    const address = cluster.addresses.get(contact) ?? '';
    this.#contacts.set(nodeId, { nodeId: contact, address });
    return { [contact]: address };
  }

  /** The only member whose address a joining node was given; undefined if it got all. */
  contactOf(nodeId: string): Contact | undefined {
    return this.#contacts.get(nodeId);
  }

  #soundMembers(): readonly string[] {
    const { cluster, memberChecker } = this.#simulation;
    const { current } = memberChecker.history;
    if (current === undefined) return Object.keys(cluster.members);
    return membersOf(current).flatMap(({ id }) => (this.isSound(id) ? [nodeIdOf(id)] : []));
  }
}
