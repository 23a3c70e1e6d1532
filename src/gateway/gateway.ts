import type {
  Answer,
  HoldName,
  NameRange,
  OperatorAction,
  Release,
  RevokedHold,
  Sequence,
  SessionEnd,
  SessionId,
  SessionRequest,
} from '../commands/index.ts';
import type { AdminRequest } from './admin-request.ts';
import type { EventsQuery } from './cluster-event.ts';
import type { Failure } from './failure.ts';
import type { LossesQuery } from './losses.ts';
import type { PageLimits } from './page-limits.ts';
import type { ReadPosition } from './read-position.ts';

/**
 * Connects the sessions of a process with the cluster. Implemented by `Runtime` for a node in the same process, by
 * `RemoteGateway` for a remote client, and by `ThreadGateway` for one of these in a worker thread. Locks, handles and
 * sessions work with each.
 *
 * Callbacks are called from the event loop or by `inbox`, never within the call that registered them.
 */
export interface Gateway {
  /** Present if messages can arrive while the event loop of the sessions is blocked. */
  readonly inbox?: Inbox | undefined;
  /** Present with a thread: the pause between two calls of `threadTicked`, and the option `maxEventLoopBlock` or 0. */
  readonly thread?: { readonly tickMs: number; readonly blockMsMax: number } | undefined;
  /** The cluster that a client uses, which can change. Absent for a node. */
  readonly clusterId?: string | undefined;
  /** The longest session TTL in milliseconds, if the cluster has founders. Known before any heartbeat is acknowledged. */
  readonly fleetTtlMs?: number | undefined;
  /** Whether the node has so many clients that more frequent heartbeats would only delay its answers. */
  readonly isCrowded?: boolean | undefined;
  /** Whether the cluster is known to be sealed. */
  readonly isSealed?: boolean | undefined;
  /**
   * The feature level that the cluster is known to have reached. The true level may be higher. It falls only if a client
   * moves to another cluster, which ends all its sessions.
   */
  readonly level: number;
  /** The log index of the latest change of an administrator that is known here. Absent or 0 if none is. See `CallIdentity`. */
  readonly lastChangeIndex?: number | undefined;
  /** `limits.openRequests` of the node in this process. Absent for a client, whose node lets further requests wait. */
  readonly openRequestsMax?: number | undefined;
  /** Default: `defaultPageLimits`. */
  readonly pages?: PageLimits | undefined;
  /** Whether a request would reach the cluster now. Absent if that is not known. */
  readonly route?: Route | undefined;
  /** Calls `changed` when `route` has changed, and when requests take another way: to another node, or another leader. */
  watchRoute?(changed: () => void): void;
  /** Says that a request waits because `route` is `down`, so a client may look for another node. Once for each change of the route. */
  heldBack?(): void;
  /**
   * Opens a session. Repeats the request with the same nonce until it is answered or the gateway is closed. `listener`
   * receives all messages for the session. The request waits while the cluster is below `servedLevel`.
   */
  open(request: OpenRequest, listener: SessionListener, done: (outcome: OpenOutcome) => void): void;
  /**
   * Why new requests are refused at the moment, for example because the disk is almost full; undefined if they are not.
   * Ask before a request gets its sequence number: after that, only the lock table can refuse it.
   */
  refusal(): Failure | undefined;
  /**
   * Sends a request, and repeats it with the same sequence number until it has its final answer, is forgotten, or its
   * session has ended. A request that has to wait is first answered with `queued`, perhaps repeatedly.
   */
  submit(request: SessionRequest): void;
  /**
   * Lets an open write of the same session carry a release, so that both share a log entry. The release is executed directly
   * after that write, or not at all. It is not repeated: `submit` it if its answer does not follow that of the write.
   */
  submitWith?(release: Release, write: Sequence): void;
  /** The answer does not matter any more. The request may still be executed. */
  forget(session: SessionId, sequence: Sequence): void;
  /** Sends one heartbeat. It is repeated only if a client changes its node, so it must count from this call. */
  beat(session: SessionId, counter: number): void;
  /**
   * Closes a session. Repeats the request until the session has ended; then the listener's `ended` is called. Of several
   * calls, the first counts. `isLost`: the holds leave their lock delays, as at an expiry.
   */
  end(session: SessionId, isLost: boolean): void;
  /**
   * Tells the listener when a request waits for the lock of this hold, until the hold ends. Call it again to be told
   * again if a request is still waiting.
   */
  watchHold(session: SessionId, hold: HoldName): void;
  /** Ends `watchHold`. */
  unwatchHold(session: SessionId, hold: HoldName): void;
  /**
   * Queries locks, sessions, registers, events or the status of the node. When `signal` aborts, a query that still waits
   * to be sent fails with `withdrawnQuery`.
   */
  query(query: Query, done: (outcome: QueryOutcome) => void, signal?: AbortSignal): void;
  /** Changes the cluster itself: its members, feature level or counter of tokens. Complete when it is committed. */
  administer(request: AdminRequest, done: (outcome: AdminOutcome) => void): void;
}

/**
 * `down`: there is no connection, or no leader. `disk-full`: the leader holds back the requests that need disk space. The end
 * of `disk-full` is not announced.
 */
export type Route = 'open' | 'down' | 'disk-full';

/** The messages that another thread has received for the sessions. */
export interface Inbox {
  /** Set by the owner of the sessions. The messages of one delivery are one change; see `StateChanges`. */
  changes: { batch(change: () => void): void; defer(call: () => void): void };
  /** While a message is delivered: a time on the monotonic clock at which the other thread had it already. */
  readonly arrivedAt: number | undefined;
  /** How often messages were delivered so far. */
  readonly deliveries: number;
  /** Delivers all messages that wait, in order. Has no effect while one is delivered. */
  deliver(): void;
}

export interface OpenRequest {
  /** 32 hex digits that nobody can guess; see `lapsingNonce`. */
  readonly nonce: string;
  readonly ttlMs: number;
  readonly label: string;
  /** True for the session of a node's own process. It ends when the node starts again. False for remote clients. */
  readonly isHome: boolean;
}

export type OpenOutcome =
  { readonly ok: true; readonly session: SessionId } | { readonly ok: false; readonly failure: Failure };

/** Receives the messages for one session, whichever node it is attached to. */
export interface SessionListener {
  answered(sequence: Sequence, answer: Answer): void;
  /**
   * The leader had received this heartbeat before it started a round that a quorum answered. So the session was alive
   * then.
   */
  beatAcknowledged(counter: number): void;
  /** The same for a heartbeat that a thread has sent by itself, at this time of the monotonic clock or later. */
  keptAlive?(sentAt: number): void;
  /** A timer of the thread has fired. That tells a blocked application from a process that did not run. */
  threadTicked?(): void;
  /**
   * A hold was released by force or taken over, and the session continues. Repeated whenever the session is attached to
   * a node, until the session releases the hold. May come before the answer that grants the hold.
   */
  holdRevoked(revoked: RevokedHold): void;
  /** The holder is asked to release. Called at most once for each request, and not while a client changes its node. */
  revokeRequested(request: RevokedHold): void;
  /**
   * A request waits for the lock of a watched hold. Called again only after the queue was empty, and when the session
   * is attached to another node. Missed while there is no connection.
   */
  contended(hold: HoldName): void;
  /** The session has ended. This is the last call. `by`: the administrator who closed it, if that is known. */
  ended(end: ReportedEnd, by?: OperatorAction): void;
}

/** `forgotten`: the lock table lacks the `LastAnswers` of a remote client. The session then expires. */
export type ReportedEnd = SessionEnd | 'forgotten';

/**
 * `linearizable`: includes everything that was acknowledged before the query. `local`: the current state of the node
 * that answers.
 */
export type Consistency = 'linearizable' | 'local';

/** Queries are answered with the plain objects of `src/table/table-reader.ts`. */
export type Query =
  | { readonly kind: 'inspect'; readonly name: string; readonly consistency: Consistency }
  | {
      readonly kind: 'list';
      readonly prefix: string;
      /** The most rows in the answer: 1 to 10,000. 0: only the lock whose name is `prefix`. */
      readonly limit: number;
      /** Only names after this one, in the order of UTF-16 code units. */
      readonly after: string | undefined;
      /** Only names in any of these ranges. A node sets it for a client with limited permissions. It is never sent. */
      readonly within?: readonly NameRange[];
      /** With the limit 0: the most holders in the answer. A node of the last release ignores it. */
      readonly holdersMax?: number;
      readonly consistency: Consistency;
    }
  | { readonly kind: 'sessions'; readonly consistency: Consistency }
  /** The next `PageLimits.sessions` sessions after this id. */
  | { readonly kind: 'session-page'; readonly after: SessionId; readonly consistency: Consistency }
  | { readonly kind: 'register'; readonly name: string; readonly consistency: Consistency }
  /** The result of a single flight. `isUrgent`: it goes ahead of the reads that wait in a client, or at its node. */
  | { readonly kind: 'result'; readonly name: string; readonly consistency: Consistency; readonly isUrgent?: boolean }
  /** Whether a hold is current. */
  | { readonly kind: 'verify'; readonly name: string; readonly token: number; readonly consistency: Consistency }
  | EventsQuery
  | (LossesQuery & { readonly consistency: Consistency })
  /** `prefersLeader` is not sent: a client asks the leader if it can, which alone knows how far the members are. */
  | { readonly kind: 'status'; readonly prefersLeader?: boolean }
  /** One page of a backup. Answered with a `BackupPage`. */
  | {
      readonly kind: 'backup';
      /** Identifies the backup: 128 random bits in hex. All its pages show the table as of the first. */
      readonly backup: string;
      /** The number of facts in the pages before. */
      readonly from: number;
      readonly consistency: Consistency;
    }
  /** The queue position of a request, from 1 on; null if it does not wait. See also `sessionQuery`. */
  | {
      readonly kind: 'position';
      readonly session: SessionId;
      readonly sequence: Sequence;
      readonly consistency: Consistency;
    };

export type QueryOutcome =
  /** `value` has only plain objects, arrays, strings, numbers, booleans and null, so it can be sent as JSON. */
  ({ readonly ok: true; readonly value: unknown } & ReadPosition) | { readonly ok: false; readonly failure: Failure };

/** The result of a change to the cluster itself. */
export type AdminOutcome = { readonly ok: true } | { readonly ok: false; readonly failure: Failure };

export interface SessionHeartbeat {
  readonly session: SessionId;
  readonly counter: number;
}

/** Called with the heartbeats of a group that were acknowledged. */
export type BeatHandler = (acknowledged: readonly SessionHeartbeat[]) => void;
