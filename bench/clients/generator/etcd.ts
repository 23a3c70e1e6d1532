import { type Etcd3, type Etcd3Package, type EtcdLease, withoutCircuitBreaker } from '../../adapters/etcd3-package.ts';
import { packageAt } from '../../adapters/package-at.ts';
import { nowMs } from '../../clock.ts';
import type { OpenAndClose } from './churn.ts';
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

/** Leases are granted and revoked over one connection. */
export function etcdChurn(packages: string, endpoints: readonly string[]): OpenAndClose {
  const { leaseClient } = connectTo(packages, endpoints);
  return async () => {
    const { ID } = await leaseClient.leaseGrant({ TTL: ttlMs / 1_000 });
    await leaseClient.leaseRevoke({ ID });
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
  readonly renewsSession = false;
  readonly #client: Etcd3;
  readonly #lease: EtcdLease;
  readonly #leaseId: string;
  #isLost = false;
  /** When the newest answered keep-alive was sent, or earlier. */
  #confirmedAt = 0;

  constructor(client: Etcd3, lease: EtcdLease, leaseId: string) {
    this.#client = client;
    this.#lease = lease;
    this.#leaseId = leaseId;
    // A stream answers its keep-alives in order.
    let sentAt: number[] = [];
    lease.on('keepaliveEstablished', () => {
      sentAt = [];
    });
    lease.on('keepaliveFired', () => sentAt.push(nowMs()));
    lease.on('keepaliveSucceeded', () => {
      this.#confirmedAt = sentAt.shift() ?? this.#confirmedAt;
    });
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
      isConfirmedSince: (sinceMs) => this.#confirmedAt > sinceMs,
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
