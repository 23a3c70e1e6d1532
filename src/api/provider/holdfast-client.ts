import type { ServingNode } from '../../client/index.ts';
import { errorFor, type Failure, type NodeStatus } from '../../gateway/index.ts';
import type { Host } from '../../host/contract/index.ts';
import type { SignalOptions } from '../arguments.ts';
import { Provider, type ProviderDeps } from './provider.ts';

/**
 * A client without a node of its own. It offers the same locks over the network, through any node that can serve it.
 * Its calls are those of {@link HoldfastProvider}.
 *
 * @example
 * ```ts
 * await using client = await Holdfast.connect({ endpoints: ['127.0.0.1:7400'] });
 * client.on('disconnected', (reason) => console.warn(reason.message));
 * await client.createLock('invoices').use(() => work());
 * ```
 */
export class HoldfastClient extends Provider {
  readonly #host: Host;
  readonly #label: string;
  /** The node that serves this client, or has served it last. */
  #lastServer: ServingNode | undefined;
  #isConnected: boolean;

  /** Internal: use `Holdfast.connect`. */
  constructor(deps: ProviderDeps) {
    const { host, label, sessionLabel = label } = deps;
    super(deps, {
      isHome: false,
      measured: { type: 'client', clusterId: () => host.gateway.clusterId, node: undefined },
      served: (server, failure) => this.#onServed(server, failure),
      // A connection has nothing to hand over, so a thread that hangs gets no more time.
      shutDown: () => host.shutDown(0),
    });
    this.#host = host;
    this.#label = sessionLabel;
    this.#lastServer = host.server;
    this.#isConnected = host.server !== undefined;
  }

  /**
   * Like {@link HoldfastProvider.status}: the status of the node that serves this client, with its view of the cluster.
   */
  override status(options?: SignalOptions): Promise<NodeStatus> {
    return this.askStatus(options);
  }

  /** @internal */
  protected override get shown(): Readonly<Record<string, unknown>> {
    const { nodeId, endpoint } = this.#host.server ?? {};
    const state = this.isClosed ? 'closed' : nodeId === undefined ? 'disconnected' : 'connected';
    return { label: this.#label, state, ...(nodeId === undefined ? {} : { nodeId, endpoint }) };
  }

  #onServed(server: ServingNode | undefined, failure: Failure): void {
    if (server === undefined) {
      this.#isConnected = false;
      this.emit('disconnected', errorFor(failure));
      return;
    }
    const last = this.#lastServer;
    this.#lastServer = server;
    if (!this.#isConnected) this.emit('connected', server);
    this.#isConnected = true;
    if (last !== undefined && last.nodeId !== server.nodeId) this.emit('nodeChanged', server, last);
  }
}
