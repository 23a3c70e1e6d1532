import type { Election } from '../election/index.ts';
import type {
  AcquireOptions,
  AttachOptions,
  CompositeHandle,
  DistributedLock,
  DistributedReaderWriterLock,
  DistributedRegister,
  DistributedSemaphore,
  GuardOptions,
  HoldReference,
  HoldTicket,
  LockHandle,
  LockOperations,
  LockRequest,
  PartHandle,
  ReaderWriterHandle,
  ReentrantOptions,
  Scope,
  SemaphoreHandle,
  SemaphoreOptions,
} from '../locks/index.ts';
import type {
  ClusterEvents,
  EventOptions,
  ListOptions,
  LockInspection,
  LockList,
  QueryOptions,
  SessionList,
} from '../queries/index.ts';

/** The calls for locks that every provider has. You can implement it. See `HoldfastProvider` for all common calls. */
export interface LockProvider extends LockOperations, AsyncDisposable {
  /** Returns an exclusive lock without a network request. Throws `InvalidNameError` for an invalid name. */
  createLock(name: string): DistributedLock;
  /** Short for `createLock(name).acquire(options)`. */
  acquireLock(name: string, options?: ReentrantOptions): Promise<LockHandle>;
  /**
   * Short for `createLock(name).tryAcquire(options)`. Resolves to `null` if the lock is held or other requests wait for
   * it.
   */
  tryAcquireLock(name: string, options?: ReentrantOptions): Promise<LockHandle | null>;
  /** Returns a reader-writer lock without a network request. Throws `InvalidNameError` for an invalid name. */
  createReaderWriterLock(name: string): DistributedReaderWriterLock;
  /** Short for `createReaderWriterLock(name).acquireRead(options)`. */
  acquireReadLock(name: string, options?: AcquireOptions): Promise<ReaderWriterHandle>;
  /** Short for `createReaderWriterLock(name).tryAcquireRead(options)`. Resolves to `null` if the lock is busy. */
  tryAcquireReadLock(name: string, options?: AcquireOptions): Promise<ReaderWriterHandle | null>;
  /** Short for `createReaderWriterLock(name).acquireUpgradeableRead(options)`. */
  acquireUpgradeableReadLock(name: string, options?: AcquireOptions): Promise<ReaderWriterHandle>;
  /**
   * Short for `createReaderWriterLock(name).tryAcquireUpgradeableRead(options)`. Resolves to `null` if the lock is
   * busy.
   */
  tryAcquireUpgradeableReadLock(name: string, options?: AcquireOptions): Promise<ReaderWriterHandle | null>;
  /** Short for `createReaderWriterLock(name).acquireWrite(options)`. */
  acquireWriteLock(name: string, options?: AcquireOptions): Promise<ReaderWriterHandle>;
  /** Short for `createReaderWriterLock(name).tryAcquireWrite(options)`. Resolves to `null` if the lock is busy. */
  tryAcquireWriteLock(name: string, options?: AcquireOptions): Promise<ReaderWriterHandle | null>;
  /**
   * Returns a semaphore without a network request. Throws `InvalidNameError` for an invalid name, and a RangeError if
   * `maxCount` is out of range.
   */
  createSemaphore(name: string, maxCount: number): DistributedSemaphore;
  /** Short for `createSemaphore(name, maxCount).acquire(options)`. */
  acquireSemaphore(name: string, maxCount: number, options?: SemaphoreOptions): Promise<SemaphoreHandle>;
  /** Short for `createSemaphore(name, maxCount).tryAcquire(options)`. Resolves to `null` if the semaphore is busy. */
  tryAcquireSemaphore(name: string, maxCount: number, options?: SemaphoreOptions): Promise<SemaphoreHandle | null>;
  /**
   * Sets the limit of a semaphore permanently. All later calls must use the new `maxCount`. Holders keep their permits
   * even if the limit is now lower. Waiters that request more than the new limit are refused with
   * `SemaphoreLimitError`. Rejects with `TIMEOUT` and the outcome `unknown` if the cluster does not confirm the change
   * within one session TTL, and with `FENCED` if the `guard` is not current.
   */
  changeSemaphoreLimit(name: string, maxCount: number, options?: GuardOptions): Promise<void>;
  /**
   * Returns a register without a network request. Throws `InvalidNameError` for an invalid name. Registers and locks
   * have separate namespaces: a register and a lock can have the same name.
   */
  createRegister(name: string): DistributedRegister;
  /**
   * Acquires several locks of any kind atomically: all or none. The request enters all queues with one log entry. It is
   * granted when it is at the head of each queue and compatible with the holders of each lock, so two such calls cannot
   * deadlock. The order of `requests` does not matter. Duplicates are merged: the strongest mode counts, and permits
   * are added. `timeout` applies to the whole call. Throws immediately for invalid requests; an empty list is a
   * RangeError.
   */
  acquireAll(requests: readonly LockRequest[], options?: AcquireOptions): Promise<CompositeHandle>;
  /** Makes one attempt. Resolves to `null` if one of the locks is busy; none is held then. */
  tryAcquireAll(requests: readonly LockRequest[], options?: AcquireOptions): Promise<CompositeHandle | null>;
  /**
   * Acquires all locks as `acquireAll` does, runs `fn`, and releases them in every case. See `DistributedLock.use`.
   */
  useAll<T>(requests: readonly LockRequest[], fn: Scope<CompositeHandle, T>): Promise<T>;
  useAll<T>(
    requests: readonly LockRequest[],
    options: AcquireOptions | undefined,
    fn: Scope<CompositeHandle, T>,
  ): Promise<T>;
  /**
   * Runs `fn` and returns its result. All requests that `fn` makes to this provider have this owner, also after an
   * `await`, unless their own option `owner` names another one. Throws a TypeError for an invalid owner.
   */
  withOwner<T>(owner: string, fn: () => T): T;
  /**
   * Takes over a hold that was acquired with `transferable` or `sticky`, whether or not it still has a holder. The hold
   * moves to this session in one step, with a new fencing token and ahead of all waiters. The handle of the previous
   * holder is lost with the reason `handed-over`, possibly a little later. Resolves to a handle of the lock's kind.
   *
   * Rejects with `NOT_HELD` if there is no such hold or the secret is wrong; nothing has changed then. After `TIMEOUT`
   * or `CANCELLED` with the outcome `applied` or `unknown`, call it again with a ticket without `token`. Without
   * `timeout`, or with 0, the time limit is one session TTL. Rejects with a TypeError, RangeError or `InvalidNameError`
   * for a malformed ticket. See docs/transfer.md.
   */
  attachLock(ticket: HoldTicket, options?: AttachOptions): Promise<PartHandle>;
  /** Returns an election without a network request. Throws `InvalidNameError` for an invalid name. */
  createElection(name: string): Election;
  /** Resolves to the holders and the waiters of a lock. */
  inspect(name: string, options?: QueryOptions): Promise<LockInspection>;
  /** Resolves to the locks that are held. */
  list(options?: ListOptions): Promise<LockList>;
  /** Resolves to the sessions of all nodes and clients. */
  sessions(options?: QueryOptions): Promise<SessionList>;
  /**
   * Resolves to whether a hold is current: it was granted, and has not been released, lost or upgraded since. The
   * answer is linearizable by default, so `true` means that the hold was current at some moment after the call. Rejects
   * with a TypeError, RangeError or `InvalidNameError` for a malformed reference.
   */
  verify(hold: HoldReference, options?: QueryOptions): Promise<boolean>;
  /**
   * Returns an iterator over the events of locks, sessions and members, in the order of the log. Throws a TypeError or
   * RangeError for wrong options. A step rejects with `EventsLostError` if its events are no longer stored, with
   * `CancelledError` after an abort, with `ShuttingDownError` after `close`, and with the failure of the node if it has
   * stopped. A client that loses its node continues at another one, from the same position. See docs/events.md.
   */
  events(options?: EventOptions): ClusterEvents;
  /**
   * Ends all handles immediately, releases all holds that are not sticky, and frees all resources. Resolves shortly
   * after `closeTimeout` at the latest, with or without a quorum. Repeated calls return the same promise.
   *
   * With a `gracePeriod`, work that holds locks may first end. A further call without one ends that period, and so
   * does `signal`.
   */
  close(options?: GraceOptions): Promise<void>;
}

/** Options of `close`. */
export interface GraceOptions {
  /**
   * Milliseconds for work that holds locks. Meanwhile the locks stay held, new acquires and those that wait reject with
   * `SHUTTING_DOWN`, and each `election.run` resigns. The rest happens as soon as all locks are released. Default 0.
   */
  readonly gracePeriod?: number | undefined;
  /** Aborting it ends the grace period early. The provider closes in any case, and `close` does not reject. */
  readonly signal?: AbortSignal | undefined;
}
