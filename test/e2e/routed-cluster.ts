import { join } from 'node:path';
import { expect } from 'vitest';
import { Cli, run } from '../support/cli.ts';
import { Links, type LinksOptions } from '../support/links.ts';
import { freePorts } from '../support/ports.ts';
import { ProcessGroup } from '../support/process-group.ts';
import { until } from '../support/waiting.ts';

export const voters = ['a', 'b', 'c'] as const;

/** The nodes listen on 127.0.0.1 only. */
const advertisedHost = '127.0.0.2';

export interface RoutedClusterOptions extends LinksOptions {
  readonly hasTls: boolean;
  /** Nodes besides the voters. They start with `--join`. */
  readonly joining?: readonly string[];
}

interface Ports {
  readonly listen: number;
  readonly health: number;
}

/**
 * Processes of `holdfast serve` that reach each other through one proxy for each pair. For all other processes, such as
 * that of the test, nothing listens at the advertised addresses.
 */
export class RoutedCluster implements AsyncDisposable {
  readonly #processes = new ProcessGroup();
  readonly folder: string = this.#processes.folder;
  readonly #options: RoutedClusterOptions;
  readonly #ports = new Map<string, Ports>();
  #links: Links | undefined;

  constructor(options: RoutedClusterOptions) {
    this.#options = options;
  }

  /** Starts the voters, and waits until they are ready. */
  async open(): Promise<void> {
    const { joining = [], hasTls } = this.#options;
    const nodeIds = [...voters, ...joining];
    const free = [...(await freePorts(2 * nodeIds.length))];
    for (const nodeId of nodeIds) {
      const [listen = 0, health = 0] = free.splice(0, 2);
      this.#ports.set(nodeId, { listen, health });
    }
    const nodes = nodeIds.map((id) => ({ id, address: this.advertisedBy(id), port: this.portsOf(id).listen }));
    this.#links = await Links.between(nodes, this.#options);
    if (hasTls) await this.#makeCertificates(nodeIds);
    for (const nodeId of voters) this.start(nodeId);
    await this.untilReady(voters);
  }

  get links(): Links {
    if (this.#links === undefined) throw new Error('the cluster was not opened');
    return this.#links;
  }

  /** The option `tls` of clients. */
  get clientTls(): string | undefined {
    return this.#options.hasTls ? join(this.folder, 'certs', 'client') : undefined;
  }

  portsOf(nodeId: string): Ports {
    const ports = this.#ports.get(nodeId);
    if (ports === undefined) throw new Error(`no node ${nodeId}`);
    return ports;
  }

  advertisedBy(nodeId: string): string {
    return `${advertisedHost}:${this.portsOf(nodeId).listen}`;
  }

  node(nodeId: string): Cli {
    return this.#processes.get(nodeId);
  }

  start(nodeId: string): void {
    const { listen, health } = this.portsOf(nodeId);
    const args = ['serve', '--node-id', nodeId, '--data-dir', join(this.folder, nodeId)];
    args.push('--listen', `127.0.0.1:${listen}`, '--health-listen', `127.0.0.1:${health}`);
    args.push('--advertise', this.advertisedBy(nodeId));
    args.push('--members', voters.map((id) => `${id}=${this.advertisedBy(id)}`).join(','));
    if (this.#options.joining?.includes(nodeId) === true) args.push('--join');
    if (this.#options.hasTls) args.push('--tls-dir', join(this.folder, 'certs', nodeId));
    this.#processes.add(nodeId, this.command(nodeId, args));
  }

  /** Runs `holdfast` on a host that reaches the advertised addresses. */
  command(host: string, args: readonly string[]): Cli {
    return new Cli(args, this.links.environmentOf(host));
  }

  async untilReady(nodeIds: readonly string[]): Promise<void> {
    const isReady = (nodeId: string): Promise<boolean> =>
      fetch(`http://127.0.0.1:${this.portsOf(nodeId).health}/readyz`).then(
        async (answer) => (await answer.text()) !== '' && answer.ok,
        () => false,
      );
    for (const nodeId of nodeIds) await until(`${nodeId} to be ready`, () => isReady(nodeId), 90_000);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#processes[Symbol.asyncDispose]();
    await this.#links?.[Symbol.asyncDispose]();
  }

  async #makeCertificates(nodeIds: readonly string[]): Promise<void> {
    for (const args of [
      ['client', 'client'],
      ...nodeIds.map((nodeId) => ['node', nodeId, '127.0.0.1', advertisedHost]),
    ]) {
      expect(await run(['cert', ...args, '--dir', join(this.folder, 'certs')])).toMatchObject({ code: 0 });
    }
  }
}
