import type { BeginChange, CompleteChange } from './admin-changes.ts';
import type { RecordFounders } from './founders.ts';
import type { HoldOptions } from './hold-options.ts';
import type { Mode } from './lock-mode.ts';
import type { MemberSettings } from './member-settings.ts';
import type { RestorePart, Seal, Unseal } from './recovery.ts';

/** The id of a session. The table assigns ascending ids and never reuses one. */
export type SessionId = number;

/** Numbers the requests of a session, beginning with 1. */
export type Sequence = number;

/** Identifies a hold by its lock and fencing token, independently of its session. */
export interface HoldName {
  readonly name: string;
  readonly token: number;
}

/** The fields of every request of a session. */
export interface SessionCommand {
  readonly session: SessionId;
  readonly sequence: Sequence;
  /**
   * The client has the final answers of all sequences up to this one, so they are never executed again and their answers
   * are deleted. The exceptions are waits that a `Confirm` has named. The mark is below the command's own sequence and
   * never falls.
   */
  readonly mark: Sequence;
}

/** A process of a node has started. The sessions of its earlier runs end. */
export interface Started {
  readonly kind: 'started';
  readonly node: string;
  readonly incarnation: string;
  readonly run: number;
  readonly boot: string;
}

/** Opens a session. Repeating it with the same `nonce` returns the same session while that exists. */
export interface OpenSession {
  readonly kind: 'open';
  /** 128 random bits in hex. It is the client's secret, and proves that a stream belongs to the session. */
  readonly nonce: string;
  readonly ttlMs: number;
  /** The node to which the session belongs, and its run. Undefined for a remote client. */
  readonly home: { readonly node: string; readonly incarnation: string; readonly run: number } | undefined;
  /** The name to display: a node id or a client label. */
  readonly label: string;
}

/** The client closes its session. Its holds and waiters end. */
export interface CloseSession {
  readonly kind: 'close';
  readonly session: SessionId;
}

/**
 * The client gives up its session as lost. As at an expiry, its holds leave their lock delays. The session is reported
 * as `closed`. Needs level 4.
 */
export interface AbandonSession {
  readonly kind: 'abandon-session';
  readonly session: SessionId;
}

/**
 * The leader received no heartbeat for the session's TTL. Ignored if another command of the session came first in the
 * log.
 */
export interface ExpireSession {
  readonly kind: 'expire';
  readonly session: SessionId;
  /** The `version` of the session when the leader decided: the number of its commands applied until then. */
  readonly version: number;
}

/**
 * Whether the process of a session is known to have lost its connection. A `disconnected` one is not granted the lock that
 * it waits for, but keeps its turn. An `absent` one is passed over. Both are called *marked*.
 */
export type Presence = 'present' | 'disconnected' | 'absent';

/**
 * The leader changes the presence of sessions. `disconnected` affects only present sessions, and `returned` removes either
 * mark. Unknown sessions are ignored. No hold or request ends. Needs level 6.
 */
export interface MarkSessions {
  readonly kind: 'disconnected' | 'absent' | 'returned';
  /** 1 to `markedPerCommandMax` sessions. */
  readonly sessions: readonly SessionId[];
}

/**
 * The leader records that a session without a `home` lives in the process of a node, so that later leaders know it after
 * that process has died. It has no effect on locks. Ignored for an unknown session. Needs level 6.
 */
export interface RecordHost {
  readonly kind: 'hosted';
  readonly session: SessionId;
  /** Undefined if the process no longer has a node. */
  readonly host: OpenSession['home'];
}

/**
 * Requests an exclusive lock. It is granted at once if it has no holder or waiters; otherwise the request joins the
 * queue.
 */
export interface Acquire extends SessionCommand {
  readonly kind: 'acquire';
  readonly name: string;
  readonly mode: 'X';
  /** If false, the request never joins the queue. The answer is `busy` if the lock has a holder or waiters. */
  readonly waits: boolean;
}

/** One lock of an `AcquireAll`. */
export interface Part {
  readonly name: string;
  readonly mode: Mode;
  /** 1 to `limit` for a semaphore; 1 for other locks. */
  readonly permits: number;
  /** Total number of permits of the semaphore; 0 for other locks. */
  readonly limit: number;
}

/**
 * Requests one or several locks of any kind atomically. The request joins all queues at the same position in the log.
 * It is granted when it is first in all of them and compatible with all holders.
 */
export interface AcquireAll extends SessionCommand {
  readonly kind: 'acquire-all';
  /** The names must be different. */
  readonly parts: readonly Part[];
  /** As for `Acquire`, but for all parts together. */
  readonly waits: boolean;
  /**
   * Requests with the same owner are one party for deadlock detection. Without an owner, each request is a party of its
   * own.
   */
  readonly owner: string | undefined;
  /**
   * Makes the acquire reentrant: if the owner already holds the lock in this session, the hold is counted once more.
   * Only for a single exclusive lock with an owner.
   */
  readonly reenters: boolean;
  /** The options of each resulting hold. A reentrant acquire does not change them. */
  readonly options?: HoldOptions | undefined;
}

/**
 * One step of a deadlock: this owner waits for `lock`, which the owner of the next step holds or waits for. The last
 * step leads back to the first.
 */
export interface CycleStep {
  /** Null for a request without an owner. */
  readonly owner: string | null;
  readonly lock: string;
}

/** Converts an upgradeable read lock to a write lock, before all other waiters. The hold gets a new token. */
export interface Upgrade extends SessionCommand {
  readonly kind: 'upgrade';
  readonly name: string;
  /** The token of the hold. */
  readonly token: number;
  /** If false, the answer is `busy` when there are other readers. */
  readonly waits: boolean;
}

/** Converts a write lock or upgradeable read lock to a weaker mode. The token stays the same. */
export interface Downgrade extends SessionCommand {
  readonly kind: 'downgrade';
  readonly name: string;
  readonly token: number;
  readonly to: 'U' | 'R';
}

/**
 * The holder of a bounded hold confirms that it knows of the grant. The nodes measure the time from here on, so their
 * limit ends later than the holder's own.
 */
export interface HoldStarted extends SessionCommand {
  readonly kind: 'begun';
  readonly name: string;
  readonly token: number;
}

/**
 * Lets a bounded hold of the session last for at least `ms` from here on. Its time limit begins if it has not, and never
 * gets shorter. Needs level 6.
 */
export interface ExtendHold extends SessionCommand {
  readonly kind: 'extend';
  readonly name: string;
  readonly token: number;
  readonly ms: number;
}

/**
 * A request about a lease: an exclusive hold with a time limit and an id, and without a session. The session of the request
 * only makes sure that it is executed once. Needs level 6.
 */
interface LeaseCommand extends SessionCommand {
  readonly name: string;
  readonly id: string;
}

/** Takes a lease if an acquire that does not wait would be granted. */
export interface TakeLease extends LeaseCommand {
  readonly kind: 'take-lease';
  /** The time on which the caller relies. The table adds a margin. */
  readonly ttlMs: number;
}

/** Like `ExtendHold`, for the lease with this id. The answer has its token. */
export interface ExtendLease extends LeaseCommand {
  readonly kind: 'extend-lease';
  /** 0 changes nothing, and only asks for the token. */
  readonly ttlMs: number;
}

/**
 * Ends a lease as the caller has seen it. So a delayed release ends neither a later lease of the same id, nor one that was
 * extended since. The answer is `leased` in the second case.
 */
export interface ReleaseLease extends LeaseCommand {
  readonly kind: 'release-lease';
  readonly token: number;
  readonly extensions: number;
}

export type LeaseRequest = TakeLease | ExtendLease | ReleaseLease;

/** The leader reports that the time of a bounded hold or a lease has passed. Ignored if it has ended or was extended since. */
export interface MaxHoldExpired {
  readonly kind: 'overdue';
  readonly name: string;
  readonly token: number;
  /** How often it had been extended when the leader decided. Absent if never; otherwise this needs level 6. */
  readonly extensions?: number;
}

/** The leader reports that a lock delay has passed. Ignored unless the lock still has that delay. */
export interface LockDelayExpired {
  readonly kind: 'delay-over';
  readonly name: string;
  /** The token of the hold that caused the delay. */
  readonly token: number;
}

/**
 * Takes over a hold of another session, or a sticky hold without a session. The request must contain its secret. The
 * hold keeps its mode, permits, owner and options. It gets a new token, a reentrancy count of 1, and a new time limit
 * if it is bounded.
 */
export interface TakeOver extends SessionCommand {
  readonly kind: 'take-over';
  readonly name: string;
  /** The secret of the hold. See `HoldOptions`. */
  readonly secret: string;
  /** If defined, the hold must still have this token. */
  readonly token: number | undefined;
}

/** The properties of a hold, for the session that takes it over. */
export interface HoldTerms {
  readonly mode: Mode;
  readonly permits: number;
  readonly owner: string | undefined;
  readonly options: HoldOptions;
}

/**
 * Permanently sets the number of permits of a semaphore. The limit is stored even while the semaphore is not in use.
 */
export interface ChangeLimit extends SessionCommand {
  readonly kind: 'limit';
  readonly name: string;
  readonly limit: number;
}

/** Cancels `target`, which is an earlier acquire or upgrade of the same session. It may not have arrived yet. */
export interface Cancel extends SessionCommand {
  readonly kind: 'cancel';
  readonly target: Sequence;
}

/** Releases a hold. If an upgrade of it is waiting, that ends too. */
export interface Release extends SessionCommand {
  readonly kind: 'release';
  readonly name: string;
  /** Only the hold with this token is released, so a delayed release cannot end a newer hold of the session. */
  readonly token: number;
}

/**
 * Gives up a hold as lost, with all its reentries. It ends like an overdue hold, so its lock delay begins. The
 * answers are those of a release. Needs level 4.
 */
export interface Abandon extends SessionCommand {
  readonly kind: 'abandon';
  readonly name: string;
  readonly token: number;
}

/** Replaces the metadata of a hold, which is shown to everyone who inspects the lock. */
export interface Proclaim extends SessionCommand {
  readonly kind: 'proclaim';
  readonly name: string;
  /** The token of the hold. */
  readonly token: number;
  /** At most `metadataBytesMax` bytes. */
  readonly metadata: string;
}

/**
 * Stores the result of a single flight under the name of its exclusive lock. The hold must be current, in any session. A
 * result is *kept* until the leader reports that its time has passed. After that it stays only while the lock has a holder
 * or waiters, who may have asked before it was published. A kept result is never replaced. Needs level 5.
 */
export interface Publish extends SessionCommand {
  readonly kind: 'publish';
  readonly name: string;
  /** The token of the hold. It also identifies the result. */
  readonly token: number;
  /** At most `valueBytesMax` bytes. */
  readonly value: string;
  /** At most `keepMsMax`. With 0, the result is not kept at all. */
  readonly keepMs: number;
}

/** The leader reports that the time of a result has passed. Ignored unless that result is still kept. Needs level 5. */
export interface ResultExpired {
  readonly kind: 'result-over';
  readonly name: string;
  readonly token: number;
}

/**
 * A time record for all time limits: the leader has measured `ms` after the time record that brought the logged time
 * to `fromMs`. Ignored unless the logged time is still that. Needs level 6.
 */
export interface TimePassed {
  readonly kind: 'time-passed';
  readonly fromMs: number;
  /** At least 1. */
  readonly ms: number;
}

/** A request of a session without a guard. */
export type PlainRequest =
  | Acquire
  | AcquireAll
  | Upgrade
  | Downgrade
  | ChangeLimit
  | Cancel
  | Release
  | Abandon
  | HoldStarted
  | ExtendHold
  | LeaseRequest
  | Proclaim
  | Publish
  | TakeOver
  | OperatorRequest;

/** Writes or deletes a register. Only valid with a guard, whose token is stored in the register. */
export interface WriteRegister extends SessionCommand {
  readonly kind: 'write';
  readonly register: string;
  /** Null deletes the register. */
  readonly value: string | null;
  /** The required version, or 0 if the register must not exist. Undefined accepts any version. */
  readonly expected: number | undefined;
}

/**
 * Executes a request only if a hold is current at this position in the log, in any session. Otherwise nothing happens,
 * and the answer is `fenced`. If the request has to wait, the guard is not checked again when it is granted.
 */
export interface Guarded extends SessionCommand {
  readonly kind: 'guarded';
  readonly guard: HoldName;
  /** Has the same session, sequence and mark. */
  readonly request: PlainRequest | WriteRegister;
}

/**
 * Raises the mark past requests that still wait, so that the answers after them can be deleted. Needs level 7.
 *
 * Say request 1 waits for a lock, and 2 to 200 are answered. The client sends `upTo: 200` and `waiting: [1]`. The table
 * deletes 199 answers, and keeps that of request 1, whether or not it is final by now. Once the client has that final
 * answer, a later `Confirm` names it in `received`.
 *
 * A repetition has no further effect. So its own answer is not stored, and it is never refused for a limit.
 */
export interface Confirm extends SessionCommand {
  readonly kind: 'confirm';
  /** The new mark. Other requests may carry it only after this one is answered, or they would delete the answers of `waiting`. */
  readonly upTo: Sequence;
  /** The requests between the old and the new mark whose final answers the client lacks. At most `confirmedPerCommandMax`. */
  readonly waiting: readonly Sequence[];
  /** Requests that an earlier `Confirm` has named as waiting, and whose final answers have arrived. At most as many. */
  readonly received: readonly Sequence[];
}

/** A request of a session. It has its own sequence, takes effect at most once, and gets an answer. */
export type SessionRequest = PlainRequest | Guarded | Confirm;

/**
 * Raises the feature level of the cluster. Ignored if the cluster is at this level or above. It is only proposed when
 * every member has announced the level.
 */
export interface RaiseLevel {
  readonly kind: 'raise-level';
  readonly level: number;
}

/**
 * Raises the counter of fencing tokens, so that all later tokens are higher than `above`. Ignored if the counter is there
 * already. Needs level 2.
 */
export interface RaiseTokens {
  readonly kind: 'raise-tokens';
  /** At most `raisedTokenMax`. */
  readonly above: number;
}

/** Replaces the settings for members. Needs level 2. */
export interface SetMemberSettings extends MemberSettings {
  readonly kind: 'member-settings';
}

/** Every command that a log entry can contain. */
export type Command =
  | Started
  | OpenSession
  | CloseSession
  | AbandonSession
  | ExpireSession
  | MarkSessions
  | RecordHost
  | SessionRequest
  | MaxHoldExpired
  | LockDelayExpired
  | ResultExpired
  | TimePassed
  | AdminCommand;

/** A command that changes the cluster itself. */
export type AdminCommand =
  | RaiseLevel
  | RaiseTokens
  | SetMemberSettings
  | BeginChange
  | CompleteChange
  | RecordFounders
  | Seal
  | Unseal
  | RestorePart;

/** Who changes the holds of others, and why. It is stored in the log and reported to the affected sessions. */
export interface Attribution {
  /** A person or program: 1 to `actorBytesMax` bytes of UTF-8. */
  readonly actor: string;
  /** At most `reasonBytesMax` bytes of UTF-8; may be empty. */
  readonly reason: string;
}

/** An attribution with the session that sent the request. */
export interface OperatorAction extends Attribution {
  readonly session: SessionId;
}

/** Forcibly ends one hold or all holds of a lock, including those of other sessions. */
export interface ForceRelease extends SessionCommand, Attribution {
  readonly kind: 'force-release';
  readonly name: string;
  /** The token of the hold. Undefined means all holds of the lock. */
  readonly token: number | undefined;
}

/** Ends another session at once, with all its holds and waiters. */
export interface EndSession extends SessionCommand, Attribution {
  readonly kind: 'end-session';
  readonly target: SessionId;
}

/** Asks one or all holders of a lock to release it. Nothing is enforced or stored. */
export interface RequestRevoke extends SessionCommand, Attribution {
  readonly kind: 'request-revoke';
  readonly name: string;
  /** The token of the hold. Undefined means all holds of the lock. */
  readonly token: number | undefined;
}

/** Ends all holds of an exclusive or reader-writer lock and grants it to this session, before all waiters. */
export interface Steal extends SessionCommand, Attribution {
  readonly kind: 'steal';
  readonly name: string;
  readonly mode: 'X' | 'W';
}

/** A request of an operator. */
export type OperatorRequest = ForceRelease | EndSession | RequestRevoke | Steal;

/** Selects commands. */
export type CommandFilter = (command: Command) => boolean;

/** A command without a guard. */
export type UnguardedCommand = Exclude<Command, Guarded> | WriteRegister;

/** The command itself, or the request behind its guard. */
export const withoutGuard = (command: Command): UnguardedCommand =>
  command.kind === 'guarded' ? command.request : command;
