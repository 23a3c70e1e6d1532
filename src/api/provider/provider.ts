import { type HoldName, levelHold } from '../../commands/index.ts';
import { wrongType } from '../../errors.ts';
import type { Query } from '../../gateway/index.ts';
import type { Clock } from '../../platform/index.ts';
import type { SessionPool } from '../../session/index.ts';
import { checkName, type SignalOptions, signalIn } from '../arguments.ts';
import { Election, type QueryCluster } from '../election/index.ts';
import {
  type AcquireOptions,
  type AttachOptions,
  acquireHandle,
  attachHold,
  type CompositeHandle,
  changeSemaphoreLimit,
  checkHold,
  checkMaxCount,
  checkOwner,
  closeSession,
  DistributedLock,
  DistributedReaderWriterLock,
  DistributedRegister,
  DistributedSemaphore,
  exclusiveTarget,
  forceRelease,
  type GuardOptions,
  type HoldersMeant,
  type HoldersOptions,
  type HoldReference,
  type HoldTicket,
  type LockContext,
  type LockHandle,
  type LockRequest,
  multiLockTarget,
  type OperatorOptions,
  OwnerScope,
  oncePerTick,
  type PartHandle,
  passedOnError,
  type ReaderWriterHandle,
  type ReentrantOptions,
  requestRevoke,
  runWhileHeld,
  type Scope,
  type SemaphoreHandle,
  type SemaphoreOptions,
  scopeOf,
  stealHold,
  type TickOptions,
  type TickResult,
  tryAcquireHandle,
  type Verify,
  writeTarget,
} from '../locks/index.ts';
import {
  askForEvents,
  type ClusterEvents,
  checkListOptions,
  checkQueryOptions,
  decodeFlag,
  decodeLock,
  decodeLocks,
  decodeSessions,
  type EventOptions,
  EventReader,
  type ListOptions,
  type LockInspection,
  type LockList,
  type QueryOptions,
  type SessionList,
} from '../queries/index.ts';
import { ClusterProvider, type ProviderDeps } from './cluster-provider.ts';
import type { LockProvider } from './lock-provider.ts';

/** Implements the common API of nodes and clients on top of a gateway. */
export class Provider extends ClusterProvider implements LockProvider {
  readonly #pool: SessionPool;
  readonly #clock: Clock;
  readonly #context: LockContext;
  readonly #catchingUp: ProviderDeps['catchingUp'];

  /** Internal: use `Holdfast.open` or `Holdfast.connect`. */
  constructor(parts: ProviderDeps) {
    super(parts);
    const { pool, logger, clock } = parts;
    this.#pool = pool;
    this.#clock = clock;
    this.#catchingUp = parts.catchingUp;
    const verify: Verify = (hold, options) => this.#verify(hold, options);
    this.#context = { pool, logger, now: () => clock.now(), scope: new OwnerScope(), verify };
  }

  createLock(name: string): DistributedLock {
    return new DistributedLock(checkName(name), this.#context);
  }

  acquireLock(name: string, options?: ReentrantOptions): Promise<LockHandle> {
    return acquireHandle(this.#context, exclusiveTarget(checkName(name), this.#context), options);
  }

  tryAcquireLock(name: string, options?: ReentrantOptions): Promise<LockHandle | null> {
    return tryAcquireHandle(this.#context, exclusiveTarget(checkName(name), this.#context), options);
  }

  createReaderWriterLock(name: string): DistributedReaderWriterLock {
    return new DistributedReaderWriterLock(checkName(name), this.#context);
  }

  acquireReadLock(name: string, options?: AcquireOptions): Promise<ReaderWriterHandle> {
    return this.createReaderWriterLock(name).acquireRead(options);
  }

  tryAcquireReadLock(name: string, options?: AcquireOptions): Promise<ReaderWriterHandle | null> {
    return this.createReaderWriterLock(name).tryAcquireRead(options);
  }

  acquireUpgradeableReadLock(name: string, options?: AcquireOptions): Promise<ReaderWriterHandle> {
    return this.createReaderWriterLock(name).acquireUpgradeableRead(options);
  }

  tryAcquireUpgradeableReadLock(name: string, options?: AcquireOptions): Promise<ReaderWriterHandle | null> {
    return this.createReaderWriterLock(name).tryAcquireUpgradeableRead(options);
  }

  acquireWriteLock(name: string, options?: AcquireOptions): Promise<ReaderWriterHandle> {
    return this.createReaderWriterLock(name).acquireWrite(options);
  }

  tryAcquireWriteLock(name: string, options?: AcquireOptions): Promise<ReaderWriterHandle | null> {
    return this.createReaderWriterLock(name).tryAcquireWrite(options);
  }

  createSemaphore(name: string, maxCount: number): DistributedSemaphore {
    return new DistributedSemaphore(checkName(name), checkMaxCount(maxCount), this.#context);
  }

  acquireSemaphore(name: string, maxCount: number, options?: SemaphoreOptions): Promise<SemaphoreHandle> {
    return this.createSemaphore(name, maxCount).acquire(options);
  }

  tryAcquireSemaphore(name: string, maxCount: number, options?: SemaphoreOptions): Promise<SemaphoreHandle | null> {
    return this.createSemaphore(name, maxCount).tryAcquire(options);
  }

  acquireAll(requests: readonly LockRequest[], options?: AcquireOptions): Promise<CompositeHandle> {
    return acquireHandle(this.#context, multiLockTarget(this.#context, requests), options);
  }

  tryAcquireAll(requests: readonly LockRequest[], options?: AcquireOptions): Promise<CompositeHandle | null> {
    return tryAcquireHandle(this.#context, multiLockTarget(this.#context, requests), options);
  }

  useAll<T>(
    requests: readonly LockRequest[],
    first: AcquireOptions | undefined | Scope<CompositeHandle, T>,
    second?: Scope<CompositeHandle, T>,
  ): Promise<T> {
    const { options, fn } = scopeOf(first, second);
    return this.acquireAll(requests, options).then((handle) => runWhileHeld(handle, fn, this.#context.logger));
  }

  withOwner<T>(owner: string, fn: () => T): T {
    if (typeof fn !== 'function') throw wrongType('withOwner(owner, fn): fn must be a function');
    return this.#context.scope.run(checkOwner(owner), fn);
  }

  createElection(name: string): Election {
    const ask: QueryCluster = (query, done) => {
      this.ask(query).then(
        (answered) => done({ ok: true, ...answered }),
        (error: unknown) => done({ ok: false, error }),
      );
    };
    return new Election(checkName(name), { ...this.#context, clock: this.#clock, ask });
  }

  async changeSemaphoreLimit(name: string, maxCount: number, options?: GuardOptions): Promise<void> {
    return changeSemaphoreLimit(this.#pool, { name: checkName(name), limit: checkMaxCount(maxCount) }, options);
  }

  createRegister(name: string): DistributedRegister {
    const pool = this.#pool;
    return new DistributedRegister(checkName(name, 'register'), {
      pool,
      ask: (query, signal) => this.ask(query, signal),
    });
  }

  /**
   * Runs a scheduled job once for each scheduled time, however many processes call this. `slot` is that time, not the
   * time of the call, so late timers and clocks that differ do no harm. The job holds the lock `name`, so two slots never
   * run at the same time. The register `name` has the newest 100 slots that are done; an earlier one is a RangeError.
   *
   * Waits for a cluster that does not answer, for `timeout` at most. Rejects like `createLock(name).use`, with what `work`
   * throws, and with a TypeError or RangeError for wrong arguments.
   */
  oncePerTick<T>(
    name: string,
    slot: Date | number,
    work: (handle: LockHandle) => T | Promise<T>,
    options: TickOptions,
  ): Promise<TickResult<T>> {
    const named = { lock: this.createLock(name), register: this.createRegister(name) };
    const parts = { ...this.#context, ...named, clock: this.#clock, inspectLock: () => this.inspect(name) };
    return oncePerTick(parts, slot, work, options);
  }

  async inspect(name: string, options: QueryOptions = {}): Promise<LockInspection> {
    const { consistency, signal } = checkQueryOptions(options);
    const { value, appliedIndex } = await this.ask({ kind: 'inspect', name: checkName(name), consistency }, signal);
    const view = decodeLock(value) ?? noLock(name);
    return { ...view, appliedIndex };
  }

  async list(options: ListOptions = {}): Promise<LockList> {
    const { signal, ...range } = checkListOptions(options);
    const { value, appliedIndex } = await this.ask({ kind: 'list', ...range }, signal);
    return { locks: decodeLocks(value), appliedIndex };
  }

  async sessions(options: QueryOptions = {}): Promise<SessionList> {
    const { consistency, signal } = checkQueryOptions(options);
    const { value, appliedIndex } = await this.ask({ kind: 'sessions', consistency }, signal);
    return { sessions: decodeSessions(value), appliedIndex };
  }

  async verify(hold: HoldReference, options: QueryOptions = {}): Promise<boolean> {
    const { name, token } = checkHold(hold, 'verify(hold): hold');
    return (await this.#verify({ name, token }, options)) && passedOnError(hold) === undefined;
  }

  forceRelease(name: string, options: HoldersOptions): Promise<HoldersMeant> {
    return forceRelease(this.#pool, name, options);
  }

  stealLock(name: string, options: OperatorOptions): Promise<LockHandle> {
    return stealHold(this.#context, name, exclusiveTarget, options);
  }

  stealWriteLock(name: string, options: OperatorOptions): Promise<ReaderWriterHandle> {
    return stealHold(this.#context, name, writeTarget, options);
  }

  requestRevoke(name: string, options: HoldersOptions): Promise<HoldersMeant> {
    return requestRevoke(this.#pool, name, options);
  }

  closeSession(session: number, options: OperatorOptions): Promise<boolean> {
    return closeSession(this.#pool, session, options);
  }

  attachLock(ticket: HoldTicket, options?: AttachOptions): Promise<PartHandle> {
    return attachHold(this.#context, ticket, options);
  }

  events(options: EventOptions = {}): ClusterEvents {
    // Until a node has caught up, it would report the past as new events.
    const ask = (query: Query): ReturnType<Provider['ask']> =>
      this.#catchingUp?.()?.then(() => this.ask(query)) ?? this.ask(query);
    return new EventReader((query) => askForEvents(ask, query), options);
  }

  /**
   * Keeps the feature level where it is, so that every node can return to the earlier version. Calls that need a higher
   * level reject with `UPGRADE_PENDING` until `raiseLevel` is called.
   */
  async holdLevel(options?: SignalOptions): Promise<void> {
    await this.changeSemaphoreLimit(levelHold.name, levelHold.held, { signal: signalIn(options) });
  }

  /**
   * Raises the feature level of the cluster to that of the leader's version. Nodes of earlier versions cannot return
   * after that. The first call that needs a level also raises it, but no call needs level 4. Rejects with
   * `UPGRADE_PENDING` while a node is not connected or runs an earlier version.
   */
  async raiseLevel(options?: SignalOptions): Promise<void> {
    const signal = signalIn(options);
    const { limit } = await this.inspect(levelHold.name, { signal });
    if (limit === levelHold.held) await this.changeSemaphoreLimit(levelHold.name, levelHold.free, { signal });
    await this.administer({ signal }, (requests) => requests.raiseLevel());
  }

  /**
   * Hands leadership of the cluster to the voter `nodeId`, or to any other one, and resolves with the id of the new leader.
   * Locks and sessions stay. Has no effect if `nodeId` leads already. Rejects with a RangeError if there is no such voter,
   * with `NOT_READY` and the reason if it cannot take over, and with `UPGRADE_PENDING` if the leader runs a release before
   * 0.3.0.
   *
   * @example
   * ```ts
   * const leader = await node.transferLeader('b');
   * ```
   */
  transferLeader(nodeId?: string, options?: SignalOptions): Promise<string> {
    return this.administer(options, (requests) => requests.transferLeader(nodeId, () => this.askStatus(options)));
  }

  async #verify({ name, token }: HoldName, options: QueryOptions): Promise<boolean> {
    const { consistency, signal } = checkQueryOptions(options);
    const { value } = await this.ask({ kind: 'verify', name, token, consistency }, signal);
    return decodeFlag(value);
  }
}

/** The view of a name that is neither held nor waited for. */
const noLock = (name: string) =>
  ({ name, kind: null, limit: null, holders: [], waiting: 0, lockDelay: null, queue: [] }) as const;
