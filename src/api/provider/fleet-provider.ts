import type { FleetRole } from '../../client/index.ts';
import type { LockError } from '../../errors.ts';
import type { NodeStatus } from '../../gateway/index.ts';
import { type Host, measuredFleetProcess } from '../../host/contract/index.ts';
import type { SignalOptions } from '../arguments.ts';
import type { ProviderEvents } from './holdfast-provider.ts';
import type { GraceOptions } from './lock-provider.ts';
import { Provider, type ProviderDeps } from './provider.ts';

/** The event of a `FleetProvider` that other providers do not have, with the arguments of its listeners. */
export type FleetEvents = Pick<ProviderEvents, 'role'>;

/** A listener of a `FleetProvider`. */
export type FleetListener<E extends keyof FleetEvents> = (...args: FleetEvents[E]) => void;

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
  readonly #host: Host;
  readonly #label: string;

  /** Internal: use `Holdfast.open`. */
  constructor(deps: ProviderDeps) {
    const { host, label } = deps;
    super(deps, {
      // The session must survive the node of this process.
      isHome: false,
      measured: measuredFleetProcess(host, label),
      roleChanged: (role) => this.emit('role', role),
      shutDown: (leftMs) => host.shutDown(leftMs),
    });
    this.#host = host;
    this.#label = deps.sessionLabel ?? label;
  }

  /** Whether this process hosts a node at the moment, or uses that of another process (`client`). */
  get role(): FleetRole {
    return this.#host.role;
  }

  /**
   * Like {@link HoldfastProvider.status}, and without a request if this process hosts the node. After a failure it
   * rejects with the reason, like every call.
   */
  override async status(options?: SignalOptions): Promise<NodeStatus> {
    const node = this.hasFailed ? undefined : this.#host.node;
    return node?.status() ?? (await this.askStatus(options));
  }

  /** Like {@link HoldfastNode.whenFailed}, for the node that this process hosts, if it ever does. */
  whenFailed(): Promise<LockError | RangeError> {
    return this.failed;
  }

  /** Like {@link HoldfastNode.reload}. With `shared`, only the host of the node uses such files. */
  async reload(): Promise<void> {
    await this.#host.reload();
  }

  /**
   * Makes `/readyz` answer 503 from now on, while this process keeps serving. Call it a few seconds before `close`, so
   * that load balancers choose other processes in time. With `shared`, it has an effect while this process hosts the
   * node. With `join: 'auto'`, its node also declines to take over leadership.
   */
  drain(): void {
    this.#host.drain();
  }

  /** Like {@link LockProvider.close}. Also closes the node of this process, if it has one. */
  override close(options: GraceOptions = {}): Promise<void> {
    return super.close(options);
  }

  /** @internal */
  protected override get shown(): Readonly<Record<string, unknown>> {
    return { label: this.#label, role: this.role };
  }
}
