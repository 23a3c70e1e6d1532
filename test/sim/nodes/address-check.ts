import { decodeConfiguration, membersOf, nodeIdOf } from '../../../raft/index.ts';
import type { Gateway } from '../../../src/gateway/index.ts';
import { decodeStatus } from '../../../src/gateway/index.ts';
import type { NodeSimulation } from './node-simulation.ts';

interface Located {
  readonly id: string;
  readonly address: string;
}

/** Checks that all nodes, disks and clients know the current addresses, and that all nodes are connected. */
export class AddressCheck {
  readonly #simulation: NodeSimulation;
  /** Clients that have received the current addresses. */
  readonly #correctClients = new Set<Gateway>();

  constructor(simulation: NodeSimulation) {
    this.#simulation = simulation;
  }

  holds(): boolean {
    const { cluster, nodeIds, gateways } = this.#simulation;
    const isRight = nodeIds.every(
      (id) =>
        this.#isRight(cluster.runtime(id).status().members) &&
        this.#isRight(this.#storedMembers(id)) &&
        this.#isLinked(id),
    );
    if (!isRight) return false;
    for (const gateway of gateways) if (!this.#correctClients.has(gateway)) this.#ask(gateway);
    return this.#correctClients.size === gateways.length;
  }

  #isRight(members: readonly Located[]): boolean {
    const { addresses } = this.#simulation.cluster;
    return members.length === addresses.size && members.every(({ id, address }) => addresses.get(id) === address);
  }

  /** The members in the newest configuration on the disk of a node. */
  #storedMembers(nodeId: string): readonly Located[] {
    const { log, table } = this.#simulation.cluster.disks.get(nodeId)?.image ?? {};
    const entry = log?.entries.findLast(({ kind }) => kind === 'configuration');
    const configuration = entry === undefined ? table?.head.configuration.configuration : undefined;
    const newest = entry === undefined ? configuration : decodeConfiguration(entry.payload);
    return newest === undefined
      ? []
      : membersOf(newest).map((member) => ({ id: nodeIdOf(member.id), address: member.address }));
  }

  #isLinked(nodeId: string): boolean {
    const links = this.#simulation.cluster.processes.get(nodeId)?.links;
    return this.#simulation.nodeIds.every((id) => id === nodeId || links?.has(id) === true);
  }

  #ask(gateway: Gateway): void {
    gateway.query({ kind: 'status' }, (outcome) => {
      if (outcome.ok && this.#isRight(decodeStatus(outcome.value).members)) this.#correctClients.add(gateway);
    });
  }
}
