import { HoldfastClient, type ProviderDeps } from '../api/provider/index.ts';
import { outOfRange, wrongType } from '../errors.ts';
import type { Failure } from '../gateway/index.ts';
import { HoldfastNode } from '../holdfast.ts';
import { type Host, HostInbox, type HostListener } from '../host/contract/index.ts';
import { ClientHost } from '../host/remote/index.ts';
import { invariant } from '../platform/index.ts';
import { NodeClock } from './node-clock.ts';
import type { SimulatedCluster } from './simulated-cluster.ts';
import { SimulatedHost } from './simulated-host.ts';
import { checkHostName, type TestClusterSettings } from './test-cluster-options.ts';
import type { TimeControl } from './time-control.ts';

/** Time limit for closing a provider, in milliseconds. */
export const closeTimeoutMs = 1_000;

interface ClientHome {
  readonly provider: HoldfastClient;
  readonly clock: NodeClock;
}

interface NodeHome {
  readonly provider: HoldfastNode;
  readonly host: SimulatedHost;
}

/** The nodes and clients of a test cluster by name, with their providers. */
export class TestHosts {
  /** Those of the providers that start from now on. Tests of this repository lower them. */
  sessionLimits: ProviderDeps['limits'];
  readonly #cluster: SimulatedCluster;
  readonly #settings: TestClusterSettings;
  readonly #timeControl: TimeControl | undefined;
  readonly #nodes = new Map<string, NodeHome>();
  readonly #clients = new Map<string, ClientHome>();

  constructor(cluster: SimulatedCluster, settings: TestClusterSettings, timeControl?: TimeControl) {
    this.#timeControl = timeControl;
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
    const [simulation, inbox] = [this.#cluster, new HostInbox()];
    let simulated: SimulatedHost | undefined;
    const open = (listener: HostListener): Host => {
      simulated = new SimulatedHost(simulation, nodeId, listener);
      return simulated;
    };
    const host = this.#settings.wrappers?.node({ simulation, name: nodeId, open, listener: inbox }) ?? open(inbox);
    invariant(simulated !== undefined, 'a wrapper starts its node');
    const provider = new HoldfastNode({ host, inbox, label: nodeId, ...this.#providerOptions });
    this.#nodes.set(nodeId, { provider, host: simulated });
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
    const [simulation, inbox] = [this.#cluster, new HostInbox()];
    const clock = new NodeClock(simulation.time, 1);
    const open = ({ served }: HostListener): Host =>
      new ClientHost({ gateway: simulation.connectOn(clock, name, { served }), clock, random: simulation.random });
    const host = this.#settings.wrappers?.client({ simulation, name, open, listener: inbox }, clock) ?? open(inbox);
    const provider = new HoldfastClient({ host, inbox, label: name, ...this.#providerOptions });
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

  get #providerOptions(): Pick<ProviderDeps, 'settings' | 'limits' | 'awaitsWork'> {
    const { sessionTtl, logger } = this.#settings;
    return {
      settings: { sessionTtl, logger, closeTimeout: closeTimeoutMs },
      limits: this.sessionLimits,
      awaitsWork: (ended) => this.#timeControl?.outlast?.(ended, closeTimeoutMs),
    };
  }

  #home(nodeId: string): NodeHome {
    const home = this.#nodes.get(nodeId);
    if (home !== undefined) return home;
    throw outOfRange(`there is no node ${JSON.stringify(nodeId)}; there are ${this.#settings.nodeIds.join(', ')}`);
  }
}
