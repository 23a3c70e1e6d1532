import { type ChainOf, type CoreLimits, defaultCoreLimits } from '../../raft/index.ts';
import type { Store } from '../../storage/index.ts';
import { defaultTableLimits, type Founders, type LevelRange, type TableLimits } from '../commands/index.ts';
import { defaultCheckpointEntries, defaultKeptEntries, defaultKeptEvents } from '../defaults.ts';
import { defaultPageLimits, type Failure, type HostCheckup, type PageLimits } from '../gateway/index.ts';
import type { Clock, Logger, Random } from '../platform/index.ts';
import type { PeerHandlers, PeerTransport } from '../transport/index.ts';
import type { MemoCheck } from './memo.ts';
import type { Observer } from './observer.ts';

export interface Timings {
  readonly heartbeatIntervalMs: number;
  readonly electionTimeoutMs: number;
  /** If a write to the log takes longer than this, a leader stops its heartbeats, so that another member takes over. */
  readonly diskStallTimeoutMs: number;
  /** How late followers may learn of a commit for which none of their sessions waits. Default 0. */
  readonly commitNoticeDelayMs?: number;
  /** How long an acquire behind other waiters may wait to share a log entry. Default 0. */
  readonly enqueueDelayMs?: number;
}

export interface NodeLimits {
  readonly core: CoreLimits;
  readonly table: TableLimits;
  readonly pages: PageLimits;
  /** The most bytes of commands in one log entry. */
  readonly batchBytesMax: number;
  /** Followers learn of a larger commit at once. Beside hundreds of commands, that message costs little; see `CommitNotices`. */
  readonly delayedCommitBytesMax: number;
  /** The most unanswered requests of all sessions of this node. More are refused with `OVERLOADED`. */
  readonly openRequestsMax: number;
  /** How many requests of one connection may be on their way through the log, however long they take; see `RequestLanes`. */
  readonly inProgressMax: number;
  /** The same while nobody else uses the cluster. */
  readonly aloneInProgressMax: number;
  /** More are sent while requests take at most so many times as long as without a burst; see `BurstWindow`. */
  readonly burstSlowdownMax: number;
  /** For how many milliseconds expensive queries may occupy the node before others get a turn; see `QuerySlices`. */
  readonly querySliceMs: number;
  /** After how many names the sorting for a first `list` can be interrupted. */
  readonly namesPerStep: number;
  /** After how many records the copy for a backup can be interrupted. */
  readonly factsPerStep: number;
  /** How many time limits a new leader reads in one turn. With fewer, those that are due end later. */
  readonly timeLimitsPerRead: number;
  /** How many expired leases a leader ends at a time between its sweeps; see `LimitDeadlines`. */
  readonly timeLimitsPerStep: number;
  /** A checkpoint is taken after this many changed rows. */
  readonly checkpointRows: number;
  /** A checkpoint is taken after this many applied entries. */
  readonly checkpointEntries: number;
  /** A checkpoint is taken after this many commands, which a start must execute again; later if it has many rows. */
  readonly checkpointCommands: number;
  /** A checkpoint is taken after this many bytes of log entries. */
  readonly checkpointBytes: number;
  /** Entries that stay in the log before a checkpoint, so that a peer that lags a little does not need a snapshot. */
  readonly keptEntries: number;
  /** If the log is larger than this, no entries before the checkpoint are kept. */
  readonly keptBytes: number;
  /** The most events that are kept for later queries. */
  readonly keptEvents: number;
  /** The most bytes that the kept events take, approximately. */
  readonly keptEventBytes: number;
  readonly snapshotChunkBytes: number;
  /** With less free space than this on the disk of the data directory, the node refuses new locks and sessions. */
  readonly diskFreeBytesMin: number;
}

export const defaultNodeLimits: NodeLimits = {
  core: defaultCoreLimits,
  table: defaultTableLimits,
  pages: defaultPageLimits,
  batchBytesMax: 1024 * 1024,
  delayedCommitBytesMax: 8 * 1024,
  openRequestsMax: 50_000,
  inProgressMax: 256,
  aloneInProgressMax: 2_048,
  burstSlowdownMax: 3,
  querySliceMs: 5,
  namesPerStep: 512,
  factsPerStep: 1_024,
  timeLimitsPerRead: 2_048,
  timeLimitsPerStep: 512,
  checkpointRows: 20_000,
  checkpointEntries: defaultCheckpointEntries,
  checkpointCommands: 32_768,
  checkpointBytes: 16 * 1024 * 1024,
  keptEntries: defaultKeptEntries,
  keptBytes: 64 * 1024 * 1024,
  keptEvents: defaultKeptEvents,
  keptEventBytes: 16 * 1024 * 1024,
  snapshotChunkBytes: 256 * 1024,
  diskFreeBytesMin: 64 * 1024 * 1024,
};

/** Everything that a node gets from outside, so that the same code runs on a real machine and in the simulator. */
export interface RuntimeOptions {
  /** Whether the processes of this machine take turns in hosting the node. */
  readonly isShared?: boolean | undefined;
  readonly nodeId: string;
  readonly store: Store;
  /** The checksum chain of the store. The core computes it, and the store verifies it. */
  readonly chainOf: ChainOf;
  /** Called once, after the store was opened. */
  readonly transport: (handlers: PeerHandlers) => PeerTransport;
  readonly clock: Clock;
  readonly random: Random;
  /**
   * The first members: addresses by node id, including this node. Used only while the node is blank. Absent: a single
   * node.
   */
  readonly members: Readonly<Record<string, string>> | undefined;
  /** The node joins an existing cluster: `members` says where others are, and it never forms a cluster with them. */
  readonly joins?: boolean | undefined;
  /**
   * The first members found the cluster as `founders`: their names are recorded, and it grants nothing before `ttlMax` has
   * passed. Other nodes with this option join such a cluster.
   */
  readonly founders?: Founders | undefined;
  /** While this node leads a fleet, it gives votes only to founders, and takes those of other members. */
  readonly onlyFoundersVote?: boolean | undefined;
  /** How long a blank node listens for an earlier cluster before it founds one, in milliseconds. Default 0; see `FormerClients`. */
  readonly foundsAfterMs?: number | undefined;
  /** Calls back when the port of `transport` is open, which begins that time. Default: it is open at once. */
  readonly whenPortIsOpen?: ((opened: () => void) => void) | undefined;
  /** Tokens follow from the time, and do not begin at 1; see `TokenRaise`. */
  readonly hasTimedTokens?: boolean | undefined;
  /** A new cluster is sealed: it grants nothing until it is restored or unsealed. */
  readonly isSealed?: boolean | undefined;
  /** The node transfers leadership whenever another voter can take it. */
  readonly avoidsLeadership?: boolean | undefined;
  /** The address where peers and clients reach this node. */
  readonly address: string;
  readonly timings: Timings;
  readonly limits: NodeLimits;
  readonly logger: Logger;
  /** The feature levels that this node knows. Default: those of this version. Simulations run older and newer nodes. */
  readonly levels?: LevelRange | undefined;
  /** Default: `servedLevel`. With 1, a simulated node leaves the level where it is. */
  readonly servedLevel?: number | undefined;
  /**
   * The node has stopped for good, because of a storage error, a violated invariant, or a second process on a copy of
   * its data.
   */
  readonly onFailed: (failure: Failure) => void;
  readonly observer?: Observer | undefined;
  /** Only for simulations, because it computes each cached value again. */
  readonly checkMemo?: MemoCheck | undefined;
  /** What the process of the node adds to its `Checkup`. */
  readonly checkup?: (() => HostCheckup) | undefined;
  /** See `NodeStatus.accessRules`. */
  readonly accessRules?: (() => string | undefined) | undefined;
}

/**
 * Minimum time for closing the store, even if `closeTimeout` is used up. Otherwise the lock on its directory could
 * remain.
 */
export const storeCloseMs = 500;
