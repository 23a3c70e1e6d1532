import type { LockClient } from '../load-generator/lock-client.ts';
import { type Etcd3, type Etcd3Package, withoutCircuitBreaker } from './etcd3-package.ts';
import { packageAt } from './package-at.ts';
import type { EtcdSettings } from './settings.ts';
import { withinLimit } from './time-limit.ts';

/** A client of one server. */
export async function openEtcd(settings: EtcdSettings): Promise<LockClient> {
  const { Etcd3 } = packageAt<Etcd3Package>(settings.packages, 'etcd3');
  const client = new Etcd3({ hosts: `http://127.0.0.1:${settings.port}`, faultHandling: withoutCircuitBreaker });
  const ttlS = settings.ttlMs / 1_000;
  const acquire = await recipeLock(client, ttlS);
  return {
    acquire,
    acquireWithin: (name, timeoutMs) => withinLimit(timeoutMs, () => acquire(name, timeoutMs)),
    status: async () => {
      const { leader, header } = await client.maintenance.status();
      return { isLeader: leader === header.member_id, leader };
    },
    close: async () => client.close(),
  };
}

type Acquire = LockClient['acquire'];

/**
 * The recipe of etcd's own concurrency package: each client has a key below the name, the oldest key holds, and
 * the others each wait for the one before them to go. Uncontended, acquire and release are one request each.
 * That package uses the same key for each pair of a lock. So does this, because etcd still walks over deleted keys.
 */
async function recipeLock(client: Etcd3, ttlS: number): Promise<Acquire> {
  const lease = client.lease(ttlS);
  const leaseId = await lease.grant();
  // A key whose acquire or release has failed may still exist, so it stays in here.
  const busyKeys = new Set<string>();
  return async (name) => {
    let slot = 0;
    while (busyKeys.has(`${name}/${leaseId}-${slot}`)) slot += 1;
    const key = `${name}/${leaseId}-${slot}`;
    busyKeys.add(key);
    await queue(client, { name, key, leaseId });
    return {
      release: async () => {
        await client.delete().key(key);
        busyKeys.delete(key);
      },
    };
  };
}

interface Turn {
  readonly name: string;
  readonly key: string;
  readonly leaseId: string;
}

async function queue(client: Etcd3, { name, key, leaseId }: Turn): Promise<void> {
  const { responses, header } = await client
    .if(key, 'Create', '==', 0)
    .then(
      client.put(key).value('').lease(leaseId),
      client.getAll().prefix(`${name}/`).sort('Create', 'Ascend').limit(1),
    )
    .commit();
  const [oldest] = responses[1]?.response_range?.kvs ?? [];
  if (oldest?.key.toString() === key) return;
  await waitForTurn(client, { name, own: header.revision });
}

async function waitForTurn(
  client: Etcd3,
  { name, own }: { readonly name: string; readonly own: string },
): Promise<void> {
  for (;;) {
    const { kvs, header } = await client
      .getAll()
      .prefix(`${name}/`)
      .maxCreateRevision(`${BigInt(own) - 1n}`)
      .sort('Create', 'Descend')
      .limit(1)
      .exec();
    const [before] = kvs;
    if (before === undefined) return;
    await deleted(client, before.key.toString(), `${BigInt(header.revision) + 1n}`);
  }
}

async function deleted(client: Etcd3, key: string, startRevision: string): Promise<void> {
  const watcher = await client.watch().key(key).startRevision(startRevision).only('delete').create();
  await new Promise<void>((resolve) => watcher.once('delete', () => resolve()));
  await watcher.cancel();
}
