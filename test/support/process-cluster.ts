import { type ConnectOptions, Holdfast, type HoldfastClient, type NodeStatus } from 'holdfast';
import { ClusterBase, type ClusterOptions } from './cluster-base.ts';
import { newestLeader } from './leader.ts';
import { Links, type LinksOptions } from './links.ts';
import { type Addresses, freeAddress, freeAddresses, portOf } from './ports.ts';
import { type Program, serve } from './program.ts';
import type { Subprocess } from './subprocess.ts';
import { until } from './waiting.ts';

/** Those of one start replace those of the cluster. */
export interface StartOptions {
  /** Default: `holdfast serve`. */
  readonly program?: Program;
  /** The folder of a built release. Default: the build of this repository. */
  readonly release?: string | undefined;
  readonly flags?: readonly string[];
}

export interface ProcessClusterOptions extends ClusterOptions, StartOptions {
  /** Further nodes, which are not among the first members. The test starts them. */
  readonly joining?: readonly string[] | undefined;
  /** Gives each node a port for health checks. */
  readonly health?: boolean;
  /** The nodes reach each other through one proxy for each pair. Clients of `connect` reach them directly. */
  readonly links?: LinksOptions | undefined;
  /** The nodes advertise addresses that only the links reach, so a client stays with its endpoints. */
  readonly hidden?: boolean;
}

interface Network {
  readonly addresses: Addresses;
  readonly advertised: Addresses;
  readonly health: Addresses;
  readonly links: Links | undefined;
}

/** A cluster whose nodes are processes. Stopping it kills them. */
export class ProcessCluster extends ClusterBase {
  readonly #options: ProcessClusterOptions;
  readonly #network: Network;
  readonly #started: { readonly name: string; readonly subprocess: Subprocess }[] = [];

  private constructor(ids: readonly string[], network: Network, options: ProcessClusterOptions) {
    super(ids, network.addresses, network.advertised, options);
    this.#options = options;
    this.#network = network;
  }

  /** Starts these nodes together, and waits until they have a leader. */
  static async start(ids: readonly string[], options: ProcessClusterOptions = {}): Promise<ProcessCluster> {
    const cluster = await ProcessCluster.prepare(ids, options);
    try {
      for (const id of ids) cluster.start(id);
      await cluster.leader();
      return cluster;
    } catch (error) {
      await cluster.stop();
      const logs = cluster.#started.map(({ name, subprocess }) => `${name}: ${subprocess.stderr}`);
      throw new Error(`the cluster did not start\n${logs.join('\n')}`, { cause: error });
    }
  }

  /** Like `start`, without starting a node. */
  static async prepare(ids: readonly string[] = [], options: ProcessClusterOptions = {}): Promise<ProcessCluster> {
    return new ProcessCluster(ids, await networkOf([...ids, ...(options.joining ?? [])], options), options);
  }

  /** `ids`, and then those of the option `joining`. */
  get allIds(): readonly string[] {
    return Object.keys(this.addresses);
  }

  get links(): Links {
    if (this.#network.links === undefined) throw new Error('this cluster lacks the option links');
    return this.#network.links;
  }

  /** The processes that run, by name. */
  get running(): ReadonlyMap<string, Subprocess> {
    return new Map(this.#started.flatMap(({ name, subprocess }) => (subprocess.isRunning ? [[name, subprocess]] : [])));
  }

  healthAddressOf(id: string): string {
    const address = this.#network.health[id];
    if (address === undefined) throw new Error(`no node ${id}, or this cluster lacks the option health`);
    return address;
  }

  /** The latest process of this name, whether or not it still runs. */
  node(name: string): Subprocess {
    const found = this.#started.findLast((each) => each.name === name);
    if (found === undefined) throw new Error(`${name} was not started`);
    return found.subprocess;
  }

  /** Starts a node on its data, and does not wait for it. */
  start(id: string, own: StartOptions = {}): Subprocess {
    const { program = serve, release, flags = [] } = { ...this.#options, ...own };
    const { health, links } = this.#network;
    const environment = links?.environmentOf(id) ?? {};
    return this.add(id, program({ ...this.placeOf(id), healthListen: health[id], release, flags, environment }));
  }

  /** Takes over a process that needs no address from the cluster, such as a client. */
  add<Process extends Subprocess>(name: string, subprocess: Process): Process {
    this.#started.push({ name, subprocess });
    return subprocess;
  }

  /** Stops the node as an operator would, and starts it again. */
  async restart(id: string, own: StartOptions = {}): Promise<Subprocess> {
    await this.node(id).kill('SIGTERM');
    return this.start(id, own);
  }

  /** Like `restart`, at another address. No other node is reconfigured. */
  async move(id: string, own: StartOptions = {}): Promise<Subprocess> {
    if (this.#network.links !== undefined) throw new Error('no link would lead to a new address');
    const address = await freeAddress();
    this.addresses = { ...this.addresses, [id]: address };
    return await this.restart(id, own);
  }

  /** A client with a long session TTL. It is closed with the cluster. */
  async connect(options: Partial<ConnectOptions> = {}): Promise<HoldfastClient> {
    return this.addClient(await Holdfast.connect({ ...this.clientDefaults, ...options }));
  }

  /** What one node says of itself; undefined if it says nothing. */
  async status(id: string, options: Partial<ConnectOptions> = {}): Promise<NodeStatus | undefined> {
    const brief = { requireLeader: false, readyTimeout: 1_000, closeTimeout: 100, tls: this.clientTls };
    try {
      await using client = await Holdfast.connect({ endpoints: [this.addressOf(id)], ...brief, ...options });
      return await client.status();
    } catch {
      return undefined;
    }
  }

  /** Waits until one of `among` leads and, unless it is alone, another one follows. */
  leader(among: readonly string[] = this.ids): Promise<string> {
    return until('a leader', async () => {
      const answers = await Promise.all(among.map((id) => this.status(id)));
      const isFollowed = among.length === 1 || answers.some((status) => status?.role === 'follower');
      return isFollowed && newestLeader(answers)?.nodeId;
    });
  }

  /** The answer to `/readyz`; undefined while the port is closed. */
  readiness(id: string): Promise<{ readonly status: number; readonly body: string } | undefined> {
    return fetch(`http://${this.healthAddressOf(id)}/readyz`)
      .then(async (answer) => ({ status: answer.status, body: await answer.text() }))
      .catch(() => undefined);
  }

  /** Waits until `/readyz` of each has answered 200, and for nothing else. */
  async untilReady(ids: readonly string[] = this.ids, withinMs?: number): Promise<void> {
    for (const id of ids) {
      let last: string | undefined;
      const isReady = async (): Promise<boolean> => {
        const answer = await this.readiness(id);
        last = answer?.body;
        return answer?.status === 200;
      };
      await until(`/readyz of ${id}`, isReady, withinMs).catch((cause: unknown) => {
        throw new Error(`${id} is not ready: ${last ?? this.node(id).stderr}`, { cause });
      });
    }
  }

  protected override async stopNodes(): Promise<void> {
    await Promise.all(this.#started.map(({ subprocess }) => subprocess.kill()));
    await this.#network.links?.[Symbol.asyncDispose]();
  }
}

async function networkOf(ids: readonly string[], { health, links, hidden }: ProcessClusterOptions): Promise<Network> {
  const addresses = await freeAddresses(ids);
  const nodes = Object.entries(addresses).map(([id, address]) => {
    const port = portOf(address);
    return { id, port, address: hidden ? `127.0.0.2:${port}` : address };
  });
  return {
    addresses,
    advertised: hidden ? Object.fromEntries(nodes.map(({ id, address }) => [id, address])) : {},
    health: health ? await freeAddresses(ids) : {},
    links: links && (await Links.between(nodes, links)),
  };
}
