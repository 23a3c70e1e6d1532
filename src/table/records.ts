import {
  type Answer,
  ChurnMap,
  type HoldOptions,
  isSameBody,
  LinkedQueue,
  type LockKind,
  type Mode,
  type OpenSession,
  type OperatorAction,
  type Presence,
  type ReadonlyQueue,
  type RequestBody,
  type Sequence,
  type SessionId,
  type SessionRequest,
} from '../commands/index.ts';
import type { TimeLimit } from './time-limits.ts';

/** The content of a request, which is compared when the same sequence arrives again. */
export type RequestFingerprint =
  | RequestBody
  /**
   * An acquire, upgrade, steal or take-over whose cancel arrived first. Its content is unknown, and it will never be
   * granted.
   */
  | { readonly kind: 'withdrawn' };
/** The stored result of one request. With it, each sequence of a session is executed at most once. */
export class RequestRecord {
  readonly session: Session;
  readonly sequence: Sequence;
  readonly asked: RequestFingerprint;
  answer: Answer;
  /** See `ChangedRows`. */
  isPersisted = false;

  constructor(
    session: Session,
    sequence: Sequence,
    first: { readonly asked: RequestFingerprint; readonly answer: Answer },
  ) {
    this.session = session;
    this.sequence = sequence;
    this.asked = first.asked;
    this.answer = first.answer;
  }

  /** Whether the request can be cancelled. */
  get mayWait(): boolean {
    const { asked } = this;
    return asked.kind === 'withdrawn' || mayTake(asked);
  }

  /** Whether `command`, which has the same sequence, is a repetition of this request. */
  isRepeatedBy(command: SessionRequest): boolean {
    return this.asked.kind === 'withdrawn' ? mayTake(command) : isSameBody(this.asked, command);
  }
}

/**
 * Whether a request can be cancelled. This includes every request that can create a hold, because a client that has
 * given up must not keep one.
 */
function mayTake(body: RequestBody): boolean {
  const { kind } = body.kind === 'guarded' ? body.request : body;
  return kind === 'acquire' || kind === 'acquire-all' || kind === 'upgrade' || kind === 'steal' || kind === 'take-over';
}

/** A hold that was forcibly ended or taken over. It is stored until its session is known to have been notified. */
export interface Revocation {
  readonly session: Session;
  readonly name: string;
  readonly token: number;
  readonly by: OperatorAction;
  /** True if another session took over the hold. */
  readonly isHandedOver: boolean;
  /** See `ChangedRows`. */
  isPersisted: boolean;
}

/** The session id of leases, and of sticky holds whose session has ended. It is not a real session. */
export const noSessionId: SessionId = 0;

/** The immutable properties of a session. */
export interface SessionOrigin {
  readonly id: SessionId;
  readonly nonce: string;
  readonly ttlMs: number;
  readonly home: OpenSession['home'];
  readonly label: string;
  /** Table time in milliseconds. */
  readonly openedAt: number;
}

/** The session of a client, with everything that ends when the session ends. */
export class Session {
  readonly id: SessionId;
  readonly nonce: string;
  readonly ttlMs: number;
  readonly home: OpenSession['home'];
  readonly label: string;
  readonly openedAt: number;
  /** The first session of the same node or client, usually this one. See `SiblingSessions`. */
  firstId: SessionId;
  /** How far `openedAt` is ahead of the leader's clock at that time. See `TableState`. */
  aheadMs: number = 0;
  /** Number of commands of this session that were applied, including its open. */
  version = 1;
  presence: Presence = 'present';
  /** See `RecordHost`. */
  host: OpenSession['home'] = undefined;
  /** The client knows the answers of all requests up to this sequence. Never falls. */
  mark: Sequence = 0;
  /**
   * Results by sequence. Includes all requests above the mark. At or below it, only those that waited when the mark
   * passed them. See `Confirm`.
   */
  readonly requests: ChurnMap<Sequence, RequestRecord> = new ChurnMap();
  /** By token, in the order of grants. */
  readonly holds: ChurnMap<number, LockRecord> = new ChurnMap();
  /** Revoked holds by token, until the session releases them. In no particular order. */
  readonly losses: Map<number, Revocation> = new Map();
  /** By sequence, in order of arrival. */
  readonly waiters: Map<Sequence, LockRecord> = new Map();
  /** See `ChangedRows`. */
  isPersisted = false;

  constructor(origin: SessionOrigin) {
    this.id = origin.id;
    this.firstId = origin.id;
    this.nonce = origin.nonce;
    this.ttlMs = origin.ttlMs;
    this.home = origin.home;
    this.label = origin.label;
    this.openedAt = origin.openedAt;
  }
}

class WaiterQueue extends LinkedQueue<LockRecord> {
  /**
   * This waiter and all before it are passed over, so a grant need not walk past thousands of absent ones again. It only
   * saves time, and is not stored.
   */
  lastPassed: LockRecord | undefined = undefined;
  /** See `Lock.noteTies`. Most queues need neither set. */
  tied: Set<LockRecord> | undefined = undefined;
  waitingTwice: Set<LockRecord> | undefined = undefined;
}

/** What else the party of a waiter has: nothing, only holds, or further waiters. */
export type Ties = 'none' | 'holds' | 'waits';

/** Adds or removes a member. The set is made for the first one. */
function withMember<T>(set: Set<T> | undefined, value: T, isMember: boolean): Set<T> | undefined {
  if (isMember) return (set ?? new Set<T>()).add(value);
  set?.delete(value);
  return set;
}

/** The queue of all locks for which nobody has waited. */
const noWaiters: ReadonlyQueue<LockRecord> = new LinkedQueue<LockRecord>();

/**
 * A lock with holders or waiters. An idle lock is deleted and uses no memory. Exceptions are a semaphore whose limit
 * was changed and a lock with a delay. There can be millions, so the lock itself is the list of its holders, and has a
 * queue only after the first waiter.
 */
export class Lock extends LinkedQueue<LockRecord> {
  readonly name: string;
  readonly kind: LockKind;
  /** Total number of permits of a semaphore; 0 for other locks. */
  limit: number;
  /** The limit was changed explicitly, so it stays until it is changed again. */
  isKept = false;
  /** While it is set, the lock is not granted. Only `LockDelays` writes it. */
  delay: LockDelay | undefined = undefined;
  /** See `ChangedRows`. Applies to the row that stores the limit. */
  isPersisted = false;
  #waiters: WaiterQueue | undefined = undefined;
  #permitsOut = 0;
  #writers = 0;
  #upgradeables = 0;

  constructor(name: string, kind: LockKind, limit: number) {
    super();
    this.name = name;
    this.kind = kind;
    this.limit = limit;
  }

  /** In the order of their tokens. */
  get holders(): ReadonlyQueue<LockRecord> {
    return this;
  }

  /** The waiters, in the order in which they get the lock. */
  get queue(): ReadonlyQueue<LockRecord> {
    return this.#waiters ?? noWaiters;
  }

  get isIdle(): boolean {
    return this.holders.length === 0 && this.queue.length === 0 && !this.isKept && this.delay === undefined;
  }

  /**
   * Whether a request is compatible with the holders and the lock has no delay. Waiters are not considered. This is the
   * only place where lock modes are compared.
   */
  admits(mode: Mode, permits: number): boolean {
    if (this.delay !== undefined) return false;
    switch (mode) {
      case 'X':
      case 'W':
        return this.holders.length === 0;
      case 'U':
        return this.#writers === 0 && this.#upgradeables === 0;
      case 'R':
        return this.#writers === 0;
      case 'S':
        return this.hasPermits(permits);
      default:
        return mode satisfies never;
    }
  }

  /** Whether a semaphore has that many free permits, regardless of a delay. */
  hasPermits(permits: number): boolean {
    return this.#permitsOut + permits <= this.limit;
  }

  /** Whether an upgradeable read can become a write: it is the only hold, and the lock has no delay. */
  get admitsUpgrade(): boolean {
    return this.holders.length === 1 && this.delay === undefined;
  }

  /** Adds a hold after the existing ones, whose tokens are lower. */
  enter(record: LockRecord): void {
    this.push(record);
    if (record.details !== undefined) this.#count(record, 1);
  }

  leave(record: LockRecord): void {
    this.remove(record);
    if (record.details !== undefined) this.#count(record, -1);
  }

  /** Adds a waiter at the end of the queue, or an upgrade at its front. */
  enqueue(waiter: LockRecord): void {
    this.#waiters ??= new WaiterQueue();
    if (waiter.details?.upgrades === undefined) this.#waiters.push(waiter);
    else this.#waiters.unshift(waiter);
  }

  /** The waiter must be in the queue. */
  dequeue(waiter: LockRecord): void {
    if (this.#waiters?.lastPassed === waiter) this.#waiters.lastPassed = waiter.ahead;
    this.#waiters?.remove(waiter);
    if (waiter.details !== undefined) this.noteTies(waiter, 'none');
  }

  /**
   * Call it whenever the ties of a waiter may have changed. They let the search for deadlocks skip a queue that leads nowhere.
   * They follow from the holds and waiters, and are not stored.
   */
  noteTies(waiter: LockRecord, ties: Ties): void {
    this.#waiters ??= new WaiterQueue();
    const waiters = this.#waiters;
    waiters.tied = withMember(waiters.tied, waiter, ties !== 'none');
    waiters.waitingTwice = withMember(waiters.waitingTwice, waiter, ties === 'waits');
  }

  /** Whether any waiter has ties. */
  get hasTiedWaiters(): boolean {
    return (this.#waiters?.tied?.size ?? 0) > 0;
  }

  /** The waiters whose party has further waiters, in no particular order. */
  get waitingTwice(): Iterable<LockRecord> {
    return this.#waiters?.waitingTwice ?? [];
  }

  /** The first waiter that is not yet known to be passed over. */
  get afterPassed(): LockRecord | undefined {
    const lastPassed = this.#waiters?.lastPassed;
    return lastPassed === undefined ? this.#waiters?.head : lastPassed.behind;
  }

  /** Notes that this waiter and all before it are passed over. */
  pass(waiter: LockRecord): void {
    if (this.#waiters !== undefined) this.#waiters.lastPassed = waiter;
  }

  /** Call it when a waiter may no longer be passed over. */
  reconsider(waiter: LockRecord): void {
    const waiters = this.#waiters;
    if (waiters?.lastPassed === undefined || waiter.arrival > waiters.lastPassed.arrival) return;
    waiters.lastPassed = waiter.ahead;
  }

  /** Changes the mode of a hold. Its position stays the same. */
  weaken(record: LockRecord, mode: Mode): void {
    this.#count(record, -1);
    record.mode = mode;
    this.#count(record, 1);
  }

  #count({ mode, permits }: LockRecord, by: 1 | -1): void {
    if (mode === 'S') this.#permitsOut += by * permits;
    else if (mode === 'W') this.#writers += by;
    else if (mode === 'U') this.#upgradeables += by;
  }
}

/** Properties that the record of a plain exclusive acquire does not have. */
export interface LockRecordDetails {
  readonly permits: number;
  /** The limit of the semaphore in the request; 0 for other locks. */
  readonly limit: number;
  /** The upgradeable read that this waiter converts to a write. */
  readonly upgrades: LockRecord | undefined;
  /**
   * All records with the same owner are one party for deadlock detection. Without an owner, the record is a party of its
   * own.
   */
  readonly owner: string | undefined;
  /** How many acquires of this hold are not yet released; more than 1 only for a reentrant lock. */
  reentries: number;
  options: HoldOptions | undefined;
  /** Only a lease has it. */
  readonly leaseId?: string;
  /** The maximum hold time, once it has begun, or the time of a lease. */
  timeLimit: TimeLimit | undefined;
  /** All waiters of a request for several locks, in the order of its parts. Undefined for holds. */
  group: readonly LockRecord[] | undefined;
}

/** The details of a lease, whose time limit has yet to start. */
export const leaseDetails = (leaseId: string): LockRecordDetails => ({
  permits: 1,
  limit: 0,
  upgrades: undefined,
  owner: undefined,
  reentries: 1,
  options: undefined,
  timeLimit: undefined,
  group: undefined,
  leaseId,
});

/** The initial values of a lock record. */
export interface LockRecordInit {
  readonly lock: Lock;
  readonly session: Session;
  /** The sequence of the request that created it. */
  readonly sequence: Sequence;
  readonly mode: Mode;
  /** The position among all waiters of the table, which rises with each waiter. 0 for a record that never waited. */
  readonly arrival: number;
  /** Table time of the request or the grant, in milliseconds. */
  readonly since: number;
  /** Undefined for a plain exclusive acquire. */
  readonly details: LockRecordDetails | undefined;
}

/** The record of one session at one lock: a waiter until it is granted, then a hold. */
export class LockRecord {
  readonly lock: Lock;
  /** Changes when another session takes over the hold, or when a sticky hold outlives its session. */
  session: Session;
  /** The sequence of the acquire that created the record or, after an upgrade, of the upgrade. */
  sequence: Sequence;
  mode: Mode;
  readonly arrival: number;
  /** A plain hold gets details when metadata is first added to it. */
  details: LockRecordDetails | undefined;
  /** The fencing token; 0 while the record is a waiter. */
  token = 0;
  /** Table time since when the record has been waiting or, after the grant, holding. */
  since: number;
  /** How far `since` is ahead of the leader's clock at that time. See `TableState`. */
  aheadMs = 0;
  /** The neighbours in its queue. Only the queue writes them. */
  ahead: LockRecord | undefined = undefined;
  behind: LockRecord | undefined = undefined;
  /** See `ChangedRows`. */
  isPersisted = false;

  constructor(origin: LockRecordInit) {
    this.lock = origin.lock;
    this.session = origin.session;
    this.sequence = origin.sequence;
    this.mode = origin.mode;
    this.arrival = origin.arrival;
    this.since = origin.since;
    this.details = origin.details;
  }

  get permits(): number {
    return this.details?.permits ?? 1;
  }

  /** Whether it has a maximum hold time that has not begun. */
  get awaitsStart(): boolean {
    return this.details?.options?.holdMsMax !== undefined && this.details.timeLimit === undefined;
  }

  get isLease(): boolean {
    return this.details?.leaseId !== undefined;
  }

  get isSticky(): boolean {
    return this.details?.options?.sticky === true;
  }

  /** Whether the holders and the delay of its lock allow this waiter. An upgrade needs its own hold to be the only one. */
  get isAdmitted(): boolean {
    const { lock, details, mode } = this;
    if (details?.upgrades !== undefined) return lock.admitsUpgrade;
    return lock.admits(mode, this.permits);
  }

  /** The waiting upgrade of this hold. */
  get pendingUpgrade(): LockRecord | undefined {
    const { head } = this.lock.queue;
    return head?.details?.upgrades === this ? head : undefined;
  }
}

/** Makes these waiters the parts of one request for several locks. */
export function formGroup(parts: readonly LockRecord[]): void {
  for (const part of parts) {
    if (part.details !== undefined) part.details.group = parts;
    part.lock.noteTies(part, 'waits');
  }
}

/** The delay of a lock after a hold was lost. During it the lock is not granted. A lock has at most one delay. */
export class LockDelay {
  readonly lock: Lock;
  /** The token of the lost hold. It identifies the delay, because a hold ends only once. */
  token: number;
  /** The duration in milliseconds. */
  ms: number;
  timeLimit: TimeLimit | undefined = undefined;
  /** See `ChangedRows`. */
  isPersisted = false;

  constructor(lock: Lock, token: number, ms: number) {
    this.lock = lock;
    this.token = token;
    this.ms = ms;
  }
}
