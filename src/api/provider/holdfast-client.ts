import type { RemoteGateway } from '../../client/index.ts';
import { errorFor, type Failure, type Gateway, type NodeStatus } from '../../gateway/index.ts';
import type { Clock, Random } from '../../platform/index.ts';
import type { ClientSettings } from '../../settings.ts';
import type { SignalOptions } from '../arguments.ts';
import { Provider } from './provider.ts';

/** What a client knows of its connection: a `RemoteGateway`, or a thread that has one. */
export interface ClientConnection
  extends Pick<RemoteGateway, 'server' | 'failure' | 'delay' | 'dismissal' | 'whenServed'> {
  /** Called if the thread ends by itself. */
  onFailed?: (failure: Failure) => void;
}

/** What `HoldfastClient` needs in addition to its gateway. */
interface ClientParts extends Pick<ClientSettings, 'label' | 'sessionTtl' | 'closeTimeout' | 'logger'> {
  readonly connection: ClientConnection;
  readonly clock: Clock;
  readonly random: Random;
  readonly shutDown: () => Promise<void> | void;
}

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
  readonly #label: string;
  readonly #connection: ClientConnection;

  /** Internal: use `Holdfast.connect`. */
  constructor(gateway: Gateway, parts: ClientParts) {
    const { connection, sessionTtl, label, closeTimeout, logger, clock, random, shutDown } = parts;
    super({
      gateway,
      clock,
      random,
      logger,
      label,
      sessionTtlMs: sessionTtl,
      closeTimeoutMs: closeTimeout,
      isHome: false,
      outage: () => connection.delay,
      stoppedBy: () => connection.dismissal,
      measured: { type: 'client', clusterId: () => gateway.clusterId, node: undefined },
      shutDown,
    });
    this.#label = label;
    this.#connection = connection;
    this.#watchConnection(connection);
    connection.onFailed = (failure) => this.fail(failure);
  }

  /**
   * Like {@link HoldfastProvider.status}: the status of the node that serves this client, with its view of the cluster.
   */
  override status(options?: SignalOptions): Promise<NodeStatus> {
    return this.askStatus(options);
  }

  /** @internal */
  protected override get shown(): Readonly<Record<string, unknown>> {
    const { nodeId, endpoint } = this.#connection.server ?? {};
    const state = this.isClosed ? 'closed' : nodeId === undefined ? 'disconnected' : 'connected';
    return { label: this.#label, state, ...(nodeId === undefined ? {} : { nodeId, endpoint }) };
  }

  #watchConnection(connection: ClientConnection): void {
    let former = connection.server;
    let isConnected = former !== undefined;
    connection.whenServed = (server) => {
      if (server === undefined) {
        isConnected = false;
        this.emit('disconnected', errorFor(connection.failure));
        return;
      }
      const last = former;
      former = server;
      if (!isConnected) this.emit('connected', server);
      isConnected = true;
      if (last !== undefined && last.nodeId !== server.nodeId) this.emit('nodeChanged', server, last);
    };
  }
}
