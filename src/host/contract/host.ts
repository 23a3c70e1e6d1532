import type { FleetRole, ServingNode } from '../../client/index.ts';
import type { Failure, Gateway, NodeStatus } from '../../gateway/index.ts';
import type { MetricsFormat, MetricsSource } from '../../metrics/index.ts';
import type { Clock, Random } from '../../platform/index.ts';

/**
 * What a provider runs on: a node, a connection, a process that switches between the two, or a worker thread that has one
 * of these. The provider owns the sessions and locks, and the host owns the files, ports and timers.
 *
 * A provider that closes calls `retire`, ends its sessions, and then calls `shutDown`. It does so after a failure, too.
 */
export interface Host {
  /** For the sessions and reads of the provider. It stays the same when the role changes. */
  readonly gateway: Gateway;
  readonly clock: Clock;
  readonly random: Random;
  /** Why the cluster cannot be reached at the moment; undefined if it can. */
  readonly outage: Failure | undefined;
  /** Why the gateway reports all sessions as unknown, if it does. A thread reads it with each batch of replies. */
  readonly stoppedBy: Failure | undefined;
  /** Always `host` for an embedded node, and `client` for a client. */
  readonly role: FleetRole;
  /** The node of this process. Undefined while the role is `client`. */
  readonly node: NodeReader | undefined;
  /** The node that serves a client. Other hosts do not tell. */
  readonly server: ServingNode | undefined;
  /** Lets health checks report that the process is about to close. Clients stay. */
  drain(): void;
  /** The provider closes within `stopMs`. Only an embedded node uses that time, and begins to send its clients away. */
  retire(stopMs: number): void;
  /** Reads the files of certificates and permissions again. Never rejects. */
  reload(): Promise<void>;
  /** Transfers leadership and closes everything, shortly after `leftMs` at the latest. Never rejects. */
  shutDown(leftMs: number): Promise<void>;
  /**
   * Drains, and if the node has too many clients for its `closeTimeout`, sends them away within `longestMs`. Only the hosts
   * that `holdfast serve` uses have it.
   */
  dismissLargeCrowd?(longestMs: number): Promise<void>;
}

/** Reads the state of a node at once. A node in a thread can be gone a moment before the role changes, and has none then. */
export interface NodeReader {
  status(): NodeStatus | undefined;
  readonly figures: NonNullable<MetricsSource['node']>;
}

/** How a host reaches its provider. The host gets it at construction, and may call it before it is open. */
export interface HostListener {
  /** The host can serve no locks any more, and does not start again. */
  readonly failed: (failure: Failure) => void;
  /** An embedded node can serve for the first time, or has ended before. */
  readonly caughtUp: () => void;
  /** The host has started, and `open` now waits until it can serve. Not called with a thread, or for a shared node. */
  readonly waiting?: ((host: WaitingHost) => void) | undefined;
  readonly roleChanged: (role: FleetRole) => void;
  /** Another node serves a client, or none. `failure` has the reason for the latter. */
  readonly served: (server: ServingNode | undefined, failure: Failure) => void;
  /**
   * The text for `/metrics`, with the metrics of the locks. `type` is the label that has the node id on that page. Without
   * an answer, for example before there is a provider, the host shows what it knows itself. A promise must not reject.
   */
  readonly metrics: (
    format: MetricsFormat,
    type: MetricsSource['type'],
  ) => string | undefined | Promise<string | undefined>;
}

/** What can be asked of a host before it is open. */
export type WaitingHost = Pick<Host, 'node' | 'gateway' | 'outage'>;
