import {
  type ConnectOptions,
  Holdfast,
  type HoldfastClient,
  type HoldfastNode,
  type HoldfastOptions,
} from '../../src/index.ts';
import { ClusterBase, type ClusterOptions } from './cluster-base.ts';
import { newestLeader } from './leader.ts';
import { type Addresses, freeAddresses, portOf } from './ports.ts';
import type { ProxiedConnection } from './proxied-connection.ts';
import { TcpProxy } from './proxy.ts';
import { quick } from './quick.ts';

export interface InProcessClusterOptions extends ClusterOptions {
  /** Options of all nodes, besides those of `quick`. */
  readonly node?: Partial<HoldfastOptions>;
  /** Puts a proxy in front of each node, which advertises its port. */
  readonly links?: {
    /** The host that a node advertises. It must lead to 127.0.0.1. */
    readonly hostOf: (id: string) => string;
    /** Gets each connection to a node before it carries anything. */
    readonly onConnection: (id: string, connection: ProxiedConnection) => void;
  };
}

/** The nodes a, b and c in this process, with real files and real connections on loopback. They run the sources. */
export class InProcessCluster extends ClusterBase {
  readonly #options: InProcessClusterOptions;
  readonly #nodes = new Map<string, HoldfastNode>();
  readonly #proxies: ReadonlyMap<string, TcpProxy>;

  private constructor(addresses: Addresses, proxies: ReadonlyMap<string, TcpProxy>, options: InProcessClusterOptions) {
    const advertised = [...proxies].map(([id, { port }]) => [id, `${options.links?.hostOf(id)}:${port}`]);
    super(Object.keys(addresses), addresses, Object.fromEntries(advertised), options);
    this.#options = options;
    this.#proxies = proxies;
  }

  /** Opens all nodes, and waits until they have a leader. */
  static async start(options: InProcessClusterOptions = {}): Promise<InProcessCluster> {
    const cluster = await InProcessCluster.prepare(options);
    await cluster.revive();
    return cluster;
  }

  /** Like `start`, without opening a node. */
  static async prepare(options: InProcessClusterOptions = {}): Promise<InProcessCluster> {
    const { links } = options;
    const addresses = await freeAddresses(['a', 'b', 'c']);
    const proxies = new Map<string, TcpProxy>();
    for (const [id, address] of Object.entries(addresses)) {
      if (links) proxies.set(id, await TcpProxy.to(portOf(address), (made) => links.onConnection(id, made)));
    }
    return new InProcessCluster(addresses, proxies, options);
  }

  /** Those that are open. */
  get nodes(): readonly HoldfastNode[] {
    return [...this.#nodes.values()];
  }

  get leader(): HoldfastNode {
    const found = newestLeader(this.nodes.map((node) => ({ ...node.status(), node })));
    if (found === undefined) throw new Error(`no leader among ${this.nodes.length} nodes`);
    return found.node;
  }

  get follower(): HoldfastNode {
    const found = this.nodes.find((node) => node.status().role === 'follower');
    if (found === undefined) throw new Error(`no follower among ${this.nodes.length} nodes`);
    return found;
  }

  async open(id: string, own: Partial<HoldfastOptions> = {}): Promise<HoldfastNode> {
    const node = await Holdfast.open({ ...quick, ...this.placeOf(id), ...this.#options.node, ...own });
    this.#nodes.set(id, node);
    return node;
  }

  /** Closes a node, keeps its directory, and returns its id. */
  async close(node: HoldfastNode): Promise<string> {
    const { nodeId } = node.status();
    this.#nodes.delete(nodeId);
    await node.close();
    return nodeId;
  }

  /** Closes the clients, and opens all closed nodes. */
  async revive(): Promise<void> {
    await this.closeClients();
    await Promise.all(this.ids.filter((id) => !this.#nodes.has(id)).map((id) => this.open(id)));
  }

  /** A client with a long session TTL. It is closed with the cluster. */
  async connect(options: Partial<ConnectOptions> = {}): Promise<HoldfastClient> {
    return this.addClient(await Holdfast.connect({ ...this.clientDefaults, label: 'client', ...options }));
  }

  protected override async stopNodes(): Promise<void> {
    await Promise.all(this.nodes.map((node) => node.close()));
    await Promise.all([...this.#proxies.values()].map((proxy) => proxy.close()));
  }
}
