import { mkdir, mkdtemp } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { freePorts } from '../../test/support/ports.ts';
import { nowMs, until } from '../clock.ts';
import { cpuUsOf, openFilesOf, residentMiBOf } from '../processes/cost.ts';
import { Server, type ServerCommand } from '../processes/server.ts';
import type { Target } from './generator/messages.ts';
import type { Service } from './service.ts';

const voterCount = 3;

const askEveryMs = 100;

/** Under a storm of connections, a server can take this long to start. */
const answerMsMax = 120_000;

/** One server of a cluster. */
export class ClusterNode {
  readonly ports: readonly number[];
  readonly #service: Service;
  readonly #server: Server;

  constructor(service: Service, command: ServerCommand, ports: readonly number[]) {
    this.#service = service;
    this.ports = ports;
    this.#server = new Server(command);
  }

  get cpuUs(): number {
    return cpuUsOf(this.#server.pid);
  }

  get residentMiB(): number {
    return residentMiBOf(this.#server.pid);
  }

  get openFiles(): number {
    return openFilesOf(this.#server.pid);
  }

  async ready(): Promise<void> {
    await this.#server.listening(this.ports[0] ?? 0);
    await polled(`a server of ${this.#service.name} to be ready`, () =>
      this.#service.isReady(this.ports).catch(() => false),
    );
  }

  kill(): Promise<void> {
    return this.#server.kill();
  }
}

/** The voters and the observers of the service, in processes of their own. */
export class Cluster {
  readonly nodes: readonly ClusterNode[];
  readonly target: Target;
  /** Whether each client opens a second, idle connection some time after the first. */
  readonly hasSpares: boolean;
  readonly #filesAtStart: number;

  private constructor(nodes: readonly ClusterNode[], target: Target) {
    this.nodes = nodes;
    this.target = target;
    this.hasSpares = target.kind === 'holdfast';
    this.#filesAtStart = this.#openFiles;
  }

  /** Runs `work` with a new cluster, whose files are below `parent`. */
  static async with<T>(service: Service, parent: string, work: (cluster: Cluster) => Promise<T>): Promise<T> {
    const folder = await mkdtemp(join(parent, `${service.name}-`));
    const folders = Array.from({ length: voterCount + (service.observers?.count ?? 0) }, (_, at) =>
      join(folder, `${at}`),
    );
    for (const each of folders) await mkdir(each);
    const all = await freePorts(folders.length * service.portsEach);
    const ports = folders.map((_, at) => all.slice(at * service.portsEach, (at + 1) * service.portsEach));
    const commands = await service.commands(folders, ports);
    const nodes = commands.map((command, at) => new ClusterNode(service, command, ports[at] ?? []));
    try {
      const voters = nodes.slice(0, voterCount);
      await Promise.all(voters.map((node) => node.ready()));
      await service.observers?.admit(voters.map(endpointOf));
      await Promise.all(nodes.map((node) => node.ready()));
      return await work(new Cluster(nodes, service.target));
    } finally {
      await Promise.all(nodes.map((node) => node.kill()));
    }
  }

  get endpoints(): readonly string[] {
    return this.nodes.map(endpointOf);
  }

  get cpuUs(): number {
    return this.nodes.reduce((sum, node) => sum + node.cpuUs, 0);
  }

  get residentMiB(): number {
    return this.nodes.reduce((sum, node) => sum + node.residentMiB, 0);
  }

  get #openFiles(): number {
    return this.nodes.reduce((sum, node) => sum + node.openFiles, 0);
  }

  /** Waits until the clients have this part of two connections each. Returns false if they should have by now. */
  async awaitSpares(clients: number, part: number): Promise<boolean> {
    // The second connections are spread over up to 20 ms for each client, and a second.
    const giveUpAt = nowMs() + 20 * clients + 3_000;
    while (this.#openFiles - this.#filesAtStart < part * 2 * clients) {
      if (nowMs() > giveUpAt) return false;
      await pause(askEveryMs);
    }
    return true;
  }

  /**
   * Waits until the number of connections of each node has been steady for `steadyMs`. Returns false if that has not
   * happened in time. It counts all open files, so it allows for a few that come and go.
   */
  async settle(clients: number, steadyMs: number): Promise<boolean> {
    const tolerance = 3 + clients / 1_000;
    const giveUpAt = nowMs() + 20_000 + 5 * clients;
    const count = (): readonly number[] => this.nodes.map((node) => node.openFiles);
    let [steady, since] = [count(), nowMs()];
    while (nowMs() - since < steadyMs) {
      if (nowMs() > giveUpAt) return false;
      await pause(askEveryMs);
      const files = count();
      if (files.some((each, at) => Math.abs(each - (steady[at] ?? 0)) > tolerance)) [steady, since] = [files, nowMs()];
    }
    return true;
  }
}

const endpointOf = ({ ports }: ClusterNode): string => `127.0.0.1:${ports[0]}`;

/** Like `until`, but so seldom that the questions cost the servers little. */
const polled = <T>(what: string, check: () => Promise<T | false>): Promise<T> =>
  until<T>(what, async () => (await check()) || pause(askEveryMs, false as const), answerMsMax);
