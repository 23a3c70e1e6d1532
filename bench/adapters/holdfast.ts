import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import type { LockClient } from '../load-generator/lock-client.ts';
import type { HoldfastClientSettings, HoldfastNodeSettings } from './settings.ts';

/** The library of the revision at `root`: comparing two is why it is not imported by name. */
export async function libraryAt(root: string): Promise<typeof import('holdfast')> {
  return await import(pathToFileURL(join(root, 'dist/src/index.js')).href);
}

/** An embedded node with the default options: every write synced, gRPC on loopback. */
export async function openHoldfastNode(settings: HoldfastNodeSettings): Promise<LockClient> {
  const { root, nodeId, members, dataDir, options } = settings;
  const { Holdfast } = await libraryAt(root);
  let snapshots = 0;
  const hear = (line: string): void => {
    if (line.includes('a snapshot was installed')) snapshots += 1;
  };
  // Only these nodes load the logger's package, which would add to the start and the memory of all others.
  const logging =
    settings.countsSnapshots === true ? { logger: (await import('../line-logger.ts')).lineLogger('info', hear) } : {};
  const listen = members[nodeId];
  const node = await Holdfast.open({ nodeId, members, listen, dataDir, ...logging, ...options });
  return {
    acquire: (name, timeoutMs) => node.acquireLock(name, timeoutMs === undefined ? undefined : { timeout: timeoutMs }),
    acquireWithin: (name, timeout) => node.acquireLock(name, { timeout }),
    acquireLocally: (name) => node.acquireLock(name, { localHandOff: true }),
    status: async () => {
      const { role, leader, term, commitIndex, appliedIndex } = node.status();
      return { isLeader: role === 'leader', leader, term, commitIndex, appliedIndex, snapshots };
    },
    close: () => node.close(),
  };
}

/** A client over the network, following the leader wherever it is. */
export async function openHoldfastClient(settings: HoldfastClientSettings): Promise<LockClient> {
  const { root, endpoints, options } = settings;
  const { Holdfast } = await libraryAt(root);
  const client = await Holdfast.connect({ endpoints, ...options });
  return {
    acquire: (name, timeoutMs) =>
      client.acquireLock(name, timeoutMs === undefined ? undefined : { timeout: timeoutMs }),
    acquireWithin: (name, timeout) => client.acquireLock(name, { timeout }),
    acquireLocally: (name) => client.acquireLock(name, { localHandOff: true }),
    status: async () => ({ isLeader: false }),
    close: () => client.close(),
  };
}
