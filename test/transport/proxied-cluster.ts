import { join } from 'node:path';
import { setImmediate } from 'node:timers/promises';
import { Holdfast, type HoldfastNode } from '../../src/index.ts';
import { quick } from '../api/real-cluster.ts';
import { type TemporaryDirectory, temporaryDirectory } from '../support/directory.ts';
import { freePorts } from '../support/ports.ts';
import type { ProxiedConnection } from '../support/proxied-connection.ts';
import { TcpProxy } from '../support/proxy.ts';
import { formerHost, NameServer } from './name-server.ts';

export const nodeIds = ['a', 'b', 'c'] as const;
type NodeId = (typeof nodeIds)[number];
const workersPerNode = 2;

/** The connections are so slow that the load fills them. */
const bytesPerSecond = 2_000_000;

/** A disturbance of connections between the nodes. */
export interface Fault {
  readonly how: 'hold' | 'hold requests' | 'hold replies' | 'delay' | 'cut' | 'end requests' | 'end replies';
  /** Only connections of this kind, and to this node. */
  readonly kind: 'bulk' | 'http2' | undefined;
  readonly to: NodeId | undefined;
  /** Only one of them, or all, with those that are opened during the fault. */
  readonly nth: number | undefined;
  readonly startsAfterMs: number;
  readonly lastsMs: number;
}

/** Three real nodes in this process that reach each other by name through proxies, and acquire locks all the time. */
export class ProxiedCluster {
  readonly #directory: TemporaryDirectory;
  readonly #proxies: readonly TcpProxy[];
  readonly #names: NameServer;
  readonly nodes: readonly HoldfastNode[];
  readonly #load: readonly Promise<void>[];
  /** The faults that are in force, and the connections that they have disturbed. */
  readonly #faults: Map<Fault, Set<ProxiedConnection>>;
  #isClosed = false;
  /** The load waits for this. */
  #pause: Promise<unknown> | undefined;

  private constructor(
    directory: TemporaryDirectory,
    proxies: readonly TcpProxy[],
    names: NameServer,
    nodes: readonly HoldfastNode[],
    faults: Map<Fault, Set<ProxiedConnection>>,
  ) {
    this.#faults = faults;
    this.#directory = directory;
    this.#proxies = proxies;
    this.#names = names;
    this.nodes = nodes;
    this.#load = nodes.flatMap((node) =>
      Array.from({ length: workersPerNode }, (_, at) => this.#work(node, `${node.status().nodeId} ${at}`)),
    );
  }

  static async start(): Promise<ProxiedCluster> {
    const directory = temporaryDirectory();
    const ports = await freePorts(nodeIds.length);
    const faults = new Map<Fault, Set<ProxiedConnection>>();
    const starting = ports.map((port, at) =>
      TcpProxy.to(port, (connection) => {
        connection.limit(bytesPerSecond);
        for (const [fault, disturbed] of faults) {
          const isMeant = fault.nth === undefined && (fault.to ?? nodeIds[at]) === nodeIds[at];
          if (!isMeant || (fault.kind ?? connection.kind) !== connection.kind) continue;
          disturbed.add(connection);
          disturb(connection, fault);
        }
      }),
    );
    const proxies = await Promise.all(starting);
    const names = new NameServer(Object.fromEntries(nodeIds.map((nodeId) => [nameOf(nodeId), presentHost])));
    const members = Object.fromEntries(
      nodeIds.map((nodeId, at) => [nodeId, proxies[at]?.address.replace(presentHost, nameOf(nodeId)) ?? '']),
    );
    const nodes = await Promise.all(
      nodeIds.map((nodeId, at) =>
        Holdfast.open({
          ...quick,
          nodeId,
          members,
          insecure: true,
          listen: `127.0.0.1:${ports[at]}`,
          advertise: members[nodeId],
          dataDir: join(directory.path, nodeId),
        }),
      ),
    );
    return new ProxiedCluster(directory, proxies, names, nodes, faults);
  }

  /**
   * Lets the name of this node lead to a former address, and all other names to the present one. Returns a function that
   * counts the open gRPC connections to the node that were made since then, and so without its name.
   */
  outdateNameOf(outdated: NodeId | undefined): () => number {
    for (const nodeId of nodeIds)
      this.#names.records.set(nameOf(nodeId), nodeId === outdated ? formerHost : presentHost);
    if (outdated === undefined) return () => 0;
    const links = (): readonly ProxiedConnection[] =>
      this.#connectionsOf({ kind: 'http2', to: outdated, nth: undefined });
    const before = new Set(links());
    return () => links().filter((link) => !before.has(link)).length;
  }

  /** Resolves when all faults have ended. */
  async suffer(faults: readonly Fault[]): Promise<void> {
    const passed = (ms: number): Promise<void> => new Promise((resolve) => setTimeout(resolve, ms));
    await Promise.all(
      faults.map(async (fault) => {
        await passed(fault.startsAfterMs);
        const disturbed = new Set(this.#connectionsOf(fault));
        this.#faults.set(fault, disturbed);
        for (const connection of disturbed) disturb(connection, fault);
        await passed(fault.lastsMs);
        this.#faults.delete(fault);
        for (const connection of disturbed) connection.heal();
      }),
    );
  }

  /** Resolves when each node has got a lock that it requested after this call. Returns the milliseconds. */
  async grants(name: string): Promise<number> {
    const since = performance.now();
    await Promise.all(
      this.nodes.map(async (node, at) => {
        // Requests of a closed node fail at once.
        while (!this.#isClosed && !(await isGranted(node, `${name} ${at}`))) await setImmediate();
      }),
    );
    return performance.now() - since;
  }

  /** Like `grants`, without new load meanwhile. A node that is behind would catch up only with the bandwidth left over. */
  grantsWithoutLoad(name: string): Promise<number> {
    const granted = this.grants(name);
    this.#pause = granted;
    return granted;
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    await Promise.all(this.#load);
    await Promise.all(this.nodes.map((node) => node.close()));
    await Promise.all(this.#proxies.map((proxy) => proxy.close()));
    this.#names.close();
    this.#directory.remove();
  }

  #connectionsOf({ kind, to, nth }: Pick<Fault, 'kind' | 'to' | 'nth'>): readonly ProxiedConnection[] {
    const all = this.#proxies
      .filter((_, at) => (to ?? nodeIds[at]) === nodeIds[at])
      .flatMap(({ connections }) => connections)
      .filter((connection) => (kind ?? connection.kind) === connection.kind);
    return nth === undefined ? all : all.slice(nth % all.length).slice(0, 1);
  }

  async #work(node: HoldfastNode, at: string): Promise<void> {
    // Long names make much data, so that a connection is full soon after a fault has begun.
    const locks = Array.from({ length: 60 }, (_, lock) => ({ lock: `${at} ${lock} ${'x'.repeat(490)}` }));
    for (let round = 0; !this.#isClosed; round += 1) {
      const some = locks.slice(0, 1 + ((round * 17) % locks.length));
      await node.useAll(some, { timeout: 60_000 }, () => {}).catch(() => setImmediate());
      await this.#pause;
    }
  }
}

const presentHost = '127.0.0.1';
const nameOf = (nodeId: NodeId): string => `${nodeId}.test`;

function disturb(connection: ProxiedConnection, { how }: Fault): void {
  switch (how) {
    case 'hold':
      return connection.hold();
    case 'hold requests':
      return connection.hold('up');
    case 'hold replies':
      return connection.hold('down');
    case 'delay':
      return connection.delay(80);
    case 'cut':
      return connection.reset();
    case 'end requests':
      return connection.endHalf('up');
    case 'end replies':
      return connection.endHalf('down');
    default:
      return how satisfies never;
  }
}

/** A session can end during a fault, and requests then fail. */
const isGranted = (node: HoldfastNode, name: string): Promise<boolean> =>
  node
    .createLock(name)
    .use({ timeout: 60_000 }, () => true)
    .catch(() => false);
