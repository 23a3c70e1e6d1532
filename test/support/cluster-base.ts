import { accessSync, existsSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import type { Authority, IssueOptions } from './authority.ts';
import { temporaryDirectory } from './directory.ts';
import type { Addresses } from './ports.ts';
import { quick } from './quick.ts';

export interface ClusterOptions {
  /** Turns on TLS. It issues the certificates of the nodes, and that of `connect`. */
  readonly tls?: Authority | undefined;
  /** A directory that outlasts the cluster. Default: a temporary one. */
  readonly folder?: string;
}

/** The options of `Holdfast.open` that give a node its place in the cluster. */
export interface NodePlace {
  readonly nodeId: string;
  readonly listen: string;
  readonly advertise: string | undefined;
  readonly members: Addresses;
  readonly dataDir: string;
  readonly tls: string | undefined;
}

type ClientDefaults = Pick<typeof quick, 'sessionTtl' | 'closeTimeout' | 'readyTimeout'> & {
  readonly endpoints: readonly string[];
  readonly tls: string | undefined;
};

/** What both kinds of real clusters have: addresses, files, certificates and clients, and the order of their clean-up. */
export abstract class ClusterBase implements AsyncDisposable {
  /** Of the nodes that form the cluster. */
  readonly ids: readonly string[];
  /** The option `members` of all nodes: the first advertised addresses, even after a node moves or joins. */
  readonly members: Addresses;
  readonly folder: string;
  /** Where each node listens now. */
  protected addresses: Addresses;
  readonly #advertised: Addresses;
  readonly #authority: Authority | undefined;
  readonly #removeFolder: (() => void) | undefined;
  readonly #clients: AsyncDisposable[] = [];

  /** `advertised` has only the nodes that advertise another address than their own. */
  protected constructor(ids: readonly string[], addresses: Addresses, advertised: Addresses, options: ClusterOptions) {
    const { path, remove } = options.folder === undefined ? temporaryDirectory() : { path: options.folder };
    this.ids = ids;
    this.folder = path;
    this.addresses = addresses;
    this.members = Object.fromEntries(ids.map((id) => [id, advertised[id] ?? this.addressOf(id)]));
    this.#advertised = advertised;
    this.#authority = options.tls;
    this.#removeFolder = remove;
  }

  /** Where the nodes of `ids` listen now. */
  get endpoints(): readonly string[] {
    return this.ids.map((id) => this.addressOf(id));
  }

  /** The option `tls` of clients. */
  get clientTls(): string | undefined {
    return this.#certificateOf('client', { purposes: 'clientAuth' });
  }

  addressOf(id: string): string {
    const address = this.addresses[id];
    if (address === undefined) throw new Error(`no node ${id}`);
    return address;
  }

  dataDir(id: string): string {
    return join(this.folder, id);
  }

  /** Removes the data of a node that does not run. */
  wipe(id: string): void {
    // A process of a fleet that was only a client may have no directory.
    if (!(id in this.addresses)) accessSync(this.dataDir(id));
    rmSync(this.dataDir(id), { recursive: true, force: true });
  }

  placeOf(nodeId: string): NodePlace {
    const names = [`URI:holdfast:node:${nodeId}`, 'DNS:localhost', 'IP:127.0.0.1', 'IP:127.0.0.2'];
    const tls = this.#certificateOf(nodeId, { names });
    const [listen, advertise] = [this.addressOf(nodeId), this.#advertised[nodeId]];
    return { nodeId, listen, advertise, members: this.members, dataDir: this.dataDir(nodeId), tls };
  }

  /** Ends the clients, then the nodes and proxies, and removes the files. */
  async stop(): Promise<void> {
    await this.closeClients();
    await this.stopNodes();
    this.#removeFolder?.();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.stop();
  }

  protected abstract stopNodes(): Promise<void>;

  protected get clientDefaults(): ClientDefaults {
    const { sessionTtl, closeTimeout, readyTimeout } = quick;
    return { endpoints: this.endpoints, tls: this.clientTls, sessionTtl, closeTimeout, readyTimeout };
  }

  protected addClient<Client extends AsyncDisposable>(client: Client): Client {
    this.#clients.push(client);
    return client;
  }

  protected async closeClients(): Promise<void> {
    await Promise.all(this.#clients.splice(0).map((client) => client[Symbol.asyncDispose]()));
  }

  #certificateOf(name: string, options: IssueOptions): string | undefined {
    const directory = join(this.folder, 'certificates', name);
    return existsSync(directory) ? directory : this.#authority?.issue(name, options, directory).directory;
  }
}
