import { identifyByName } from './error-identity.ts';
import { withoutParties } from './error-json.ts';
import { type DeadlockStep, type ForcedBy, type LockHolder, partiesText } from './error-parties.ts';

/**
 * The effect of a failed call on the cluster.
 *
 * - `not-applied`: the call changed nothing and never will.
 * - `applied`: the call was executed. A lock that was granted too late is released again by the library; a hold that
 *   was attached too late stays held.
 * - `unknown`: no node reported the result in time. The library still withdraws or releases in the background.
 */
export type LockOutcome = 'not-applied' | 'applied' | 'unknown';

/** Arguments that every `LockError` takes. */
export interface LockErrorInit {
  /** Default: `not-applied`. */
  readonly outcome?: LockOutcome;
  /** The underlying error or abort reason, unchanged. */
  readonly cause?: unknown;
}

/** One code for each error class. Switch on the code, not on messages. */
export type LockErrorCode =
  | 'TIMEOUT'
  | 'CANCELLED'
  | 'CONNECTION'
  | 'LOCK_LOST'
  | 'FENCED'
  | 'INVALID_NAME'
  | 'BACKEND'
  | 'SESSION_EXPIRED'
  | 'LIMIT_EXCEEDED'
  | 'NOT_HELD'
  | 'DEADLOCK'
  | 'KIND_MISMATCH'
  | 'SEMAPHORE_LIMIT'
  | 'OVERLOADED'
  | 'SHUTTING_DOWN'
  | 'NOT_READY'
  | 'QUARANTINED'
  | 'CORRUPT_STORAGE'
  | 'WRONG_CLUSTER'
  | 'DATA_DIR_IN_USE'
  | 'EVENTS_LOST'
  | 'QUEUE_FULL'
  | 'UPGRADE_PENDING'
  | 'REMOVED'
  | 'PERMISSION_DENIED';

/**
 * Base class of all errors of locks and of the cluster. Only wrong arguments are reported as TypeError or RangeError
 * instead. `instanceof` also recognizes these errors if they come from another copy of the package. A message names no
 * other holder and no administrator: only fields do.
 *
 * @example
 * ```ts
 * try {
 *   await holdfast.createLock('invoices').use({ timeout: 5_000 }, () => work());
 * } catch (error) {
 *   if (!(error instanceof LockError) || !error.retryable) throw error;
 *   console.warn(`try again later: ${error.code}`);
 * }
 * ```
 */
export abstract class LockError extends Error {
  /** Identifies the class in a `switch`. */
  abstract readonly code: LockErrorCode;
  /** Whether the same call can succeed if it is repeated, possibly after a while. */
  abstract readonly retryable: boolean;
  /** The effect of the failed call on the cluster. */
  readonly outcome: LockOutcome;

  constructor(message: string, init: LockErrorInit = {}) {
    super(message, 'cause' in init ? { cause: init.cause } : undefined);
    this.outcome = init.outcome ?? 'not-applied';
  }

  /** The name of the class. */
  override get name(): string {
    return this.constructor.name;
  }

  override set name(value: string) {
    Object.defineProperty(this, 'name', { value, writable: true, enumerable: true, configurable: true });
  }

  /**
   * For serializers: this error without `holders`, `by`, `attachedBy`, `cycle` and `highestSeen`. Its causes keep only
   * simple values and further errors. As for any error, `message` and `stack` can be read, but are not enumerable.
   */
  toJSON(): Record<string, unknown> {
    return withoutParties(this);
  }
}

/** Arguments of a `TimeoutError`. */
export interface TimeoutErrorInit extends LockErrorInit {
  readonly holders?: readonly LockHolder[] | undefined;
  readonly position?: number | undefined;
}

/**
 * The time limit of a call has passed. `cause` is set if the cluster did not answer, or if the request never left
 * this process. If there is no `cause`, the lock was busy.
 *
 * @example
 * ```ts
 * if (error instanceof TimeoutError) console.log('held by', error.holders[0]?.label);
 * ```
 */
export class TimeoutError extends LockError {
  readonly code = 'TIMEOUT' as const;
  readonly retryable: boolean = true;
  /** Who held the lock at the end of the wait: the first 16 holders of each lock. Empty if the node did not say so in time. */
  readonly holders: readonly LockHolder[];
  /** The last position in the queue, where 1 is the next. Undefined if it is unknown, or if the call did not queue. */
  readonly position: number | undefined;

  constructor(message: string, init: LockErrorInit | TimeoutErrorInit = {}) {
    super(message, init);
    const { holders = [], position }: TimeoutErrorInit = init;
    this.holders = holders;
    this.position = position;
  }
}

/**
 * The caller's `signal` aborted. `cause` is the reason of the signal, unchanged.
 *
 * @example
 * ```ts
 * if (error instanceof CancelledError) console.log('aborted because of', error.cause);
 * ```
 */
export class CancelledError extends LockError {
  readonly code = 'CANCELLED' as const;
  readonly retryable: boolean = false;
}

/**
 * No node was reachable, or the connection broke during a call that cannot be repeated.
 *
 * @example
 * ```ts
 * if (error instanceof ConnectionError) console.warn(`the outcome is ${error.outcome}`);
 * ```
 */
export class ConnectionError extends LockError {
  readonly code = 'CONNECTION' as const;
  readonly retryable: boolean = true;
}

/**
 * Why a hold ended without a release.
 *
 * - `deadline`: no heartbeat was acknowledged in time, by the clock of this process.
 * - `session`: the cluster ended the session.
 * - `closed`: this process closed its node or client, or an adapter gave the lock up because its answer was cut off.
 * - `failed`: the node stopped because of an error.
 * - `overdue`: the `maxHold` of the hold is over, or an adapter gave the lock up at a time limit.
 * - `forced`: an administrator released the lock or closed the session; `by` has actor and reason.
 * - `handed-over`: another process attached the hold with its ticket.
 */
export type LossReason = 'deadline' | 'session' | 'closed' | 'failed' | 'overdue' | 'forced' | 'handed-over';

/**
 * The hold has ended, and another process may already have the lock. This is final: the library never acquires the lock
 * again by itself.
 *
 * @example
 * ```ts
 * if (error instanceof LockLostError) console.warn(`lost: ${error.reason}`, error.by?.actor);
 * ```
 */
export class LockLostError extends LockError {
  readonly code = 'LOCK_LOST' as const;
  readonly retryable: boolean = false;
  /** Why the hold has ended. */
  readonly reason: LossReason;
  /** Set only if `reason` is `forced`. */
  readonly by: ForcedBy | undefined;
  /** The label of the process that has attached the hold. Set only if `reason` is `handed-over`. */
  readonly attachedBy: string | undefined;

  constructor(
    message: string,
    init: LockErrorInit & {
      readonly reason: LossReason;
      readonly by?: ForcedBy | undefined;
      readonly attachedBy?: string | undefined;
    },
  ) {
    super(message, init);
    this.reason = init.reason;
    this.by = init.by;
    this.attachedBy = init.attachedBy;
  }
}

/** Arguments of a `FencedError`. */
export interface FencedErrorInit extends LockErrorInit {
  /** The rejected fencing token. */
  readonly token: number;
  /** The highest token that the resource has seen, if known. */
  readonly highestSeen?: number | undefined;
}

/**
 * A resource rejected a fencing token because it has seen a higher one, so the hold of that token has ended. Or the
 * cluster refused a call because the hold that guards it is not current.
 *
 * @example
 * ```ts
 * if (error instanceof FencedError) console.warn(`token ${error.token} is outdated`);
 * ```
 */
export class FencedError extends LockError {
  readonly code = 'FENCED' as const;
  readonly retryable: boolean = false;
  /** The rejected fencing token. */
  readonly token: number;
  /** The highest token that the resource has seen, if known. */
  readonly highestSeen: number | undefined;

  constructor(message: string, init: FencedErrorInit) {
    super(message, init);
    this.token = init.token;
    this.highestSeen = init.highestSeen;
  }
}

/**
 * The name breaks a rule, which the message states. A name has 1 to 512 bytes of well-formed Unicode, no control
 * characters and no leading `$`.
 *
 * @example
 * ```ts
 * if (error instanceof InvalidNameError) response.writeHead(400).end(error.message);
 * ```
 */
export class InvalidNameError extends LockError {
  readonly code = 'INVALID_NAME' as const;
  readonly retryable: boolean = false;
}

/**
 * The node has stopped because its disk or an internal check failed. It serves no further calls.
 *
 * @example
 * ```ts
 * if (error instanceof BackendError) process.exitCode = 1;
 * ```
 */
export class BackendError extends LockError {
  readonly code = 'BACKEND' as const;
  readonly retryable: boolean = false;
}

/**
 * The session ended while the call was waiting. All its holds have ended, except sticky ones. The next acquire opens a
 * new session.
 *
 * @example
 * ```ts
 * if (error instanceof SessionExpiredError) await holdfast.createLock('invoices').use(() => work());
 * ```
 */
export class SessionExpiredError extends LockError {
  readonly code = 'SESSION_EXPIRED' as const;
  readonly retryable: boolean = true;
  /** Set if an administrator has closed the session. */
  readonly by: ForcedBy | undefined;

  constructor(message: string, init: LockErrorInit | (LockErrorInit & { readonly by: ForcedBy | undefined }) = {}) {
    super(message, init);
    this.by = 'by' in init ? init.by : undefined;
  }
}

/**
 * A limit has been reached, such as that on holds, waiters, sessions, locks, leases or registers. The message names the limit,
 * the cause and the remedy. See docs/limits.md.
 *
 * @example
 * ```ts
 * if (error instanceof LimitExceededError) console.error(error.message);
 * ```
 */
export class LimitExceededError extends LockError {
  readonly code = 'LIMIT_EXCEEDED' as const;
  readonly retryable: boolean = false;
}

/**
 * The handle is not held in the mode that the call needs, or no hold has the given ticket.
 *
 * @example
 * ```ts
 * if (error instanceof NotHeldError) console.warn('the ticket is of no use any more');
 * ```
 */
export class NotHeldError extends LockError {
  readonly code = 'NOT_HELD' as const;
  readonly retryable: boolean = false;
}

/**
 * The request was refused because it would complete a cycle of owners that wait for each other.
 *
 * @example
 * ```ts
 * if (error instanceof DeadlockError) console.error(error.cycle.map(({ lock }) => lock).join(' > '));
 * ```
 */
export class DeadlockError extends LockError {
  readonly code = 'DEADLOCK' as const;
  readonly retryable: boolean = false;
  /**
   * The cycle, starting with this request; at most 16 steps. A single step means that the owner itself holds or waits
   * for the lock.
   */
  readonly cycle: readonly DeadlockStep[];

  constructor(message: string, init: LockErrorInit & { readonly cycle: readonly DeadlockStep[] }) {
    super(message, init);
    this.cycle = init.cycle;
  }
}

/** The kinds of locks, as views and errors show them. */
export type LockKindName = 'exclusive' | 'reader-writer' | 'semaphore';

/**
 * The name is in use as another kind of lock. A name has one kind while it is held or waited for.
 *
 * @example
 * ```ts
 * if (error instanceof KindMismatchError) console.error(`wanted ${error.wanted}, found ${error.actual}`);
 * ```
 */
export class KindMismatchError extends LockError {
  readonly code = 'KIND_MISMATCH' as const;
  readonly retryable: boolean = false;
  /** The kind that the call requested. */
  readonly wanted: LockKindName;
  /** The kind that the name is in use as. */
  readonly actual: LockKindName;

  constructor(message: string, init: LockErrorInit & { readonly wanted: LockKindName; readonly actual: LockKindName }) {
    super(message, init);
    this.wanted = init.wanted;
    this.actual = init.actual;
  }
}

/**
 * The semaphore's limit differs from the one that the call passed, or the limit was lowered below the permits that the
 * call requested.
 *
 * @example
 * ```ts
 * if (error instanceof SemaphoreLimitError) await holdfast.acquireSemaphore('renderers', error.actual);
 * ```
 */
export class SemaphoreLimitError extends LockError {
  readonly code = 'SEMAPHORE_LIMIT' as const;
  readonly retryable: boolean = false;
  /** The number that the call passed. */
  readonly wanted: number;
  /** The current limit. */
  readonly actual: number;

  constructor(message: string, init: LockErrorInit & { readonly wanted: number; readonly actual: number }) {
    super(message, init);
    this.wanted = init.wanted;
    this.actual = init.actual;
  }
}

/**
 * At least `maxQueueLength` requests are already waiting for the lock. Retry later.
 *
 * @example
 * ```ts
 * if (error instanceof QueueFullError) response.writeHead(429).end();
 * ```
 */
export class QueueFullError extends LockError {
  readonly code = 'QUEUE_FULL' as const;
  readonly retryable: boolean = true;
}

/**
 * There are too many unanswered requests. The call was not executed; retry later.
 *
 * @example
 * ```ts
 * if (error instanceof OverloadedError) response.writeHead(503, { 'retry-after': '1' }).end();
 * ```
 */
export class OverloadedError extends LockError {
  readonly code = 'OVERLOADED' as const;
  readonly retryable: boolean = true;
}

/**
 * This node or client is closed or closing.
 *
 * @example
 * ```ts
 * if (error instanceof ShuttingDownError) response.writeHead(503, { connection: 'close' }).end();
 * ```
 */
export class ShuttingDownError extends LockError {
  readonly code = 'SHUTTING_DOWN' as const;
  readonly retryable: boolean = false;
}

/**
 * No leader was known within the time limit, or this node has not joined its cluster yet.
 *
 * @example
 * ```ts
 * if (error instanceof NotReadyError) console.error(`are the other members running? ${error.message}`);
 * ```
 */
export class NotReadyError extends LockError {
  readonly code = 'NOT_READY' as const;
  readonly retryable: boolean = true;
}

/**
 * The node's data is damaged or lost. The node neither votes nor serves until it is replaced.
 *
 * @example
 * ```ts
 * if (error instanceof QuarantinedError) console.error(`replace this node: ${error.message}`);
 * ```
 */
export class QuarantinedError extends LockError {
  readonly code = 'QUARANTINED' as const;
  readonly retryable: boolean = false;
}

/**
 * The data directory does not contain what this node wrote.
 *
 * @example
 * ```ts
 * if (error instanceof CorruptStorageError) console.error(`check dataDir: ${error.message}`);
 * ```
 */
export class CorruptStorageError extends LockError {
  readonly code = 'CORRUPT_STORAGE' as const;
  readonly retryable: boolean = false;
}

/**
 * The node at this address belongs to another cluster.
 *
 * @example
 * ```ts
 * if (error instanceof WrongClusterError) await holdfast.close();
 * ```
 */
export class WrongClusterError extends LockError {
  readonly code = 'WRONG_CLUSTER' as const;
  readonly retryable: boolean = false;
}

/**
 * Another process has the data directory open.
 *
 * @example
 * ```ts
 * if (error instanceof DataDirInUseError) await Holdfast.open({ dataDir: './.data', dataDirTimeout: 30_000 });
 * ```
 */
export class DataDirInUseError extends LockError {
  readonly code = 'DATA_DIR_IN_USE' as const;
  readonly retryable: boolean = false;
}

/**
 * The requested events are no longer stored, the position is from another cluster, or a client has lost its node before
 * it knew where its reader starts. Read the current state, and start again from there.
 *
 * @example
 * ```ts
 * if (error instanceof EventsLostError) {
 *   const { locks, appliedIndex } = await holdfast.list();
 *   for await (const event of holdfast.events({ after: appliedIndex })) console.log(event.kind);
 * }
 * ```
 */
export class EventsLostError extends LockError {
  readonly code = 'EVENTS_LOST' as const;
  readonly retryable: boolean = false;
  /** The first log index whose events are all available. */
  readonly firstIndex: number;

  constructor(message: string, init: LockErrorInit & { readonly firstIndex: number }) {
    super(message, init);
    this.firstIndex = init.firstIndex;
  }
}

/**
 * The call needs a feature that the cluster cannot use yet: a node runs an earlier version or is not connected, or the feature
 * level is frozen. The message says which. Upgrade and start all nodes, or raise the level, and then retry.
 *
 * @example
 * ```ts
 * if (error instanceof UpgradePendingError) console.warn(`finish the upgrade first: ${error.message}`);
 * ```
 */
export class UpgradePendingError extends LockError {
  readonly code = 'UPGRADE_PENDING' as const;
  readonly retryable: boolean = true;
}

/**
 * This node was removed from its cluster, so its data directory can no longer be used. To let the node join again,
 * delete the directory.
 *
 * @example
 * ```ts
 * if (error instanceof RemovedError) await holdfast.close();
 * ```
 */
export class RemovedError extends LockError {
  readonly code = 'REMOVED' as const;
  readonly retryable: boolean = false;
}

/**
 * The node did not accept the certificate or token of this client, or its rules do not allow the call. The message says
 * how the node identified the client, and what that client may do.
 *
 * @example
 * ```ts
 * if (error instanceof PermissionDeniedError) console.error(`check the rules: ${error.message}`);
 * ```
 */
export class PermissionDeniedError extends LockError {
  readonly code = 'PERMISSION_DENIED' as const;
  readonly retryable: boolean = false;
}

/** What the command and Holdfast's own logs add to the message of a thrown value. See `partiesText`. */
export const partiesTextOf = (thrown: unknown): string => (thrown instanceof LockError ? partiesText(thrown) : '');

identifyByName({
  LockError,
  TimeoutError,
  CancelledError,
  ConnectionError,
  LockLostError,
  FencedError,
  InvalidNameError,
  BackendError,
  SessionExpiredError,
  LimitExceededError,
  NotHeldError,
  DeadlockError,
  KindMismatchError,
  SemaphoreLimitError,
  QueueFullError,
  OverloadedError,
  ShuttingDownError,
  NotReadyError,
  QuarantinedError,
  CorruptStorageError,
  WrongClusterError,
  DataDirInUseError,
  EventsLostError,
  UpgradePendingError,
  RemovedError,
  PermissionDeniedError,
});

export { type InvalidArgument, outOfRange, wrongType } from './error-identity.ts';
export { type DeadlockStep, type ForcedBy, holdersOfErrorMax, type LockHolder, partiesText } from './error-parties.ts';
