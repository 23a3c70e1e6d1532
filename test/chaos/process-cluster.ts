import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { freePorts } from '../support/ports.ts';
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

/** A cluster of real processes, and the network between them. */
export class ProcessCluster {
  readonly hosts: readonly Host[];
  readonly network: Network;

  private constructor(hosts: readonly Host[], network: Network) {
    this.hosts = hosts;
    this.network = network;
  }

  /** Creates a cluster without starting its processes. */
  static async of(parts: ClusterParts): Promise<ProcessCluster> {
    const nodeIds = Array.from({ length: parts.nodes }, (_, at) => `n${at + 1}`);
    const network = await networks[parts.network](nodeIds);
    const { members } = network;
    const build = hostBuilder(parts, network);
    const dataFolder = join(parts.folder, 'data');
    const hosts: Host[] = [];
    for (const id of nodeIds) {
      const disk = parts.losesPower ? await DiskImage.create(dataFolder, id) : undefined;
      const role = nodeRole(id, members, join(disk?.path ?? dataFolder, id), journalPath(parts.folder, id));
      hosts.push(build(id, role, disk));
    }
    for (const name of clientHosts) hosts.push(build(name, clientRole(name, members, parts.losesPower)));
    return new ProcessCluster(hosts, network);
  }

  get nodes(): readonly Host[] {
    return this.hosts.filter(({ isNode }) => isNode);
  }

  get clients(): readonly Host[] {
    return this.hosts.filter(({ isNode }) => !isNode);
  }

  start(): void {
    for (const host of this.hosts) host.start();
  }

  /** The leader of the highest term, among the nodes that answer within 500 ms. */
  async leader(): Promise<Host | undefined> {
    const answers = await Promise.all(
      this.nodes.map(async (host) => ({ host, answer: await within(500, host.ask({ kind: 'status' })) })),
    );
    const leaders = answers.flatMap(({ host, answer }) =>
      answer?.kind === 'status' && answer.role === 'leader' ? [{ host, term: answer.term }] : [],
    );
    return leaders.toSorted((one, other) => other.term - one.term)[0]?.host;
  }

  async close(): Promise<void> {
    await Promise.all(this.hosts.map((host) => host.kill()));
    for (const { orders, disk } of this.hosts) {
      orders?.close();
      disk?.close();
    }
    await this.network.close();
  }
}

const networks: Readonly<Record<NetworkKind, (nodeIds: readonly string[]) => Promise<Network>>> = {
  proxy: async (nodeIds) => {
    const ports = await freePorts(nodeIds.length);
    return await ProxyNetwork.of(Object.fromEntries(nodeIds.map((id, at) => [id, ports[at] ?? 0])), clientHosts);
  },
  namespaces: (nodeIds) => NamespaceNetwork.of(nodeIds, clientHosts),
};

type Build = (name: string, role: HostRole, disk?: DiskImage) => Host;

function hostBuilder(parts: ClusterParts, network: Network): Build {
  const { folder, root, shim, threads, problems } = parts;
  const library = pathToFileURL(join(root, 'dist/src/index.js')).href;
  return (name, role, disk) => {
    const { commandPrefix, proxyPorts, insecure } = network.accessOf(name);
    const isNode = role.kind === 'node';
    const dataFolder = isNode ? role.dataDir : join(folder, 'data', name);
    mkdirSync(dataFolder, { recursive: true, mode: 0o700 });
    const orders = shim?.ordersFor(name, dataFolder);
    return new Host(
      {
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

/** The root of this repository, relative to the built harness. */
export const repository: string = fileURLToPath(new URL('../../..', import.meta.url));

/** Resolves with undefined if the promise takes longer than `ms`. */
export async function within<T>(ms: number, promise: Promise<T>): Promise<T | undefined> {
  let timer: NodeJS.Timeout | undefined;
  const late = new Promise<undefined>((resolve) => {
    timer = setTimeout(() => resolve(undefined), ms);
  });
  const first = await Promise.race([promise, late]);
  clearTimeout(timer);
  return first;
}
