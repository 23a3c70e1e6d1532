import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'vitest';
import { freePorts } from '../support/ports.ts';
import { TcpProxy } from '../support/proxy.ts';
import { until } from '../support/waiting.ts';
import { Cli, run } from './serving.ts';

export const voters = ['a', 'b', 'c'] as const;

/** The nodes listen on 127.0.0.1 only. */
const advertisedHost = '127.0.0.2';

export interface RoutedClusterOptions {
  readonly hasTls: boolean;
  /** Nodes besides the voters. They start with `--join`. */
  readonly joining?: readonly string[];
  /** Hosts of commands. */
  readonly clients?: readonly string[];
  /** The round trip between two hosts, in milliseconds. Default 0. */
  readonly roundTripMs?: (from: string, to: string) => number;
}

interface Ports {
  readonly listen: number;
  readonly health: number;
}

interface Route {
  readonly from: string;
  readonly to: string;
  readonly link: TcpProxy;
}

/**
 * Processes of `holdfast serve` that reach each other through one proxy for each pair. For all other processes, such as
 * that of the test, nothing listens at the advertised addresses.
 */
export class RoutedCluster implements AsyncDisposable {
  readonly folder: string = mkdtempSync(join(tmpdir(), 'holdfast-routed-'));
  readonly #options: RoutedClusterOptions;
  readonly #ports = new Map<string, Ports>();
  readonly #routes: Route[] = [];
  readonly #nodes = new Map<string, Cli>();

  constructor(options: RoutedClusterOptions) {
    this.#options = options;
  }

  /** Starts the voters, and waits until they are ready. */
  async open(): Promise<void> {
    const { joining = [], clients = [], hasTls } = this.#options;
    const nodeIds = [...voters, ...joining];
    const free = [...(await freePorts(2 * nodeIds.length))];
    for (const nodeId of nodeIds) {
      const [listen = 0, health = 0] = free.splice(0, 2);
      this.#ports.set(nodeId, { listen, health });
    }
    for (const from of [...nodeIds, ...clients]) for (const to of nodeIds) await this.#addRoute(from, to);
    if (hasTls) await this.#makeCertificates(nodeIds);
    for (const nodeId of voters) this.start(nodeId);
    await this.untilReady(voters);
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
    const node = this.#nodes.get(nodeId);
    if (node === undefined) throw new Error(`${nodeId} was not started`);
    return node;
  }

  start(nodeId: string): void {
    const { listen, health } = this.portsOf(nodeId);
    const args = ['serve', '--node-id', nodeId, '--data-dir', join(this.folder, nodeId)];
    args.push('--listen', `127.0.0.1:${listen}`, '--health-listen', `127.0.0.1:${health}`);
    args.push('--advertise', this.advertisedBy(nodeId));
    args.push('--members', voters.map((id) => `${id}=${this.advertisedBy(id)}`).join(','));
    if (this.#options.joining?.includes(nodeId) === true) args.push('--join');
    if (this.#options.hasTls) args.push('--tls-dir', join(this.folder, 'certs', nodeId));
    this.#nodes.set(nodeId, this.command(nodeId, args));
  }

  /** Runs `holdfast` on a host that reaches the advertised addresses. */
  command(host: string, args: readonly string[]): Cli {
    const routes = this.#routes
      .filter(({ from }) => from === host)
      .map(({ to, link }) => [this.advertisedBy(to), { port: link.port, connectMs: this.#roundTripMs(host, to) }]);
    const preload = new URL('programs/routes.mjs', import.meta.url).href;
    return new Cli(args, {
      NODE_OPTIONS: `--import=${preload}`,
      TEST_ROUTES: JSON.stringify(Object.fromEntries(routes)),
    });
  }

  async untilReady(nodeIds: readonly string[]): Promise<void> {
    const isReady = (nodeId: string): Promise<boolean> =>
      fetch(`http://127.0.0.1:${this.portsOf(nodeId).health}/readyz`).then(
        async (answer) => (await answer.text()) !== '' && answer.ok,
        () => false,
      );
    for (const nodeId of nodeIds) await until(`${nodeId} to be ready`, () => isReady(nodeId), 90_000);
  }

  /** Holds back all bytes between this node and the others. With `false`, delivers them. */
  isolate(nodeId: string, isIsolated = true): void {
    for (const { from, to, link } of this.#routes) {
      if (from !== nodeId && to !== nodeId) continue;
      if (isIsolated) link.hold();
      else link.resume();
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all([...this.#nodes.values()].map((node) => node.kill()));
    await Promise.all(this.#routes.map(({ link }) => link.close()));
    rmSync(this.folder, { recursive: true, force: true });
  }

  #roundTripMs(from: string, to: string): number {
    return this.#options.roundTripMs?.(from, to) ?? 0;
  }

  async #addRoute(from: string, to: string): Promise<void> {
    const link = await TcpProxy.to(this.portsOf(to).listen);
    link.delay(this.#roundTripMs(from, to) / 2);
    this.#routes.push({ from, to, link });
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
