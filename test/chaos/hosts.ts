import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { entryUrlOf } from '../e2e/released-build.ts';
import { newestLeader } from '../support/leader.ts';
import { ProcessCluster } from '../support/process-cluster.ts';
import { within } from '../support/waiting.ts';
import { Host } from './host.ts';
import type { Connection, HostRole } from './messages.ts';
import { NamespaceNetwork } from './namespaces/namespace-network.ts';
import type { Network, NetworkKind } from './network.ts';
import { journalPath } from './node-journals.ts';
import { DiskImage } from './power/disk-image.ts';
import type { Problems } from './problems.ts';
import { ProxyNetwork } from './proxy-network.ts';
import type { Shim } from './shim.ts';
import { type ThreadMode, threadOptionsOf } from './threads.ts';

/** The parts of a cluster. */
export interface ClusterParts {
  readonly folder: string;
  /** The repository whose `dist` is tested. */
  readonly root: string;
  readonly nodes: number;
  readonly network: NetworkKind;
  readonly threads: ThreadMode;
  readonly shim: Shim | undefined;
  /** Gives each node a disk image, and each client a connection for a witness. */
  readonly losesPower: boolean;
  readonly problems: Problems;
}

/** In milliseconds. Short, so that a short run has many elections, but long enough for a busy machine. */
export const timings = { electionTimeout: 800, heartbeatInterval: 100 } as const;

/** A new election takes longer than a session of a node lasts, but not longer than a session of a client. */
export const ttls = { node: 2_000, client: 4_000 } as const;

const limits = { checkpointEntries: 400, keptEntries: 200 } as const;

const seatsPerNode = 3;
const clientHosts = ['c1', 'c2'] as const;
const connectionsPerHost = 2;

/** The connection of a client that follows those of its workers. Its session outlasts any outage of a run. */
export const witnessSeat: number = connectionsPerHost;
const witnessTtl = 600_000;

/** The hosts of a run, the cluster that has their processes, and the network between them. */
export interface Hosts {
  readonly processes: ProcessCluster;
  readonly network: Network;
  readonly nodes: readonly Host[];
  readonly clients: readonly Host[];
  /** The nodes, and then the clients. */
  readonly hosts: readonly Host[];
}

/** Starts no process. */
export async function prepareHosts(parts: ClusterParts): Promise<Hosts> {
  const nodeIds = Array.from({ length: parts.nodes }, (_, at) => `n${at + 1}`);
  const folder = join(parts.folder, 'data');
  mkdirSync(folder);
  const links = parts.network === 'proxy' ? { clients: clientHosts } : undefined;
  const processes = await ProcessCluster.prepare(nodeIds, { folder, links });
  const network = links ? new ProxyNetwork(processes.links) : await NamespaceNetwork.of(nodeIds, clientHosts);
  const build = hostBuilder(parts, processes, network);
  const nodes: Host[] = [];
  for (const id of nodeIds) {
    const disk = parts.losesPower ? await DiskImage.create(folder, id) : undefined;
    const dataDir = disk ? join(disk.path, id) : processes.dataDir(id);
    nodes.push(build(id, nodeRole(id, network.members, dataDir, journalPath(parts.folder, id)), disk));
  }
  const clients = clientHosts.map((name) => build(name, clientRole(name, network.members, parts.losesPower)));
  return { processes, network, nodes, clients, hosts: [...nodes, ...clients] };
}

/** The leader among the nodes that answer within 500 ms. No client of this process could reach a network namespace. */
export async function leaderOf({ nodes }: Hosts): Promise<Host | undefined> {
  const statuses = nodes.map(async (host) => {
    const answer = await within(500, host.ask({ kind: 'status' }));
    return answer?.kind === 'status' ? { ...answer, host } : undefined;
  });
  return newestLeader(await Promise.all(statuses))?.host;
}

export async function closeHosts({ processes, hosts, network }: Hosts): Promise<void> {
  for (const host of hosts) host.expectEnd();
  await processes.stop();
  for (const { orders, disk } of hosts) {
    orders?.close();
    disk?.close();
  }
  await network.close?.();
}

type Build = (name: string, role: HostRole, disk?: DiskImage) => Host;

function hostBuilder(parts: ClusterParts, cluster: ProcessCluster, network: Network): Build {
  const { folder, root, shim, threads, problems } = parts;
  const library = entryUrlOf(root);
  return (name, role, disk) => {
    const { commandPrefix, proxyPorts, insecure } = network.accessOf(name);
    const isNode = role.kind === 'node';
    const dataFolder = isNode ? role.dataDir : cluster.dataDir(name);
    mkdirSync(dataFolder, { recursive: true, mode: 0o700 });
    const orders = shim?.ordersFor(name, dataFolder);
    return new Host(
      {
        cluster,
        name,
        seats: isNode ? seatsPerNode : connectionsPerHost,
        orders,
        disk,
        isNode,
        commandPrefix,
        settings: {
          library,
          proxyPorts,
          insecure,
          role,
          threadOptions: threadOptionsOf(name, threads, ttls[role.kind]),
        },
        environment: orders?.environment ?? {},
        outputPath: join(folder, `${name}.log`),
      },
      problems,
    );
  };
}

function nodeRole(nodeId: string, members: Network['members'], dataDir: string, journal: string): HostRole {
  const { electionTimeout, heartbeatInterval } = timings;
  const sessionTtl = ttls.node;
  return { kind: 'node', nodeId, members, dataDir, sessionTtl, journal, electionTimeout, heartbeatInterval, limits };
}

function clientRole(name: string, members: Network['members'], hasWitness: boolean): HostRole {
  const connections: Connection[] = Array.from({ length: connectionsPerHost }, (_, seat) => ({
    label: homeOf(name, false, seat),
    sessionTtl: ttls.client,
  }));
  if (hasWitness) connections.push({ label: `${name}.witness`, sessionTtl: witnessTtl });
  return { kind: 'client', endpoints: Object.values(members), connections };
}

/** The name of a worker's session in `inspect`: the id of its node, or the label of its connection. */
export const homeOf = (host: string, isNode: boolean, seat: number): string => (isNode ? host : `${host}.${seat + 1}`);

export const repository: string = fileURLToPath(new URL('../..', import.meta.url));
