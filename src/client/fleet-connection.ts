import type { Failure, NodeStatus } from '../gateway/index.ts';
import type { MetricsSource } from '../metrics/index.ts';
import type { Clock, Logger, Random } from '../platform/index.ts';
import { type ClientAcceptor, connectClient, type TlsSecurity } from '../transport/index.ts';
import type { Targets } from './endpoints.ts';
import { dialInProcess } from './in-process-stream.ts';
import type { Dial } from './link.ts';
import { RemoteGateway } from './remote-gateway.ts';

/**
 * `host`: this process runs the node that it uses. `voter` and `standby` say the same of a process that joined by itself, with
 * the role of its node. `client`: it uses a node of another process.
 */
export type FleetRole = 'host' | 'voter' | 'standby' | 'client';

/** A node in this process. */
export interface HostedNode {
  /** Accepts the sessions of this process, like those of clients. */
  readonly service: ClientAcceptor;
  /** Why the node cannot reach the cluster; undefined if it can. */
  readonly outage: Failure | undefined;
  status(): NodeStatus;
  /** What its metrics show. */
  readonly figures: NonNullable<MetricsSource['node']>;
}

export interface FleetConnectionOptions {
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
  /** Name of this process in views and events. */
  readonly label: string;
  /** See `LinkOptions`. */
  readonly pingIntervalMs: number;
  readonly insecure: boolean;
  readonly tls?: TlsSecurity | undefined;
  readonly token?: string | undefined;
  /** Opens a stream to a node of another process. Default: `connectClient`. */
  readonly dial?: Dial | undefined;
  /** The node that served this process is gone. Another one is sought already. */
  readonly lost?: (() => void) | undefined;
  /** Why no node has been found yet. The gateway cannot say that, because it has not been given any to dial. */
  readonly whyNeverServed?: (() => Failure | undefined) | undefined;
  readonly roleChanged?: ((role: FleetRole) => void) | undefined;
}

/** The endpoint of the node in this process. It is not a valid address, so no other node can have it. */
const here = 'this process';

/**
 * Connects a process to the cluster, through a node that it hosts or through nodes of other processes. Sessions, open
 * requests and queries survive a switch between the two. Users get it as a `FleetProvider`, which reports the role.
 *
 * It decides nothing by itself: its owner starts and stops nodes, and then calls `host` or `connect`.
 */
export class FleetConnection {
  readonly gateway: RemoteGateway;
  /** See `LinkOptions`. A tenth of the session TTL, up to a second. */
  readonly pingIntervalMs: number;
  readonly #dialOthers: Dial;
  readonly #whyNeverServed: FleetConnectionOptions['whyNeverServed'];
  readonly #roleChanged: FleetConnectionOptions['roleChanged'];
  #node: HostedNode | undefined;
  #role: FleetRole = 'client';

  /** Opens no connection before `host` or `connect` is called. */
  constructor(options: FleetConnectionOptions) {
    const { dial = connectClient } = options;
    this.pingIntervalMs = options.pingIntervalMs;
    this.#dialOthers = dial;
    this.#whyNeverServed = options.whyNeverServed;
    this.#roleChanged = options.roleChanged;
    this.gateway = new RemoteGateway({
      ...options,
      endpoints: [],
      clusterId: undefined,
      requireLeader: true,
      dial: (call) => this.#dial(call),
    });
  }

  /** The node that this process hosts. */
  get node(): HostedNode | undefined {
    return this.#node;
  }

  get role(): FleetRole {
    return this.#role;
  }

  /** Why this process cannot reach the cluster; undefined if it can. */
  get outage(): Failure | undefined {
    return this.#node === undefined ? (this.#whyNeverServed?.() ?? this.gateway.delay) : this.#node.outage;
  }

  /**
   * Uses this node from now on. Call it when the node is ready, because it refuses clients before, and again when its role
   * has changed.
   */
  host(node: HostedNode, role: Exclude<FleetRole, 'client'> = 'host'): void {
    const isHere = this.#node === node;
    this.#become(node, role);
    if (isHere && this.gateway.isConnected) return;
    this.gateway.redirect({ endpoints: [here], isFixed: true, clusterId: node.status().clusterId });
  }

  /**
   * Uses nodes of other processes from now on. A node that this process hosted must go on until then, and can be stopped
   * afterwards.
   */
  connect(targets: Targets): void {
    this.#become(undefined, 'client');
    this.gateway.redirect(targets);
  }

  #become(node: HostedNode | undefined, role: FleetRole): void {
    const before = this.#role;
    this.#node = node;
    this.#role = role;
    if (role !== before) this.#roleChanged?.(role);
  }

  #dial(call: Parameters<Dial>[0]): ReturnType<Dial> {
    if (call.endpoint !== here) return this.#dialOthers(call);
    return dialInProcess(this.#node?.service ?? endedNode)(call);
  }
}

const endedNode: ClientAcceptor = {
  accept: () => ({ code: 'SHUTTING_DOWN', text: 'the node of this process has ended' }),
};
