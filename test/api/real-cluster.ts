import { join } from 'node:path';
import {
  type ConnectOptions,
  Holdfast,
  type HoldfastClient,
  type HoldfastNode,
  type HoldfastOptions,
} from '../../src/index.ts';
import { type TemporaryDirectory, temporaryDirectory } from '../support/directory.ts';
import { freeAddresses } from '../support/ports.ts';

/**
 * Short times for tests, but long enough for a busy machine. The session TTL is long, so that no stall loses a lock. A
 * test that waits for an expiry, or must outlast one, sets its own.
 */
export const quick = {
  heartbeatInterval: 60,
  electionTimeout: 600,
  sessionTtl: 60_000,
  closeTimeout: 1_500,
  readyTimeout: 15_000,
} as const;

/** Three real nodes in this process, with LevelDB in a temporary directory and gRPC on loopback. */
export class RealCluster {
  readonly #directory: TemporaryDirectory;
  readonly members: Readonly<Record<string, string>>;
  readonly #nodes = new Map<string, HoldfastNode>();
  readonly #clients: HoldfastClient[] = [];

  private constructor(directory: TemporaryDirectory, members: Readonly<Record<string, string>>) {
    this.#directory = directory;
    this.members = members;
  }

  /** Creates the cluster without starting a node. */
  static async prepare(): Promise<RealCluster> {
    const members = await freeAddresses(['a', 'b', 'c']);
    return new RealCluster(temporaryDirectory(), members);
  }

  static async start(overrides: Partial<HoldfastOptions> = {}): Promise<RealCluster> {
    const cluster = await RealCluster.prepare();
    await Promise.all(Object.keys(cluster.members).map((id) => cluster.open(id, overrides)));
    return cluster;
  }

  optionsOf(id: string): HoldfastOptions {
    return {
      ...quick,
      nodeId: id,
      listen: this.members[id],
      dataDir: join(this.#directory.path, id),
      members: this.members,
    };
  }

  async open(id: string, overrides: Partial<HoldfastOptions> = {}): Promise<HoldfastNode> {
    const node = await Holdfast.open({ ...this.optionsOf(id), ...overrides });
    this.#nodes.set(id, node);
    return node;
  }

  get nodes(): readonly HoldfastNode[] {
    return [...this.#nodes.values()];
  }

  get endpoints(): readonly string[] {
    return Object.values(this.members);
  }

  get leader(): HoldfastNode {
    return this.#one((node) => node.status().role === 'leader', 'leader');
  }

  get follower(): HoldfastNode {
    return this.#one((node) => node.status().role === 'follower', 'follower');
  }

  async connect(
    endpoints: readonly string[] = this.endpoints,
    overrides: Partial<ConnectOptions> = {},
  ): Promise<HoldfastClient> {
    const { sessionTtl, closeTimeout, readyTimeout } = quick;
    const usual = { endpoints, sessionTtl, closeTimeout, readyTimeout, label: 'client' };
    const client = await Holdfast.connect({ ...usual, ...overrides });
    this.#clients.push(client);
    return client;
  }

  /** Closes a node, and keeps its directory. */
  async close(node: HoldfastNode): Promise<string> {
    const { nodeId } = node.status();
    this.#nodes.delete(nodeId);
    await node.close();
    return nodeId;
  }

  /** Closes the clients, and restarts all closed nodes. */
  async revive(): Promise<void> {
    await Promise.all(this.#clients.splice(0).map((client) => client.close()));
    const gone = Object.keys(this.members).filter((id) => !this.#nodes.has(id));
    await Promise.all(gone.map((id) => this.open(id)));
  }

  async stop(): Promise<void> {
    await Promise.all(this.#clients.map((client) => client.close()));
    await Promise.all(this.nodes.map((node) => node.close()));
    this.#directory.remove();
  }

  #one(matches: (node: HoldfastNode) => boolean, what: string): HoldfastNode {
    const found = this.nodes.find(matches);
    if (found === undefined) throw new Error(`no ${what} among ${this.nodes.length} nodes`);
    return found;
  }
}
