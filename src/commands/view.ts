import type { OpenSession, OperatorAction, Sequence, SessionId } from './command.ts';
import type { LockKind, Mode } from './lock-mode.ts';

/** A hold as shown to users. Times are in milliseconds since 1970, by the clocks of the leaders. */
export interface HolderView {
  /** 0 for a sticky hold whose session has ended and which was not taken over yet, and for a lease. */
  readonly session: SessionId;
  /** The session with which the same node or client began, if that is another one. */
  readonly firstSession?: SessionId;
  /** The node id, or the label of a client. */
  readonly label: string;
  /** The node to which the session belongs; null for a remote client. */
  readonly node: string | null;
  /** The fencing token of the hold. */
  readonly token: number;
  /** How the lock is held. */
  readonly mode: Mode;
  /** Number of permits of a semaphore; 1 for other locks. */
  readonly permits: number;
  /** Null if the request had no owner. */
  readonly owner: string | null;
  /** The metadata that the holder has set; null if there is none. */
  readonly metadata: string | null;
  /** Whether the hold outlives its session. */
  readonly sticky: boolean;
  /** Set if the hold is a lease. Its id is not shown. */
  readonly lease?: true;
  /**
   * Milliseconds until the cluster ends a lease or a running `maxHold`. It is the estimate of the answering node: use
   * it for a `Retry-After` header, but never rely on it for safety.
   */
  readonly expiresIn?: number;
  /** The `lockDelay` of this hold in milliseconds, if it has one. */
  readonly lockDelay?: number;
  /** The number of reentrant acquires that are not yet released; 1 for an ordinary hold. */
  readonly entries: number;
  /** Time of the grant. */
  readonly since: number;
}

/** A waiter as shown to users. Times are in milliseconds since 1970, by the clocks of the leaders. */
export interface WaiterView {
  /** The first waiter has position 1. */
  readonly position: number;
  /** The number of its session. */
  readonly session: SessionId;
  /** The session with which the same node or client began, if that is another one. */
  readonly firstSession?: SessionId;
  /** The node id, or the label of a client. */
  readonly label: string;
  /** The node to which the session belongs; null for a remote client. */
  readonly node: string | null;
  /** The number of the request within its session. */
  readonly sequence: Sequence;
  /** `W` at the head of a queue may be an upgrade. Its session then also holds the lock in mode `U`. */
  readonly mode: Mode;
  /** Number of permits of a semaphore; 1 for other locks. */
  readonly permits: number;
  /** Null if the request has no owner. */
  readonly owner: string | null;
  /** Null if the request has no metadata. */
  readonly metadata: string | null;
  /** Whether the hold will outlive its session. */
  readonly sticky: boolean;
  /** Time of the request. */
  readonly since: number;
  /**
   * Set while the request is not granted because its process is disconnected. The queue waits for it for about a second
   * (`keeps-turn`), and then goes on without it until it returns (`passed-over`).
   */
  readonly disconnected?: 'keeps-turn' | 'passed-over';
}

/** A lock without its queue. Contains only values that JSON can represent. */
export interface LockSummary {
  readonly name: string;
  readonly kind: LockKind;
  /** Total number of permits of a semaphore; null for other locks. */
  readonly limit: number | null;
  /** At most 1,000 holders. */
  readonly holders: readonly HolderView[];
  /** Number of all waiters. */
  readonly waiting: number;
  /** The whole duration of the current lock delay in milliseconds; null if there is none. */
  readonly lockDelay: number | null;
}

/** A lock with its queue. */
export interface LockView extends LockSummary {
  /** The first waiters, at most 1,000. */
  readonly queue: readonly WaiterView[];
}

/** The content of a register. */
export interface RegisterView {
  readonly value: string;
  /** Incremented with each write; at least 1. */
  readonly version: number;
  /** The fencing token of the hold that wrote the value. */
  readonly token: number;
}

/** The result of a single flight. */
export interface ResultView {
  readonly value: string;
  /** The fencing token of the hold that published it. */
  readonly token: number;
  /** False if its time has passed, so that it is only for callers that asked before it was published. */
  readonly isKept: boolean;
}

export interface ListQuery {
  /** By default all names match. */
  readonly prefix?: string;
  /**
   * Maximum number of locks, from 1 to `listMax`. Default: 1,000. Values outside this range are set to the nearest
   * bound.
   */
  readonly limit?: number;
  /** Only names after this one. */
  readonly after?: string | undefined;
  /** Only names in any of these ranges. */
  readonly within?: readonly NameRange[] | undefined;
  /** Shows fewer holders of each lock than usual. */
  readonly holdersMax?: number | undefined;
}

/** One name, or all names that begin with it. */
export interface NameRange {
  readonly name: string;
  readonly isPrefix: boolean;
}

/** A session as shown to users. It contains nothing that would allow others to act for the session. */
export interface SessionView {
  readonly session: SessionId;
  readonly label: string;
  readonly node: string | null;
  readonly ttlMs: number;
  readonly openedAt: number;
  readonly holds: number;
  readonly waiters: number;
}

/**
 * A session, for the code that keeps it alive. The nonce is the client's secret and must not appear in logs or views.
 */
export interface SessionRecord {
  readonly session: SessionId;
  readonly nonce: string;
  readonly ttlMs: number;
  readonly home: OpenSession['home'];
  /**
   * The number of applied commands of the session, including its open. An `expire` command must contain the current
   * value.
   */
  readonly version: number;
  readonly mark: Sequence;
}

/** A hold that was forcibly ended or taken over, as reported to its session. */
export interface RevokedHold {
  readonly name: string;
  readonly token: number;
  readonly by: OperatorAction;
  /** True if another session took over the hold, which has a new token there. */
  readonly isHandedOver?: true | undefined;
}

/** A place in a queue, as reported to its session. */
export interface QueuedRequest {
  readonly name: string;
  /** The sequence of the waiting acquire. */
  readonly sequence: Sequence;
}

/** The arrival numbers of the first and last waiter. They rise with each waiter of the whole table. */
export interface Contention {
  readonly first: number;
  readonly last: number;
}

export interface Counts {
  /** Number of locks with holders, and of semaphores whose limit was changed. */
  readonly locks: number;
  readonly holds: number;
  readonly waiters: number;
  readonly sessions: number;
  /** The last fencing token. */
  readonly tokens: number;
}
