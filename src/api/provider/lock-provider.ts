import type { Election } from '../election/index.ts';
import type {
  AcquireOptions,
  AttachOptions,
  CompositeHandle,
  CreateSemaphoreOptions,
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

/**
 * The calls for locks that every provider has. You can implement it. See {@link HoldfastProvider} for all common calls.
 */
export interface LockProvider extends LockOperations, AsyncDisposable {
  /**
   * Returns an exclusive lock without a network request.
   *
   * @example
   * ```ts
   * const invoices = holdfast.createLock('invoices');
   * await invoices.use((handle) => save(invoice, handle.fencingToken));
   * ```
   * @throws Synchronously: {@link InvalidNameError} for an invalid name.
   */
  createLock(name: string): DistributedLock;
  /**
   * Waits for the exclusive lock `name`, as `createLock(name).acquire(options)` does. Prefer
   * {@link DistributedLock.use}, which always releases it.
   *
   * @example
   * ```ts
   * await using handle = await holdfast.acquireLock('invoices', { timeout: 5_000 });
   * await save(invoice, handle.fencingToken);
   * ```
   * @throws Synchronously: {@link InvalidNameError} for an invalid name, and a TypeError or RangeError for invalid
   * options.
   * @throws Rejects like {@link DistributedLock.acquire}, such as with {@link TimeoutError} when `timeout` has passed.
   */
  acquireLock(name: string, options?: ReentrantOptions): Promise<LockHandle>;
  /**
   * Short for {@link DistributedLock.tryAcquire} of `createLock(name)`. Resolves to `null` if the lock is held or other
   * requests wait for it.
   */
  tryAcquireLock(name: string, options?: ReentrantOptions): Promise<LockHandle | null>;
  /**
   * Returns a reader-writer lock without a network request.
   *
   * @example
   * ```ts
   * const catalogue = holdfast.createReaderWriterLock('catalogue');
   * await catalogue.useRead(() => work());
   * ```
   * @throws Synchronously: {@link InvalidNameError} for an invalid name.
   */
  createReaderWriterLock(name: string): DistributedReaderWriterLock;
  /** Short for {@link DistributedReaderWriterLock.acquireRead} of `createReaderWriterLock(name)`. */
  acquireReadLock(name: string, options?: AcquireOptions): Promise<ReaderWriterHandle>;
  /** Short for {@link DistributedReaderWriterLock.tryAcquireRead} of `createReaderWriterLock(name)`. */
  tryAcquireReadLock(name: string, options?: AcquireOptions): Promise<ReaderWriterHandle | null>;
  /** Short for {@link DistributedReaderWriterLock.acquireUpgradeableRead} of `createReaderWriterLock(name)`. */
  acquireUpgradeableReadLock(name: string, options?: AcquireOptions): Promise<ReaderWriterHandle>;
  /** Short for {@link DistributedReaderWriterLock.tryAcquireUpgradeableRead} of `createReaderWriterLock(name)`. */
  tryAcquireUpgradeableReadLock(name: string, options?: AcquireOptions): Promise<ReaderWriterHandle | null>;
  /** Short for {@link DistributedReaderWriterLock.acquireWrite} of `createReaderWriterLock(name)`. */
  acquireWriteLock(name: string, options?: AcquireOptions): Promise<ReaderWriterHandle>;
  /** Short for {@link DistributedReaderWriterLock.tryAcquireWrite} of `createReaderWriterLock(name)`. */
  tryAcquireWriteLock(name: string, options?: AcquireOptions): Promise<ReaderWriterHandle | null>;
  /**
   * Returns a semaphore with `maxCount` permits, without a network request.
   *
   * @example
   * ```ts
   * const renderers = holdfast.createSemaphore('renderers', 4);
   * await renderers.use(() => work());
   * ```
   * @throws Synchronously: {@link InvalidNameError} for an invalid name, and a TypeError or RangeError for an invalid
   * `maxCount` or `followLimit`.
   */
  createSemaphore(name: string, maxCount: number, options?: CreateSemaphoreOptions): DistributedSemaphore;
  /** Short for {@link DistributedSemaphore.acquire} of `createSemaphore(name, maxCount)`. */
  acquireSemaphore(name: string, maxCount: number, options?: SemaphoreOptions): Promise<SemaphoreHandle>;
  /** Short for {@link DistributedSemaphore.tryAcquire} of `createSemaphore(name, maxCount)`. */
  tryAcquireSemaphore(name: string, maxCount: number, options?: SemaphoreOptions): Promise<SemaphoreHandle | null>;
  /**
   * Sets the limit of a semaphore permanently. Later calls need the new `maxCount`, or `followLimit`. Holders keep their permits
   * even if the limit is now lower. Waiters that request more than the new limit are refused with
   * {@link SemaphoreLimitError}.
   *
   * @example
   * ```ts
   * await holdfast.changeSemaphoreLimit('renderers', 8);
   * ```
   * @throws Rejects with a TypeError, RangeError or {@link InvalidNameError} for invalid arguments.
   * @throws Rejects with {@link FencedError} if the `guard` is not current.
   * @throws Rejects with {@link TimeoutError} if the cluster does not confirm the change within one session TTL.
   */
  changeSemaphoreLimit(name: string, maxCount: number, options?: GuardOptions): Promise<void>;
  /**
   * Returns a register without a network request. A register and a lock can have the same name.
   *
   * @example
   * ```ts
   * const cursor = holdfast.createRegister('import/cursor');
   * console.log((await cursor.get())?.value);
   * ```
   * @throws Synchronously: {@link InvalidNameError} for an invalid name.
   */
  createRegister(name: string): DistributedRegister;
  /**
   * Acquires 1 to 64 locks of any kind atomically: all or none. The request enters all queues with one log entry. It is
   * granted when it is at the head of each queue and compatible with the holders of each lock, so two such calls cannot
   * deadlock. The order of `requests` does not matter. Duplicates are merged: the strongest mode counts, and permits
   * are added. `timeout` applies to the whole call.
   *
   * @example
   * ```ts
   * await using both = await holdfast.acquireAll([{ lock: 'accounts/1' }, { lock: 'accounts/2' }]);
   * await work(both.signal);
   * ```
   * @throws Synchronously: a TypeError, RangeError or {@link InvalidNameError} for invalid arguments, and
   * {@link KindMismatchError} or {@link SemaphoreLimitError} if two requests for one name contradict each other.
   * @throws Rejects like {@link DistributedLock.acquire} and {@link DistributedSemaphore.acquire}.
   */
  acquireAll(requests: readonly LockRequest[], options?: AcquireOptions): Promise<CompositeHandle>;
  /**
   * Like {@link LockProvider.acquireAll}, but makes one attempt. Resolves to `null` if one of the locks is busy; none
   * is held then.
   */
  tryAcquireAll(requests: readonly LockRequest[], options?: AcquireOptions): Promise<CompositeHandle | null>;
  /**
   * Acquires all locks as {@link LockProvider.acquireAll} does, runs `fn`, and always releases them.
   *
   * @example
   * ```ts
   * await holdfast.useAll([{ lock: 'accounts/1' }, { lock: 'rates', mode: 'read' }], (both) => work(both.signal));
   * ```
   * @throws Synchronously: the same as {@link LockProvider.acquireAll}.
   * @throws Rejects like {@link DistributedLock.use}.
   */
  useAll<T>(requests: readonly LockRequest[], fn: Scope<CompositeHandle, T>): Promise<T>;
  /** The same, with options for the acquire. */
  useAll<T>(
    requests: readonly LockRequest[],
    options: AcquireOptions | undefined,
    fn: Scope<CompositeHandle, T>,
  ): Promise<T>;
  /**
   * Runs `fn` and returns its result. All requests that `fn` makes to this provider have this owner, even after an
   * `await`, unless their own option `owner` names another one. An owner that would wait for itself gets a
   * {@link DeadlockError}.
   *
   * @example
   * ```ts
   * await holdfast.withOwner('request-17', async () => {
   *   await using outer = await holdfast.acquireLock('invoices');
   *   await using inner = await holdfast.acquireLock('invoices', { reentrant: true });
   * });
   * ```
   * @throws Synchronously: a TypeError for an invalid owner, or if `fn` is not a function.
   */
  withOwner<T>(owner: string, fn: () => T): T;
  /**
   * Takes over a hold that was acquired with `transferable` or `sticky`, whether or not it still has a holder. The hold
   * moves to this session in one step, with a new fencing token and ahead of all waiters. The handle of the previous
   * holder is lost with the reason `handed-over`, possibly a little later. Resolves to a handle of the lock's kind.
   * Without `timeout`, or with 0, the time limit is one session TTL. See docs/locks-in-detail.md#transferring-a-lock.
   *
   * @example
   * ```ts
   * const { ticket } = await holdfast.acquireLock('export', { transferable: true });
   * // Usually in another process, which got the ticket as JSON:
   * await using attached = ticket && (await holdfast.attachLock(ticket));
   * ```
   * @throws Rejects with a TypeError, RangeError or {@link InvalidNameError} for a malformed ticket or invalid options.
   * @throws Rejects with {@link NotHeldError} if there is no such hold or the secret is wrong. Nothing has changed
   * then.
   * @throws Rejects with {@link TimeoutError} or {@link CancelledError}. After the outcome `applied` or `unknown`, call
   * it again with a ticket without `token`.
   */
  attachLock(ticket: HoldTicket, options?: AttachOptions): Promise<PartHandle>;
  /**
   * Returns an election without a network request.
   *
   * @example
   * ```ts
   * const { leader } = await holdfast.createElection('scheduler').leader();
   * ```
   * @throws Synchronously: {@link InvalidNameError} for an invalid name.
   */
  createElection(name: string): Election;
  /**
   * Resolves to the holders and the waiters of a lock.
   *
   * @example
   * ```ts
   * const { holders, queue } = await holdfast.inspect('invoices');
   * console.log(holders[0]?.label, queue.length);
   * ```
   * @throws Rejects with a TypeError or {@link InvalidNameError} for invalid arguments.
   * @throws Rejects with {@link ConnectionError} if no quorum confirms the answer, or no node is reachable.
   */
  inspect(name: string, options?: QueryOptions): Promise<LockInspection>;
  /**
   * Resolves to the locks that are held.
   *
   * @example
   * ```ts
   * const { locks } = await holdfast.list({ prefix: 'accounts/', limit: 100 });
   * ```
   * @throws Rejects with a TypeError or RangeError for invalid options.
   * @throws Rejects with {@link ConnectionError} if no quorum confirms the answer, or no node is reachable.
   */
  list(options?: ListOptions): Promise<LockList>;
  /**
   * Resolves to the sessions of all nodes and clients. More than 5,000 may be read in several pages. Each page has the
   * requested consistency, and `appliedIndex` is the lowest of all pages.
   *
   * @example
   * ```ts
   * for (const { label, holds } of (await holdfast.sessions()).sessions) console.log(label, holds);
   * ```
   * @throws Rejects with a TypeError for invalid options.
   * @throws Rejects with {@link ConnectionError} if no quorum confirms the answer, or no node is reachable.
   */
  sessions(options?: QueryOptions): Promise<SessionList>;
  /**
   * Resolves to whether a hold is current: it was granted, and has not been released, lost or upgraded since. The
   * answer is linearizable by default, so `true` means that the hold was current at some moment after the call.
   *
   * @example
   * ```ts
   * const isCurrent = await holdfast.verify({ name: 'invoices', token: handle.fencingToken });
   * ```
   * @throws Rejects with a TypeError, RangeError or {@link InvalidNameError} for invalid arguments.
   * @throws Rejects with {@link ConnectionError} if no quorum confirms the answer, or no node is reachable.
   */
  verify(hold: HoldReference, options?: QueryOptions): Promise<boolean>;
  /**
   * Returns an iterator over the events of locks, sessions and members, in the order of the log. A client that loses
   * its node continues at another one, from the same position. See docs/events.md.
   *
   * @example
   * ```ts
   * for await (const event of holdfast.events({ prefix: 'accounts/', signal })) console.log(event.kind);
   * ```
   * @throws Synchronously: a TypeError or RangeError for invalid options.
   * @throws Rejects a step with {@link EventsLostError} if it cannot continue without a gap, and with the failure of the
   * node if it has stopped.
   */
  events(options?: EventOptions): ClusterEvents;
  /**
   * Ends all handles immediately, releases all holds that are not sticky, and frees all resources. A lock under which
   * Holdfast runs a function, as in `use`, is released when that function has settled. If that takes longer than
   * `closeTimeout`, the lock passes on as a lost one, after its `lockDelay`. Resolves shortly after `closeTimeout` at
   * the latest, with or without a quorum, and never rejects. Repeated calls return the same promise.
   *
   * With a `gracePeriod`, work that holds locks can finish first. A further call without `gracePeriod` ends that
   * period, and so does `signal`.
   *
   * @example
   * ```ts
   * process.once('SIGTERM', () => void holdfast.close({ gracePeriod: 10_000 }));
   * ```
   * @throws Synchronously: a TypeError or RangeError for an invalid `gracePeriod`. Unknown options only cause a
   * warning.
   */
  close(options?: GraceOptions): Promise<void>;
}

/** Options of `close`. */
export interface GraceOptions {
  /**
   * How long work that holds locks may take to finish, in milliseconds. Meanwhile the locks stay held, new acquires and
   * those that wait reject with `SHUTTING_DOWN` unless their `owner` holds a lock of this provider, and each
   * `election.run` resigns. The provider closes as soon as all locks are released. Default 0.
   */
  readonly gracePeriod?: number | undefined;
  /** Aborting it ends the grace period early. The provider closes in any case, and `close` does not reject. */
  readonly signal?: AbortSignal | undefined;
}
