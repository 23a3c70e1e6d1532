import type { SessionId } from '../commands/index.ts';
import type { Failure } from '../gateway/index.ts';
import type { Clock, Logger, Random } from '../platform/index.ts';
import type { ServerMessage } from '../protocol/index.ts';
import type { TlsSecurity } from '../transport/index.ts';
import type { Targets } from './endpoints.ts';
import type { Dial } from './link.ts';
import type { SessionKey } from './move.ts';

export interface ConnectionOptions extends Targets {
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
  readonly label: string;
  readonly insecure: boolean;
  /** See `ConnectOptions` of the transport. */
  readonly tls?: TlsSecurity | undefined;
  readonly token?: string | undefined;
  /** Only nodes of this cluster are accepted. Absent: the cluster of the first node that is reached. */
  readonly clusterId: string | undefined;
  /** False: also accepts a node that knows no leader. */
  readonly requireLeader: boolean;
  /** See `LinkOptions`. */
  readonly pingIntervalMs: number;
  /** Opens a stream to a node. */
  readonly dial: Dial;
  /** Called if all nodes refuse the certificate or token of this client before one has accepted it. */
  readonly denied?: (() => void) | undefined;
  /** Whether calls are made before a node has served this client. Lasting refusals then fail them, and are logged. */
  readonly isUsedAtOnce?: boolean | undefined;
  /** Called when the connection to the node that served this client has ended. */
  readonly lost?: (() => void) | undefined;
}

export interface ConnectionEvents {
  /**
   * Another node serves this client. Everything that is unanswered must be sent again. `isOtherCluster`: the node belongs
   * to a cluster that has taken the place of the former one, and does not know its sessions. `attaching`: the sessions that
   * the node has been asked to attach already. Its answers follow.
   */
  connected(isOtherCluster: boolean, attaching: ReadonlySet<SessionId> | undefined): void;
  received(message: ServerMessage): void;
  /** The node that serves this client has sent another view. */
  viewed(): void;
  /** See `ClusterReplacement.dismissal`. The search for a node goes on. */
  dismissed(failure: Failure): void;
  /** False while a change of the node would fail a call. The client then moves only if it has to. */
  mayMove(): boolean;
  /** The sessions that a move must not end. */
  sessions(): readonly SessionKey[];
  /** How many requests have no final answer. */
  openRequests(): number;
  /** About how many milliseconds are left until the next deadline of a session. Infinite if there is none. */
  timeLeftMs(): number;
}

/** The node that serves a client. */
export interface ServingNode {
  readonly nodeId: string;
  /** `host:port`. */
  readonly endpoint: string;
}
