import { RandomStream, type SimulatedCluster } from '../../../src/testing/index.ts';

type Members = Readonly<Record<string, string>>;

/** Receives the changes. */
interface AddressChangeCallbacks {
  /** Whether nodes change their addresses at all. */
  readonly areOn: boolean;
  /** The option `members` of a node that joins; undefined for other nodes. `needsAll`: a single contact is not enough. */
  contactsFor(nodeId: string, needsAll: boolean): Members | undefined;
  moved(nodeId: string, address: string): void;
}

/**
 * Restarts nodes at other addresses: new ones, former ones, or those of stopped nodes, which get the old address in
 * exchange. A node that moves is started with the current addresses of all members. A node that stays often gets the
 * original ones. The first node never moves, so that clients always find a node.
 */
export class AddressChanges {
  readonly #cluster: SimulatedCluster;
  readonly #callbacks: AddressChangeCallbacks;
  readonly #stream: RandomStream;
  readonly #configuredMembers = new Map<string, Members>();
  /** Nodes that have moved, and whose address some of the others may not know. */
  readonly #moving = new Set<string>();
  readonly #firstAddresses: ReadonlyMap<string, string>;
  #ports = 7400;
  #hasFormed = false;

  constructor(cluster: SimulatedCluster, seed: number, callbacks: AddressChangeCallbacks) {
    this.#cluster = cluster;
    this.#callbacks = callbacks;
    this.#stream = new RandomStream(seed, 'addresses');
    this.#firstAddresses = new Map(cluster.addresses);
    cluster.membersFor = (nodeId) => {
      // The manual asks this for a member that moves, even if it once joined through a single contact. That one may move next.
      const needsAll = this.#moving.has(nodeId) && cluster.disks.get(nodeId)?.image.log !== undefined;
      return callbacks.contactsFor(nodeId, needsAll) ?? this.#configuredMembers.get(nodeId) ?? cluster.members;
    };
  }

  /** The nodes form a new cluster, at their first addresses. */
  newCluster(): void {
    this.#hasFormed = false;
    this.#configuredMembers.clear();
    this.#moving.clear();
    for (const [id, address] of this.#firstAddresses) this.#cluster.addresses.set(id, address);
  }

  /** Called before a process of the node starts. */
  starts(nodeId: string): void {
    if (!this.#callbacks.areOn || !this.#isFormed) return;
    const { addresses, processes, members } = this.#cluster;
    if (this.#mayMove(nodeId) && this.#stream.chance(0.5)) this.#move(nodeId);
    const address = addresses.get(nodeId) ?? '';
    const hasMoved = processes.get(nodeId)?.address !== address;
    if (hasMoved) this.#callbacks.moved(nodeId, address);
    const isKnown = !hasMoved && this.#isKnownAt(nodeId, address);
    if (hasMoved) this.#moving.add(nodeId);
    if (isKnown) this.#moving.delete(nodeId);
    const isForgotten = isKnown && this.#stream.chance(0.7);
    // Without `join`, a cluster of one refuses a list with nodes that never joined it. The others find it, since it never moves.
    const isSoleFounder = Object.keys(members).every((id) => id === nodeId);
    this.#configuredMembers.set(nodeId, isForgotten || isSoleFounder ? members : Object.fromEntries(addresses));
  }

  /** All blank nodes need the same list of members. Otherwise they cannot form a cluster. */
  get #isFormed(): boolean {
    const { members, disks } = this.#cluster;
    this.#hasFormed ||= Object.keys(members).every((id) => disks.get(id)?.image.log !== undefined);
    return this.#hasFormed;
  }

  #mayMove(nodeId: string): boolean {
    return nodeId !== Object.keys(this.#cluster.members)[0];
  }

  #move(nodeId: string): void {
    const { addresses } = this.#cluster;
    const own = addresses.get(nodeId) ?? '';
    const down = [...addresses.keys()].filter((id) => id !== nodeId && this.#mayMove(id) && !this.#cluster.isAlive(id));
    if (down.length > 0 && this.#stream.chance(0.3)) {
      const other = this.#stream.pick(down);
      addresses.set(nodeId, addresses.get(other) ?? '').set(other, own);
      return;
    }
    const home = this.#firstAddresses.get(nodeId) ?? '';
    const isHomeFree = ![...addresses.values()].includes(home);
    this.#ports += 1;
    addresses.set(nodeId, isHomeFree && this.#stream.chance(0.3) ? home : `${nodeId}:${this.#ports}`);
  }

  /** All other nodes run and know this address. */
  #isKnownAt(nodeId: string, address: string): boolean {
    const others = [...this.#cluster.addresses.keys()].filter((id) => id !== nodeId);
    return others.every((id) => {
      if (!this.#cluster.isAlive(id)) return false;
      const { members } = this.#cluster.runtime(id).status();
      return members.some((member) => member.id === nodeId && member.address === address);
    });
  }
}
