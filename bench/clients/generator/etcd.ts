import { type Etcd3, type Etcd3Package, type EtcdLease, withoutCircuitBreaker } from '../../adapters/etcd3-package.ts';
import { packageAt } from '../../adapters/package-at.ts';
import type { BenchClient, BenchLock, Connect } from './client.ts';
import { ttlMs } from './messages.ts';

/** Clients with one lease each. */
export function etcdClients(packages: string, endpoints: readonly string[]): Connect {
  return async () => {
    const client = connectTo(packages, endpoints);
    const lease = client.lease(ttlMs / 1_000);
    try {
      return new EtcdClient(client, lease, await lease.grant());
    } catch (error) {
      client.close();
      throw error;
    }
  };
}

let connections = 0;

/**
 * gRPC gets all addresses in a random order, and connects to the first that answers; given a list, the package would
 * connect to every server.
 */
function connectTo(packages: string, endpoints: readonly string[]): Etcd3 {
  const { Etcd3 } = packageAt<Etcd3Package>(packages, 'etcd3');
  connections += 1;
  const shuffled = endpoints.map((endpoint) => ({ endpoint, key: Math.random() })).sort((a, b) => a.key - b.key);
  return new Etcd3({
    hosts: `ipv4:${shuffled.map(({ endpoint }) => endpoint).join(',')}`,
    grpcOptions: {
      // Channels with equal options share their connections.
      'grpc.primary_user_agent': `client-${connections}`,
      // Finds a frozen server in time. etcd allows a ping every five seconds.
      'grpc.keepalive_time_ms': 5_100,
      'grpc.keepalive_timeout_ms': 3_000,
    },
    faultHandling: withoutCircuitBreaker,
  });
}

/** The recipe of etcd's concurrency package, without waiting: the oldest key below a name holds the lock. */
class EtcdClient implements BenchClient {
  readonly #client: Etcd3;
  readonly #lease: EtcdLease;
  readonly #leaseId: string;
  #isLost = false;

  constructor(client: Etcd3, lease: EtcdLease, leaseId: string) {
    this.#client = client;
    this.#lease = lease;
    this.#leaseId = leaseId;
    lease.on('lost', () => {
      this.#isLost = true;
    });
  }

  async acquire(name: string): Promise<BenchLock> {
    const client = this.#client;
    const key = `${name}/${this.#leaseId}`;
    // The condition always holds: the key may be left from an attempt whose answer was lost.
    const { responses } = await client
      .if(key, 'Create', '!=', -1)
      .then(
        client.put(key).value('').lease(this.#leaseId),
        client.getAll().prefix(`${name}/`).sort('Create', 'Ascend').limit(1),
      )
      .commit();
    const oldest = responses[1]?.response_range?.kvs[0]?.key.toString();
    if (oldest !== key) throw new Error(`${name} is held by ${oldest}`);
    return {
      token: this.#leaseId,
      isLost: () => this.#isLost,
      release: async () => await client.delete().key(key),
    };
  }

  async tokens(prefix: string): Promise<ReadonlyMap<string, string>> {
    const { kvs } = await this.#client.getAll().prefix(prefix).sort('Create', 'Descend').exec();
    const keys = kvs.map(({ key }) => key.toString());
    return new Map(keys.map((key) => [key.slice(0, key.lastIndexOf('/')), key.slice(key.lastIndexOf('/') + 1)]));
  }

  async close(): Promise<void> {
    await this.#lease.revoke().finally(() => this.#client.close());
  }
}
