import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import type { HoldfastClient } from 'holdfast';
import type { LockClient } from '../load-generator/lock-client.ts';
import { prepareRead } from './holdfast-reads.ts';
import type { HoldfastClientSettings, HoldfastNodeSettings } from './settings.ts';

/** The library of the revision at `root`: comparing two is why it is not imported by name. */
export async function libraryAt(root: string): Promise<typeof import('holdfast')> {
  return await import(pathToFileURL(join(root, 'dist/src/index.js')).href);
}

export async function testingAt(root: string): Promise<typeof import('holdfast/testing')> {
  return await import(pathToFileURL(join(root, 'dist/src/testing/public.js')).href);
}

export async function dashboardAt(root: string): Promise<typeof import('holdfast/dashboard')> {
  return await import(pathToFileURL(join(root, 'dist/src/dashboard/index.js')).href);
}

/** An embedded node with the default options: every write synced, gRPC on loopback. */
export async function openHoldfastNode(settings: HoldfastNodeSettings): Promise<LockClient> {
  const { root, nodeId, members, dataDir, limits, options } = settings;
  const { Holdfast } = await libraryAt(root);
  let snapshots = 0;
  const hear = (line: string): void => {
    if (line.includes('a snapshot was installed')) snapshots += 1;
  };
  // Only these nodes load the logger's package, which would add to the start and the memory of all others.
  const logging =
    settings.countsSnapshots === true
      ? { logger: (await import('../sick/line-logger.ts')).lineLogger('info', hear) }
      : {};
  const listen = members[nodeId];
  const node = await Holdfast.open({ nodeId, members, listen, dataDir, limits, ...logging, ...options });
  return {
    acquire: (name, timeoutMs) => node.acquireLock(name, timeoutMs === undefined ? undefined : { timeout: timeoutMs }),
    ...limitedAndKept(() => node),
    acquireLocally: (name) => node.acquireLock(name, { localHandOff: true }),
    prepareRead: (kind, name) => prepareRead(node, kind, name),
    backup: () => node.backup(),
    status: async () => {
      const { role, leader, term, commitIndex, appliedIndex } = node.status();
      return { isLeader: role === 'leader', leader, term, commitIndex, appliedIndex, snapshots };
    },
    close: () => node.close(),
  };
}

/** Clients over the network, following the leader wherever it is. */
export async function openHoldfastClient(settings: HoldfastClientSettings): Promise<LockClient> {
  const { root, endpoints, sessionTtlMs, sessions, options } = settings;
  const { Holdfast } = await libraryAt(root);
  const connect = (): Promise<HoldfastClient> => Holdfast.connect({ endpoints, sessionTtl: sessionTtlMs, ...options });
  const first = await connect();
  const clients = [first];
  while (clients.length < sessions) clients.push(await connect());
  let turn = 0;
  const next = (): HoldfastClient => {
    turn += 1;
    return clients[turn % clients.length] ?? first;
  };
  return {
    acquire: (name, timeoutMs) =>
      next().acquireLock(name, timeoutMs === undefined ? undefined : { timeout: timeoutMs }),
    ...limitedAndKept(next),
    acquireLocally: (name) => next().acquireLock(name, { localHandOff: true }),
    prepareRead: (kind, name) => prepareRead(next(), kind, name),
    status: async () => ({ isLeader: false }),
    close: () => Promise.all(clients.map((client) => client.close())),
  };
}

const limitedAndKept = (
  next: () => Pick<HoldfastClient, 'acquireLock'>,
): Pick<LockClient, 'acquireWithin' | 'acquireUntil' | 'keep'> => ({
  acquireWithin: (name, timeout) => next().acquireLock(name, { timeout }),
  acquireUntil: (name, signal) => next().acquireLock(name, { signal }),
  keep: async (name) => {
    const handle = await next().acquireLock(name);
    return { isLost: async () => !handle.isHeld };
  },
});
