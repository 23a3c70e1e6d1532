import { HoldfastClient } from '../api/provider/index.ts';
import { outOfRange, wrongType } from '../errors.ts';
import type { Failure } from '../gateway/index.ts';
import { HoldfastNode } from '../holdfast.ts';
import type { NodeClock } from './node-clock.ts';
import type { SimulatedCluster } from './simulated-cluster.ts';
import { SimulatedHost } from './simulated-host.ts';
import { checkHostName, type TestClusterSettings } from './test-cluster-options.ts';

/** Time limit for closing a provider, in milliseconds. */
export const closeTimeoutMs = 1_000;

interface ClientHost {
  readonly provider: HoldfastClient;
  readonly clock: NodeClock;
}

interface NodeHome {
  readonly provider: HoldfastNode;
  readonly host: SimulatedHost;
}

/** The nodes and clients of a test cluster by name, with their providers. */
export class TestHosts {
  readonly #cluster: SimulatedCluster;
  readonly #settings: TestClusterSettings;
  readonly #nodes = new Map<string, NodeHome>();
  readonly #clients = new Map<string, ClientHost>();

  constructor(cluster: SimulatedCluster, settings: TestClusterSettings) {
    this.#cluster = cluster;
    this.#settings = settings;
    cluster.failed = (nodeId, failure) => this.#nodes.get(nodeId)?.host.fail(failure);
  }

  /** Names of all hosts, nodes first. */
  get names(): readonly string[] {
    return [...this.#settings.nodeIds, ...this.#clients.keys()];
  }

  get nodes(): readonly HoldfastNode[] {
    return [...this.#nodes.values()].map(({ provider }) => provider);
  }

  get clients(): readonly HoldfastClient[] {
    return [...this.#clients.values()].map(({ provider }) => provider);
  }

  node(nodeId: string): HoldfastNode {
    return this.#home(nodeId).provider;
  }

  start(nodeId: string): HoldfastNode {
    const { sessionTtl, logger, wrappers } = this.#settings;
    const host = new SimulatedHost(this.#cluster, nodeId);
    const environment = wrappers?.node(this.#cluster, nodeId, host) ?? host;
    const provider = new HoldfastNode(environment, { nodeId, sessionTtl, logger, closeTimeout: closeTimeoutMs });
    this.#nodes.set(nodeId, { provider, host });
    return provider;
  }

  /** Pending calls of the provider reject. In a real process, no caller would be left to see that. */
  kill(nodeId: string): void {
    const { provider, host } = this.#home(nodeId);
    if (!this.#cluster.isAlive(nodeId)) return;
    const failure: Failure = { code: 'BACKEND', text: `node ${nodeId} was killed by its test` };
    this.#cluster.kill(nodeId);
    host.fail(failure);
    host.runtime.stop({ deadlineMs: 0 }, () => undefined);
    provider.close().catch(() => undefined);
  }

  client(asked: string | undefined): HoldfastClient {
    const name = asked === undefined ? `client-${this.#clients.size + 1}` : checkHostName(asked, 'client(name): name');
    if (this.names.includes(name)) throw wrongType(`client(name): there is a ${name} already`);
    const { sessionTtl, logger, wrappers } = this.#settings;
    const { gateway, clock } = this.#cluster.connect(name);
    const direct = { gateway, connection: gateway, clock, shutDown: () => gateway.close() };
    const environment = wrappers?.client(this.#cluster, name, { gateway, clock }) ?? direct;
    const provider = new HoldfastClient(environment.gateway, {
      ...environment,
      label: name,
      sessionTtl,
      logger,
      closeTimeout: closeTimeoutMs,
      random: this.#cluster.random,
    });
    this.#clients.set(name, { provider, clock });
    return provider;
  }

  /** The clock of a host, which is also used to pause it. */
  clock(name: string): NodeClock {
    const client = this.#clients.get(name);
    if (client !== undefined) return client.clock;
    this.#home(name);
    return this.#cluster.clock(name);
  }

  /** Throws a RangeError if there is no such host. */
  check(name: string): string {
    if (this.names.includes(name)) return name;
    throw outOfRange(`there is no ${JSON.stringify(name)}; there are ${this.names.join(', ')}`);
  }

  #home(nodeId: string): NodeHome {
    const home = this.#nodes.get(nodeId);
    if (home !== undefined) return home;
    throw outOfRange(`there is no node ${JSON.stringify(nodeId)}; there are ${this.#settings.nodeIds.join(', ')}`);
  }
}
