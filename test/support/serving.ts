import { type ConnectOptions, Holdfast, type HoldfastClient, type NodeStatus } from 'holdfast';
import { Cli } from './cli.ts';
import { Links } from './links.ts';
import { freeAddress, freeAddresses, portOf } from './ports.ts';
import { ProcessGroup } from './process-group.ts';
import { until } from './waiting.ts';

type Addresses = Readonly<Record<string, string>>;

/** Real `holdfast serve` processes over real directories; whatever is left of them goes with it. */
export class Serving implements AsyncDisposable {
  readonly #processes = new ProcessGroup();
  /** The flag `--members` of all nodes: the first addresses, whoever moves or joins later. */
  readonly #members: string;
  readonly #flags: readonly string[];
  readonly #links: Links | undefined;
  #addresses: Addresses;

  private constructor(addresses: Addresses, flags: readonly string[], links?: Links) {
    this.#members = Object.entries(addresses)
      .map((pair) => pair.join('='))
      .join(',');
    this.#addresses = addresses;
    this.#flags = flags;
    this.#links = links;
  }

  /** Starts these nodes as one cluster and waits until it has a leader. `flags` go to every one of them. */
  static async of(ids: readonly string[], flags: readonly string[] = []): Promise<Serving> {
    return await (await Serving.prepare(ids, flags)).#open();
  }

  /** Like `of`, with `links` between the nodes. Clients reach the nodes directly. No node can join or move. */
  static async withLinks(ids: readonly string[], flags: readonly string[] = []): Promise<Serving> {
    const addresses = await freeAddresses(ids);
    const nodes = Object.entries(addresses).map(([id, address]) => ({ id, address, port: portOf(address) }));
    return await new Serving(addresses, flags, await Links.between(nodes)).#open();
  }

  /** Like `of`, without starting a node. */
  static async prepare(ids: readonly string[], flags: readonly string[] = []): Promise<Serving> {
    return new Serving(await freeAddresses(ids), flags);
  }

  get folder(): string {
    return this.#processes.folder;
  }

  get links(): Links {
    if (this.#links === undefined) throw new Error('this cluster has no links: start it with Serving.withLinks');
    return this.#links;
  }

  /** Where each of the first members is now. */
  get addresses(): Addresses {
    return this.#addresses;
  }

  get ids(): readonly string[] {
    return Object.keys(this.addresses);
  }

  get endpoints(): readonly string[] {
    return Object.values(this.addresses);
  }

  dataDir(id: string): string {
    return this.#processes.pathOf(id);
  }

  addressOf(id: string): string {
    const address = this.addresses[id];
    if (address === undefined) throw new Error(`no node ${id}`);
    return address;
  }

  node(id: string): Cli {
    return this.#processes.get(id);
  }

  /** `more`: flags of this node alone. */
  start(id: string, more: readonly string[] = []): Cli {
    return this.#serve(id, this.addressOf(id), more);
  }

  /** Starts a node that is to join the cluster. */
  async join(id: string): Promise<Cli> {
    return this.#serve(id, await this.#newAddress(), ['--join']);
  }

  /** Stops the node as an operator would, and starts it at another address. No other node is reconfigured. */
  async move(id: string): Promise<Cli> {
    const address = await this.#newAddress();
    await this.node(id).kill('SIGTERM');
    this.#addresses = { ...this.#addresses, [id]: address };
    return this.start(id);
  }

  /** What one node says of itself; undefined if it says nothing. */
  async status(id: string, options: Partial<ConnectOptions> = {}): Promise<NodeStatus | undefined> {
    try {
      await using client = await Holdfast.connect({
        endpoints: [this.addressOf(id)],
        requireLeader: false,
        readyTimeout: 1_000,
        closeTimeout: 100,
        ...options,
      });
      return await client.status();
    } catch {
      return undefined;
    }
  }

  /** The node that leads, once those of `among` that answer agree that one of them does. */
  async leader(among: readonly string[] = this.ids): Promise<string> {
    return await until('a leader', async () => {
      const answers = await Promise.all(among.map((id) => this.status(id)));
      const leader = answers.find((status) => status?.role === 'leader')?.nodeId;
      return (
        leader !== undefined && answers.some((status) => status?.role === 'follower' || among.length === 1) && leader
      );
    });
  }

  async connect(sessionTtl = 10_000, options: Partial<ConnectOptions> = {}): Promise<HoldfastClient> {
    return await Holdfast.connect({ endpoints: this.endpoints, sessionTtl, ...options });
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#processes[Symbol.asyncDispose]();
    await this.#links?.[Symbol.asyncDispose]();
  }

  async #open(): Promise<Serving> {
    for (const id of this.ids) this.start(id);
    try {
      await this.leader();
      return this;
    } catch (error) {
      const logs = this.ids.map((id) => `${id}: ${this.node(id).stderr}`);
      await this[Symbol.asyncDispose]();
      throw new Error(`the cluster did not start\n${logs.join('\n')}`, { cause: error });
    }
  }

  #serve(id: string, address: string, more: readonly string[]): Cli {
    const own = ['--node-id', id, '--listen', address, '--members', this.#members, '--data-dir', this.dataDir(id)];
    const args = ['serve', ...own, '--health-listen', 'off', ...this.#flags, ...more];
    return this.#processes.add(id, new Cli(args, this.#links?.environmentOf(id)));
  }

  #newAddress(): Promise<string> {
    if (this.#links !== undefined) throw new Error('no link would lead to a new address, so it could not be cut');
    return freeAddress();
  }
}
