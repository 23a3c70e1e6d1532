import { mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import { freePorts } from '../../test/support/ports.ts';
import type { AdapterSettings } from '../adapters/settings.ts';
import { nowMs, until } from '../clock.ts';
import { LoadProcess } from '../processes/load-process.ts';
import { Server, type ServerCommand } from '../processes/server.ts';
import type { Deployment, Place } from './deployment.ts';
import type { Subject } from './subject.ts';

/** Of all clients: the default of Holdfast. */
const ttlMs = 10_000;

const clients = 3;

/** The way a service other than ours is started and used. */
export interface Peer {
  readonly name: string;
  readonly places: readonly Place[];
  readonly widthMax?: number;
  readonly servers: number;
  /** Ports that each server needs; the first is for clients. */
  readonly portsEach: number;
  /** Why it cannot be started here, with what to install; undefined if it can. */
  missing(): string | undefined;
  /** Makes what servers need before their first start, and says how they are started. `ports` are those of all. */
  commands(folders: readonly string[], ports: readonly (readonly number[])[]): Promise<readonly ServerCommand[]>;
  /** A client beside the server at `at`. */
  adapter(client: { readonly ports: readonly number[]; readonly at: number; readonly ttlMs: number }): AdapterSettings;
  /** Whether killing its leader, or one of its equals, means anything. */
  readonly canLoseOne: boolean;
}

/** `peer` as something that is measured: its servers, and three processes that use it. */
export const peerSubject = (peer: Peer): Subject => ({
  name: peer.name,
  places: peer.places,
  widthMax: peer.widthMax,
  missing: () => peer.missing(),
  start: (folder) => PeerDeployment.start(peer, folder),
});

class PeerDeployment implements Deployment {
  readonly #peer: Peer;
  readonly #clientPorts: readonly number[];
  readonly #servers: Server[] = [];
  readonly #generators: LoadProcess[] = [];
  readonly #contenders: LoadProcess[] = [];

  private constructor(peer: Peer, clientPorts: readonly number[]) {
    this.#peer = peer;
    this.#clientPorts = clientPorts;
  }

  static async start(peer: Peer, folder: string): Promise<PeerDeployment> {
    const all = await freePorts(peer.servers * peer.portsEach);
    const ports = Array.from({ length: peer.servers }, (_, at) =>
      all.slice(at * peer.portsEach, (at + 1) * peer.portsEach),
    );
    const folders = ports.map((_, at) => join(folder, `${at}`));
    for (const each of folders) await mkdir(each, { recursive: true });
    const deployment = new PeerDeployment(
      peer,
      ports.map(([first = 0]) => first),
    );
    try {
      for (const command of await peer.commands(folders, ports)) deployment.#servers.push(new Server(command));
      await Promise.all(deployment.#servers.map((server, at) => server.listening(deployment.#portOf(at))));
      for (let at = 0; at < clients; at += 1)
        deployment.#generators.push(deployment.#client(`${peer.name} client ${at}`, at));
      await Promise.all(deployment.#generators.map((generator) => generator.ready()));
    } catch (error) {
      await deployment.close();
      throw error;
    }
    return deployment;
  }

  get generators(): readonly LoadProcess[] {
    return this.#generators.filter(({ isAlive }) => isAlive);
  }

  get three(): readonly LoadProcess[] {
    return this.#generators;
  }

  get pids(): readonly number[] {
    return [...this.serverPids, ...this.#generators.map(({ pid }) => pid)];
  }

  get serverPids(): readonly number[] {
    return this.#servers.map(({ pid }) => pid);
  }

  async at(place: Place): Promise<LoadProcess> {
    const leader = await this.#leader();
    const found = this.#generators[place === 'follower' ? (leader + 1) % clients : leader];
    if (found === undefined) throw new Error(`${this.#peer.name} has no ${place}`);
    return found;
  }

  async contender(at: number): Promise<LoadProcess> {
    const contender = this.#client('contender', at);
    this.#contenders.push(contender);
    await contender.ready();
    return contender;
  }

  async killLeader(): Promise<number | undefined> {
    if (!this.#peer.canLoseOne) return undefined;
    const leader = await this.#leader();
    const killedAt = nowMs();
    await this.#servers[leader]?.kill();
    // Its own client may continue only by chance, so a client of another server is measured.
    await this.#generators[leader]?.kill();
    return killedAt;
  }

  async restartKilled(): Promise<void> {
    for (const [at, server] of [...this.#servers.entries()]) {
      if (server.isAlive) continue;
      const again = new Server(server.command);
      this.#servers[at] = again;
      await again.listening(this.#portOf(at));
    }
    for (const [at, generator] of [...this.#generators.entries()]) {
      if (!generator.isAlive) this.#generators[at] = this.#client(generator.name, at);
    }
    await Promise.all(this.#generators.map((generator) => generator.ready()));
  }

  async close(): Promise<void> {
    await Promise.all([...this.#contenders, ...this.#generators].map((generator) => generator.kill()));
    await Promise.all(this.#servers.map((server) => server.stop()));
  }

  /** The number of the server that leads, and of the client beside it. */
  #leader(): Promise<number> {
    return until(`${this.#peer.name} to have a leader`, async () => {
      // A client that has just lost its server fails for a while, by a breaker of its own.
      const views = await Promise.allSettled(this.#generators.map((generator) => generator.ask('status', {})));
      const found = views.findIndex((view) => view.status === 'fulfilled' && view.value.isLeader);
      return found >= 0 && { found };
    }).then(({ found }) => found);
  }

  #client(name: string, at: number): LoadProcess {
    return new LoadProcess(name, this.#adapter(at, ttlMs));
  }

  #adapter(at: number, ttl: number): AdapterSettings {
    return this.#peer.adapter({ ports: this.#clientPorts, at: at % this.#peer.servers, ttlMs: ttl });
  }

  #portOf(at: number): number {
    return this.#clientPorts[at] ?? 0;
  }
}
