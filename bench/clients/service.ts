import { join } from 'node:path';
import { libraryAt } from '../adapters/holdfast.ts';
import { fourLetters } from '../adapters/zookeeper.ts';
import type { ServerCommand } from '../processes/server.ts';
import { etcd } from '../subjects/etcd.ts';
import type { Peer } from '../subjects/peer.ts';
import { redlockPeer } from '../subjects/redlock.ts';
import { zookeeperPeer } from '../subjects/zookeeper.ts';
import type { Target } from './generator/messages.ts';
import { retried } from './generator/waiting.ts';

export type ServiceName = 'holdfast' | 'other' | 'etcd' | 'zookeeper' | 'redlock-always';

/** How the servers of a service are started and watched. */
export interface Service {
  readonly name: ServiceName;
  /** Further servers, which wait until `admit` has been called with the addresses of the voters. */
  readonly observers?: { readonly count: number; admit(endpoints: readonly string[]): Promise<void> };
  /** Its clients can only make pairs. */
  readonly lacksSessions?: boolean;
  /** Ports that each server needs; the first is for clients. */
  readonly portsEach: number;
  /** Each of `folders` and `ports` is for one server. */
  commands(folders: readonly string[], ports: readonly (readonly number[])[]): Promise<readonly ServerCommand[]>;
  readonly target: Target;
  /** Whether the server with these ports serves. May reject if it does not. */
  isReady(ports: readonly number[]): Promise<boolean>;
}

const nodeIds = ['a', 'b', 'c'] as const;

const observerIds = ['d', 'e', 'f'] as const;

const answerMsMax = 5_000;

const urlOf = (port: number | undefined, path: string): string => `http://127.0.0.1:${port}${path}`;

async function jsonAt<T>(url: string): Promise<T> {
  const response = await fetch(url, { signal: AbortSignal.timeout(answerMsMax) });
  return JSON.parse(await response.text());
}

/** `holdfast serve` of the checkout at `root`, with default options. The second port is that of the health checks. */
export function holdfastService(name: ServiceName, root: string): Service {
  const readiness = ([, healthPort]: readonly number[]): Promise<{ status: string }> =>
    jsonAt(urlOf(healthPort, '/readyz'));
  return {
    name,
    portsEach: 2,
    commands: async (folders, ports) => {
      const members = nodeIds
        .slice(0, folders.length)
        .map((id, at) => `${id}=127.0.0.1:${ports[at]?.[0]}`)
        .join(',');
      return folders.map((folder, at) => {
        const [id = '', [port, healthPort] = []] = [[...nodeIds, ...observerIds][at], ports[at]];
        const flags = {
          '--node-id': id,
          '--members': members,
          '--listen': `127.0.0.1:${port}`,
          '--health-listen': `127.0.0.1:${healthPort}`,
          '--data-dir': join(folder, 'data'),
        };
        const joins = at < nodeIds.length ? [] : ['--join'];
        const args = [join(root, 'dist/src/cli/main.js'), 'serve', ...joins, ...Object.entries(flags).flat()];
        return { command: process.execPath, args, cwd: folder, log: join(folder, 'log') };
      });
    },
    target: { kind: 'holdfast', root },
    isReady: async (ports) => (await readiness(ports)).status === 'ok',
  };
}

export const holdfastWithObservers = (root: string): Service => ({
  ...holdfastService('holdfast', root),
  observers: {
    count: observerIds.length,
    admit: async (endpoints) => {
      const { Holdfast } = await libraryAt(root);
      await using client = await Holdfast.connect({ endpoints });
      // It fails until the node has asked to join.
      for (const id of observerIds) await retried(() => client.addMember(id, { observer: true }));
    },
  },
});

export const etcdService = (packages: string): Service => ({
  name: 'etcd',
  ...serversOf(etcd(packages)),
  target: { kind: 'etcd', packages },
  isReady: async ([port]) => (await jsonAt<{ health: string }>(urlOf(port, '/health'))).health === 'true',
});

export const zookeeperService = (packages: string): Service => ({
  name: 'zookeeper',
  ...serversOf(zookeeperPeer(packages)),
  target: { kind: 'zookeeper', packages },
  isReady: async ([port = 0]) => /^Mode: (leader|follower)$/m.test(await fourLetters(port, 'srvr')),
});

/** The servers are independent, and each client waits until they are ready. */
export const redlockService = (packages: string): Service => ({
  name: 'redlock-always',
  lacksSessions: true,
  ...serversOf(redlockPeer(packages)),
  target: { kind: 'redlock', packages },
  isReady: async () => true,
});

/** Throws if the service is not installed. */
function serversOf(peer: Peer): Pick<Service, 'portsEach' | 'commands'> {
  const missing = peer.missing();
  if (missing !== undefined) throw new Error(missing);
  return { portsEach: peer.portsEach, commands: (folders, ports) => peer.commands(folders, ports) };
}
