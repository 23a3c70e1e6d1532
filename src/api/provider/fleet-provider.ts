import type { FleetConnection, FleetRole, HostedNode } from '../../client/index.ts';
import type { LockError } from '../../errors.ts';
import type { Gateway, NodeStatus } from '../../gateway/index.ts';
import type { Clock, Logger, Random } from '../../platform/index.ts';
import type { SignalOptions } from '../arguments.ts';
import type { ProviderEvents } from './holdfast-provider.ts';
import type { GraceOptions } from './lock-provider.ts';
import { Provider } from './provider.ts';

/** The event of a `FleetProvider` that other providers do not have, with the arguments of its listeners. */
export type FleetEvents = Pick<ProviderEvents, 'role'>;

/** A listener of a `FleetProvider`. */
export type FleetListener<E extends keyof FleetEvents> = (...args: FleetEvents[E]) => void;

/** Starts and stops the nodes of a process, and has its files and health checks. */
export interface FleetHost {
  readonly connection: ProviderConnection;
  reload(): Promise<void>;
  drain(): void;
  /** The process has begun to close. */
  retire?(): void;
  close(leftMs: number): Promise<void>;
}

/** A `FleetConnection`, or a thread that has one. */
interface ProviderConnection extends Pick<FleetConnection, 'role' | 'outage' | 'watcher'> {
  readonly gateway: Gateway;
  /** A node in a thread can be gone a moment before the role changes. It has no status then. */
  readonly node: (Pick<HostedNode, 'figures'> & { status(): NodeStatus | undefined }) | undefined;
}

/** What `FleetProvider` needs in addition to its connection. */
export interface FleetProviderParts {
  readonly connection: ProviderConnection;
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
  readonly label: string;
  readonly sessionTtl: number;
  readonly closeTimeout: number;
  /** Stops the node of this process, if it hosts one, and closes the connection. Never rejects. */
  readonly shutDown: (leftMs: number) => Promise<void>;
  /** Absent if the process has neither files nor health checks. */
  readonly host?: FleetHost | undefined;
}

/**
 * A provider for processes that sometimes host a node and sometimes use that of another process. Locks survive the
 * change. `Holdfast.open` returns it for `shared: true` and `join: 'auto'`. It has all calls of
 * {@link HoldfastProvider}.
 *
 * @example
 * ```ts
 * await using worker = await Holdfast.open({ dataDir: './.data', shared: true });
 * worker.on('role', (role) => console.log(`this process is now the ${role}`));
 * ```
 */
export class FleetProvider extends Provider {
  readonly #connection: ProviderConnection;
  readonly #label: string;
  readonly #host: FleetHost | undefined;

  /** Internal: use `Holdfast.open`. */
  constructor(parts: FleetProviderParts) {
    const { connection, clock, random, logger, label, sessionTtl, closeTimeout, shutDown } = parts;
    const { gateway } = connection;
    super({
      gateway,
      clock,
      random,
      logger,
      label,
      sessionTtlMs: sessionTtl,
      closeTimeoutMs: closeTimeout,
      // The session must survive the node of this process.
      isHome: false,
      outage: () => connection.outage,
      measured: { type: 'client', clusterId: () => gateway.clusterId, node: () => connection.node?.figures() },
      shutDown,
    });
    this.#connection = connection;
    this.#label = label;
    this.#host = parts.host;
    connection.watcher = { changed: (role) => this.emit('role', role), failed: (failure) => this.fail(failure) };
  }

  /** Whether this process hosts a node at the moment, or uses that of another process (`client`). */
  get role(): FleetRole {
    return this.#connection.role;
  }

  /**
   * Like {@link HoldfastProvider.status}, and without a request if this process hosts the node. After a failure it
   * rejects with the reason, like every call.
   */
  override async status(options?: SignalOptions): Promise<NodeStatus> {
    const node = this.hasFailed ? undefined : this.#connection.node;
    return node?.status() ?? (await this.askStatus(options));
  }

  /** Like {@link HoldfastNode.whenFailed}, for the node that this process hosts, if it ever does. */
  whenFailed(): Promise<LockError | RangeError> {
    return this.failed;
  }

  /** Like {@link HoldfastNode.reload}. With `shared`, only the host of the node uses such files. */
  async reload(): Promise<void> {
    await this.#host?.reload();
  }

  /**
   * Lets `/readyz` answer 503 from now on, while this process goes on serving. Call it some seconds before `close`, so that
   * load balancers choose other processes in time. With `shared`, it has an effect while this process hosts the node. With
   * `join: 'auto'`, its node also declines to take over leadership.
   */
  drain(): void {
    this.#host?.drain();
  }

  /** Like {@link LockProvider.close}. Also closes the node of this process, if it has one. */
  override close(options: GraceOptions = {}): Promise<void> {
    const closed = super.close(options);
    this.#host?.retire?.();
    return closed;
  }

  /** @internal */
  protected override get shown(): Readonly<Record<string, unknown>> {
    return { label: this.#label, role: this.role };
  }
}
