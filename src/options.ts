import type { AccessRules } from './access/index.ts';
import type { Logger } from './platform/index.ts';

/** Options of an embedded node. Times are whole milliseconds. Unknown options cause a TypeError. */
export interface HoldfastOptions {
  /**
   * Directory of all data of the node, created with mode 0700 if absent. Each node needs its own, and only one process
   * can open it.
   */
  readonly dataDir: string;
  /**
   * How long `open` waits for a data directory that another process or node uses, 0 to 3,600,000. Set it if the next
   * process of a node starts before the previous one has exited. Default 0: `open` rejects with `DATA_DIR_IN_USE` at
   * once.
   */
  readonly dataDirTimeout?: number | undefined;
  /**
   * Declares that file locks on the network file system of `dataDir` exclude all machines that mount it, even after its
   * server has restarted. Without this, a node on NFS or SMB logs a warning. Default false.
   */
  readonly allowNetworkFileSystem?: boolean | undefined;
  /**
   * With `true`, all processes of this machine that open `dataDir` share one node: see `SharedNodeOptions`. Default false.
   */
  readonly shared?: false | undefined;
  /**
   * 1 to 64 characters of `A-Z a-z 0-9 . _ -`. It cannot change during the life of the data directory. Default `node`.
   */
  readonly nodeId?: string | undefined;
  /**
   * Name of this process in views and events, at most 128 bytes without control characters. Each process of a shared node
   * can have its own. Default: `nodeId`.
   */
  readonly label?: string | undefined;
  /**
   * `host:port` or `[ipv6]:port` on which the node accepts peers and clients. Required with more than one member.
   * Without it, a single node does not listen. Port 0 selects a free port and is allowed for a single node only.
   */
  readonly listen?: string | undefined;
  /**
   * The address that other nodes and clients connect to. Default: `listen`, or this node's entry in `members` if
   * `listen` is a wildcard address.
   */
  readonly advertise?: string | undefined;
  /**
   * The first members of the cluster, 1 to 9, as node id and address. This node must be among them. Used only while the
   * data directory is new; later the replicated log defines the members. Default: a cluster of this node alone.
   * With `NODE_ENV=production`, a node that is new or has no `listen` needs this option, `shared` or `sealed`.
   * A single node lists itself.
   */
  readonly members?: Readonly<Record<string, string>> | undefined;
  /**
   * How long the cluster keeps the locks of a process without hearing from it, 1,000 to 3,600,000. Default 10,000. A
   * holder gives up its locks earlier, by a tenth of this time and at least 200 ms.
   */
  readonly sessionTtl?: number | undefined;
  /**
   * Runs the node in a worker thread, so that it keeps serving while the application blocks its event loop. See
   * docs/threads.md. Default false.
   */
  readonly thread?: boolean | undefined;
  /**
   * With `thread`: the locks of this process survive a block of its event loop for up to this long, 1 to 3,600,000. A
   * process that hangs keeps its locks for this long, too. Default: they survive as long as without a thread.
   */
  readonly maxEventLoopBlock?: number | undefined;
  /**
   * Time between heartbeats or log entries of a busy leader, 10 to 60,000. Default 100. An idle leader waits a fifth of
   * `electionTimeout`.
   */
  readonly heartbeatInterval?: number | undefined;
  /**
   * Followers start an election after one to two times this period without a heartbeat. At least 5 heartbeat intervals,
   * at most 600,000. Default 1,000.
   */
  readonly electionTimeout?: number | undefined;
  /** How long `open` waits for a leader, 1 to 3,600,000. Default 30,000. */
  readonly readyTimeout?: number | undefined;
  /**
   * With `false`, `open` resolves as soon as the data directory and the ports are open, so that a service can start while
   * its cluster has no majority. Calls then wait as in an outage, so give them a `timeout`. If the node fails before it is
   * ready, `whenFailed` has the reason. Default true.
   */
  readonly waitForLeader?: boolean | undefined;
  /**
   * Aborting it while `open` waits closes everything again, and `open` rejects with a `CancelledError`. It has no effect
   * afterwards.
   */
  readonly signal?: AbortSignal | undefined;
  /**
   * How long `close` may take to wait for aborted work, release locks, send clients away and hand over leadership, 0 to
   * 600,000. Default 5,000.
   */
  readonly closeTimeout?: number | undefined;
  /**
   * A leader steps down if a single disk write takes longer than this and the others can replace it, 10 to 600,000. Default:
   * `electionTimeout`.
   */
  readonly diskStallTimeout?: number | undefined;
  /**
   * The node joins an existing cluster instead of forming one. `members` names members of that cluster; the node itself
   * need not be among them. It waits until `addMember` admits it. Has no effect once it is a member. Default false.
   */
  readonly join?: boolean | undefined;
  /**
   * A new cluster grants nothing until `restore` or `unseal` is called. Set it for all first members. Has no effect on a
   * cluster that has opened a session, or was unsealed. Default false.
   */
  readonly sealed?: boolean | undefined;
  /**
   * Whenever this node becomes the leader, it transfers leadership to another voter that can take it. For a node at a
   * small or distant site, or in a busy process. It still votes, and leads if no other voter can. Default false.
   */
  readonly avoidLeadership?: boolean | undefined;
  /**
   * A logger with the methods of pino. Default: no log. Errors thrown by callbacks, and an unreachable cluster while
   * requests wait for it, then become process warnings.
   */
  readonly logger?: Logger | undefined;
  /**
   * Allows unencrypted connections beyond loopback. Set it only if the network is protected by other means. With `tls`,
   * allows them in addition to encrypted ones, while a running cluster changes to TLS. Default false.
   */
  readonly insecure?: boolean | undefined;
  /**
   * Encrypts all connections, and lets in only nodes and clients that prove who they are: certificates, or a directory
   * with `tls.crt`, `tls.key` and `ca.crt`. Default: no encryption.
   */
  readonly tls?: string | TlsOptions | undefined;
  /**
   * What clients may do: rules, or the path of a JSON file with them, which is read again when it changes. All nodes need
   * the same rules. They do not restrict the code in a node's own process. Default: every client may do everything.
   * With `listen`, it needs `tls`, or `insecure` in a trusted network.
   */
  readonly auth?: string | AccessRules | undefined;
  /** `host:port` of an HTTP server for `/livez`, `/readyz`, `/can-stop` and `/metrics`. Default: none. */
  readonly healthListen?: string | undefined;
  /**
   * Path of a trace file for debugging, created with mode 0600 if absent. It gets one JSON line for each applied log
   * entry, vote, term as leader and installed snapshot. Each node needs its own, and the file is never truncated. If a
   * write fails, the node logs that once and continues without the file. Default: none.
   */
  readonly journal?: string | undefined;
  /** Limits on the resources of this node. */
  readonly limits?: LimitOptions | undefined;
}

/**
 * Options of a node that all processes of a machine share, such as the workers of PM2 or `node:cluster`. All of them
 * must pass the same options. The node's own options come from the process that hosts it.
 */
export interface SharedNodeOptions extends Omit<HoldfastOptions, 'shared'> {
  readonly shared: true;
}

/**
 * Options of a process that joins by itself. The cluster decides whether it hosts a node or uses those of other processes,
 * and this can change while it holds locks. Unknown options cause a TypeError.
 */
export interface JoiningOptions extends Omit<HoldfastOptions, 'join' | 'members' | 'shared'> {
  /** Selects this way of opening. See docs/fleets.md. */
  readonly join: 'auto';
  /** Different for each process, for example its host name. A process that comes back should keep its id. */
  readonly nodeId: string;
  /** The address of the node that this process may host. Port 0 selects a free port, but not for founders. */
  readonly listen: string;
  /**
   * The 3 to 9 nodes that start a new cluster, all together: node ids with addresses, or a template such as
   * `holdfast-{0..2}.holdfast:7400`, where the node id is the part before the first dot. The same for all processes.
   */
  readonly founders: Readonly<Record<string, string>> | string;
  /**
   * Finds further nodes of an existing cluster: `dns:name:port`, or a function that returns addresses. After an empty
   * or wrong answer it is asked again. Default: only the founders are asked.
   */
  readonly discover?: string | (() => readonly string[] | Promise<readonly string[]>) | undefined;
  /**
   * The fleet has its cluster, and this process never founds another. Set it after the first start: the loss of all disks is
   * then an outage, and never a second cluster. Default false.
   */
  readonly founded?: boolean | undefined;
  /**
   * Other processes become standbys or clients, but never voters. Set it if they can share a machine with a founder or with
   * each other. Only the leader's setting applies, so set it in all processes. Default false.
   */
  readonly onlyFoundersVote?: boolean | undefined;
}

/**
 * Certificates of a node. Each of `cert`, `key` and `ca` is the path of a file, or its text in PEM. Files are read again
 * when they change, and wrong ones never replace those in use.
 */
export interface TlsOptions {
  /** The certificate, followed by those of intermediate authorities. It must be for TLS servers and clients. */
  readonly cert: string;
  /** The private key of `cert`. */
  readonly key: string;
  /** The trusted root authorities: one certificate, or several during a change. */
  readonly ca: string;
  /**
   * Names that only certificates of nodes have, such as `*.holdfast.default.svc`. Default: a node proves its id by the URI
   * `holdfast:node:ID` in its certificate, or by the host where the cluster knows it.
   */
  readonly nodeNames?: readonly string[] | undefined;
}

/** Certificates of a client, as in `TlsOptions`. A client with a token needs only `ca`. */
export interface ClientTlsOptions {
  readonly ca: string;
  readonly cert?: string | undefined;
  readonly key?: string | undefined;
}

/**
 * Limits of this node alone. The limits of the cluster (sessions, holds, waiters, locks) are not options, because all
 * nodes must apply each log entry with the same result.
 */
export interface LimitOptions {
  /**
   * The number of unanswered requests, sent or not, at which this node refuses new work from its own process: 1 to
   * 1,000,000. Default 50,000.
   */
  readonly openRequests?: number | undefined;
  /**
   * Minimum number of free bytes on the disk of `dataDir`. Below it, the node accepts no new locks and sessions.
   * Default 64 MiB.
   */
  readonly freeDiskBytes?: number | undefined;
  /** Number of log entries after which the lock table is written to disk, 16 to 1,000,000. Default 8,192; 512 if `shared`. */
  readonly checkpointEntries?: number | undefined;
  /**
   * Log entries kept for followers that lag behind, 0 to 1,000,000. A follower that needs older entries gets a
   * snapshot. Default 4,096.
   */
  readonly keptEntries?: number | undefined;
  /**
   * Events kept in memory for `provider.events`, 1,024 to 1,000,000, and at most 16 MiB. A reader that falls further
   * behind gets an `EventsLostError`. Default 32,768.
   */
  readonly keptEvents?: number | undefined;
}

/** Options of a client without a node of its own. Unknown options cause a TypeError. */
export interface ConnectOptions {
  /**
   * `host:port` of 1 to 64 nodes. One reachable node is enough: the client learns the addresses of the others from it.
   */
  readonly endpoints: readonly string[];
  /**
   * How long the cluster keeps the locks of this client without hearing from it, 1,000 to 3,600,000 ms. Default 10,000.
   */
  readonly sessionTtl?: number | undefined;
  /** Runs the connection in a worker thread, which `maxEventLoopBlock` needs. See docs/threads.md. Default false. */
  readonly thread?: boolean | undefined;
  /**
   * With `thread`: the locks of this client survive a block of its event loop for up to this long, 1 to 3,600,000 ms. A
   * process that hangs keeps its locks for this long, too. Default: they survive as long as without a thread.
   */
  readonly maxEventLoopBlock?: number | undefined;
  /**
   * Name of the client in views and events, at most 128 bytes without control characters. Default: its program, host and
   * process id, as in `billing.js@web-3:4711`, and `client` in metrics.
   */
  readonly label?: string | undefined;
  /** How long `connect` waits for a node that knows a leader, 1 to 3,600,000 ms. Default 30,000. */
  readonly readyTimeout?: number | undefined;
  /** Aborting it while `connect` waits rejects that call with a `CancelledError`. It has no effect afterwards. */
  readonly signal?: AbortSignal | undefined;
  /** How long `close` may take to wait for aborted work, release locks and end the session, 0 to 600,000 ms. Default 5,000. */
  readonly closeTimeout?: number | undefined;
  /**
   * Accept only nodes of this cluster. Default: any cluster for the first connection, and that same cluster afterwards.
   */
  readonly clusterId?: string | undefined;
  /**
   * If false, `connect` also accepts a node that knows no leader or is blank, for example to read its status. Default
   * true.
   */
  readonly requireLeader?: boolean | undefined;
  /**
   * With `false`, `connect` resolves at once, so that a service can start while no node runs. Calls then wait as in an
   * outage, so give them a `timeout`. If the nodes refuse this client, that is logged, and its calls fail. Default true.
   */
  readonly waitForLeader?: boolean | undefined;
  /**
   * A logger with the methods of pino. Default: no log. Errors thrown by callbacks, and an unreachable cluster while
   * requests wait for it, then become process warnings.
   */
  readonly logger?: Logger | undefined;
  /**
   * Allows unencrypted connections beyond loopback. Set it only if the network is protected by other means. Default
   * false.
   */
  readonly insecure?: boolean | undefined;
  /** Encrypts the connection: certificates, or a directory with `ca.crt`, and perhaps `tls.crt` and `tls.key`. */
  readonly tls?: string | ClientTlsOptions | undefined;
  /**
   * The token of this client, from `holdfast token`. It is sent only over encrypted connections and on loopback.
   */
  readonly token?: string | undefined;
}
