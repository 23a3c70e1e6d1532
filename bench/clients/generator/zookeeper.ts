import type { Socket } from 'node:net';
import { packageAt } from '../../adapters/package-at.ts';
import { settle, type ZooKeeperClient, type ZooKeeperPackage } from '../../adapters/zookeeper.ts';
import { nowMs } from '../../clock.ts';
import type { BenchClient, BenchLock } from './client.ts';
import { ttlMs } from './messages.ts';

const watchEveryMs = 250;

/** The time limits of ZooKeeper's Java client with three servers. The package would wait for ever. */
const silenceMsMax = { connecting: ttlMs / 3, connected: (2 * ttlMs) / 3 };

/** Clients with one session each, which try the servers in a random order. */
export function zookeeperClients(packages: string, endpoints: readonly string[]): () => Promise<ZooKeeperSession> {
  const zookeeper = packageAt<ZooKeeperPackage>(packages, 'node-zookeeper-client');
  const open = new Set<ZooKeeperSession>();
  setInterval(() => {
    const now = nowMs();
    for (const session of open) session.watch(now);
  }, watchEveryMs);
  return async () => {
    const client = zookeeper.createClient(endpoints.join(','), { sessionTimeout: ttlMs });
    const session: ZooKeeperSession = new ZooKeeperSession(client, zookeeper.CreateMode, () => open.delete(session));
    open.add(session);
    const connected = new Promise<void>((resolve) => client.once('connected', resolve));
    client.connect();
    await connected;
    return session;
  };
}

const parentOf = (name: string): string => `/${name.replaceAll('/', '_')}`;

/** The standard recipe, without waiting: the lowest sequential node below a name holds the lock. */
class ZooKeeperSession implements BenchClient {
  readonly #client: ZooKeeperClient;
  readonly #modes: ZooKeeperPackage['CreateMode'];
  readonly #closed: () => void;
  readonly #parents = new Set<string>();
  #state: 'connecting' | 'connected' | 'expired' = 'connecting';
  #socket: Socket | undefined;
  #bytesRead = 0;
  #watchedAt = 0;
  /** The server was last heard after this time. Before that, the time at which the socket was created. */
  #heardAfter = 0;

  constructor(client: ZooKeeperClient, modes: ZooKeeperPackage['CreateMode'], closed: () => void) {
    this.#client = client;
    this.#modes = modes;
    this.#closed = closed;
    client.on('connected', () => {
      this.#state = 'connected';
    });
    client.on('disconnected', () => {
      if (this.#state === 'connected') this.#state = 'connecting';
    });
    client.on('expired', () => {
      this.#state = 'expired';
    });
  }

  /** Ends a connection that has been silent for too long. The package then tries the next server. */
  watch(now: number): void {
    const { socket } = this.#client.connectionManager;
    if (socket === undefined || this.#state === 'expired') return;
    if (socket !== this.#socket || socket.bytesRead !== this.#bytesRead) this.#heardAfter = this.#watchedAt || now;
    else if (now - this.#heardAfter > silenceMsMax[this.#state] + watchEveryMs) socket.destroy();
    this.#socket = socket;
    this.#bytesRead = socket.bytesRead;
    this.#watchedAt = now;
  }

  async acquire(name: string): Promise<BenchLock> {
    const parent = parentOf(name);
    if (!this.#parents.has(parent)) {
      await this.#create(parent, this.#modes.PERSISTENT).catch(unless('NODE_EXISTS'));
      this.#parents.add(parent);
    }
    const path = await this.#create(`${parent}/n-`, this.#modes.EPHEMERAL_SEQUENTIAL);
    // Other nodes are left from attempts of this client whose answers were lost.
    const others = (await this.#children(parent)).filter((child) => child !== path);
    await Promise.all(others.map((other) => this.#remove(other).catch(unless('NO_NODE'))));
    return {
      token: path,
      isLost: () => this.#state === 'expired',
      release: () => this.#remove(path),
    };
  }

  async tokens(_prefix: string, names: readonly string[]): Promise<ReadonlyMap<string, string>> {
    const tokens = new Map<string, string>();
    const read = async (name: string): Promise<void> => {
      const [lowest] = (await this.#children(parentOf(name))).toSorted();
      if (lowest !== undefined) tokens.set(name, lowest);
    };
    await Promise.all(names.map(read));
    return tokens;
  }

  async close(): Promise<void> {
    this.#closed();
    if (this.#state !== 'expired') this.#client.close();
  }

  #create(path: string, mode: number): Promise<string> {
    return new Promise((resolve, reject) => this.#client.create(path, null, mode, settle(resolve, reject)));
  }

  async #children(parent: string): Promise<readonly string[]> {
    const children = await new Promise<readonly string[]>((resolve, reject) => {
      this.#client.getChildren(parent, settle(resolve, reject));
    });
    return children.map((child) => `${parent}/${child}`);
  }

  #remove(path: string): Promise<void> {
    return new Promise((resolve, reject) => this.#client.remove(path, -1, settle(resolve, reject)));
  }
}

const unless =
  (expected: string) =>
  (error: Error): void => {
    if (error.name !== expected) throw error;
  };
