// biome-ignore-all lint/complexity/noArguments: surplus arguments are checked, and must not be declared.

import { type InspectOptions, inspect } from 'node:util';
import { type HoldName, isLevelHeld, levelHold } from '../../commands/index.ts';
import { type LockError, wrongType } from '../../errors.ts';
import { type Checkup, checkupIn, decodeStatus, errorFor, type Failure, type NodeStatus } from '../../gateway/index.ts';
import { type Host, type HostInbox, type InboxReader, measuredNode } from '../../host/contract/index.ts';
import { addSource, type MetricsFormat, type MetricsSource, metricsText } from '../../metrics/index.ts';
import { inspected, type Logger } from '../../platform/index.ts';
import { afterEffect, SessionPool, type SessionPoolOptions } from '../../session/index.ts';
import {
  checkKeys,
  checkName,
  checkTableName,
  denyCallback,
  denySurplusOptions,
  type SignalOptions,
  signalIn,
  warnOfAllButSignal,
} from '../arguments.ts';
import { Election, type QueryCluster } from '../election/index.ts';
import { EventSource, ListenerList } from '../event-source.ts';
import {
  type AcquireOptions,
  type AttachOptions,
  acquireHandle,
  attachHold,
  type CompositeHandle,
  type CreateSemaphoreOptions,
  changeSemaphoreLimit,
  checkHold,
  checkMaxCount,
  checkOwner,
  closeSession,
  DistributedLease,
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
  type StoredHold,
  scopeOf,
  stealHold,
  type TickOptions,
  type TickResult,
  tryAcquireHandle,
  type Verify,
  writeTarget,
} from '../locks/index.ts';
import { Partitions } from '../partitions/index.ts';
import {
  type ClusterEvents,
  checkListOptions,
  checkQueryOptions,
  decodeFlag,
  decodeLock,
  decodeLocks,
  type EventOptions,
  type ListOptions,
  type LockInspection,
  type LockList,
  type LossList,
  type LossOptions,
  listSessions,
  noLock,
  providerGateways,
  type QueryOptions,
  readAt,
  readLosses,
  type SessionList,
} from '../queries/index.ts';
import { Flights, type SingleFlightOptions, type SingleFlightResult } from '../single-flight/index.ts';
import {
  type AddMemberOptions,
  type Administration,
  assertSameLevels,
  type ClusterMember,
  type MemberPolicy,
  membersIn,
  type RaiseTokensOptions,
  type RemoveMemberOptions,
} from './administration.ts';
import { type BackupOptions, BackupReader, type RestoreOptions, Restorer } from './backups.ts';
import { warnOfCloseOptions } from './close-options.ts';
import { ClusterCalls, type ClusterCallsDeps } from './cluster-calls.ts';
import { type HoldfastProvider, type ProviderEvents, providerEvents } from './holdfast-provider.ts';
import type { GraceOptions, LockProvider } from './lock-provider.ts';
import { Shutdown, type ShutdownDeps } from './shutdown.ts';

/** What every provider is made of. */
export interface ProviderDeps
  extends Pick<SessionPoolOptions, 'isShared' | 'limits'>,
    Pick<ShutdownDeps, 'awaitsWork'> {
  readonly host: Host;
  /** The listener of that host. */
  readonly inbox: HostInbox;
  readonly label: string;
  /** What others see beside the locks, if that is not `label`. */
  readonly sessionLabel?: string | undefined;
  readonly settings: { readonly logger: Logger; readonly sessionTtl: number; readonly closeTimeout: number };
}

/** What distinguishes the kinds of providers. */
export interface ProviderKind
  extends Pick<ClusterCallsDeps, 'catchingUp'>,
    Pick<InboxReader, 'roleChanged' | 'served'> {
  /** Whether the sessions end with the node of this process. */
  readonly isHome: boolean;
  /** The metrics beyond those of the sessions. */
  readonly measured: Omit<MetricsSource, 'name' | 'sessions'>;
  /** Only an embedded node stops in these steps. Any other host retires as soon as `close` begins. */
  readonly stopping?: Pick<ShutdownDeps, 'drain' | 'retire'>;
  /** Shuts the host down after the sessions have ended or their time limit has passed. Never rejects. */
  readonly shutDown: (leftMs: number) => Promise<void>;
}

/**
 * The base class of nodes and clients: all their common calls, on top of a gateway. `LockProvider` and `HoldfastProvider`
 * describe these calls.
 */
export class Provider extends EventSource<ProviderEvents> implements HoldfastProvider, LockProvider {
  readonly #host: Host;
  readonly #pool: SessionPool;
  readonly #context: LockContext;
  readonly #measured: MetricsSource;
  readonly #calls: ClusterCalls;
  readonly #shutdown: Shutdown;
  /** See `OwnershipContext`. */
  readonly #working = new Map<string, Promise<unknown>>();
  #flights: Flights | undefined;
  #listeners: ListenerList | undefined;
  readonly #failed = Promise.withResolvers<LockError | RangeError>();

  /** Internal: use `Holdfast.open` or `Holdfast.connect`. */
  constructor(deps: ProviderDeps, kind: ProviderKind) {
    super();
    const { host, inbox, label: name, sessionLabel: label = name, isShared, limits, settings, awaitsWork } = deps;
    const { gateway, clock, random } = host;
    const { logger, sessionTtl: ttlMs, closeTimeout: closeTimeoutMs } = settings;
    const retire = (): void => host.retire(0);
    const { isHome, catchingUp, stopping = { drain: retire, retire } } = kind;
    const health = { outage: () => host.outage, stoppedBy: () => host.stoppedBy };
    const pool = new SessionPool({ gateway, clock, random, ttlMs, label, isHome, isShared, logger, limits, ...health });
    pool.metrics.provider = this;
    providerGateways.set(this, gateway);
    const { source, remove } = addSource({ ...kind.measured, name, sessions: pool });
    const shutDown = async (leftMs: number): Promise<void> => {
      await kind.shutDown(leftMs);
      remove();
      this.#calls.abandon();
    };
    const verify: Verify = (hold, options) => this.#verify(hold, options);
    this.#calls = new ClusterCalls({ gateway, pool, clock, catchingUp, isClosed: () => this.isClosed });
    this.#host = host;
    this.#pool = pool;
    const delayClose: LockContext['delayClose'] = (release) => this.#shutdown.outlast(release);
    this.#context = { pool, logger, now: () => clock.now(), scope: new OwnerScope(), verify, delayClose };
    this.#measured = source;
    this.#shutdown = new Shutdown({ pool, clock, closeTimeoutMs, ...stopping, shutDown, awaitsWork });
    const metrics: InboxReader['metrics'] = (format, type) => {
      if (type === source.type) return this.metrics(format);
      // The health port of a shared node belongs to the node, whichever process hosts it, and has its labels.
      return host.node && metricsText({ ...measuredNode(host, name), sessions: pool }, format);
    };
    inbox.deliverTo({ ...kind, failed: (failure) => this.#fail(failure), metrics }, clock);
  }

  createLock(name: string): DistributedLock {
    denySurplusOptions('createLock', arguments, 1, 'pass options to acquire or use');
    return new DistributedLock(checkName(name), this.#context);
  }

  acquireLock(name: string, options?: ReentrantOptions): Promise<LockHandle> {
    denyCallback('acquireLock', arguments, 2);
    return acquireHandle(this.#context, exclusiveTarget(checkName(name), this.#context), options);
  }

  tryAcquireLock(name: string, options?: ReentrantOptions): Promise<LockHandle | null> {
    denyCallback('tryAcquireLock', arguments, 2);
    return tryAcquireHandle(this.#context, exclusiveTarget(checkName(name), this.#context), options);
  }

  createReaderWriterLock(name: string): DistributedReaderWriterLock {
    denySurplusOptions('createReaderWriterLock', arguments, 1, 'pass options to each acquire');
    return new DistributedReaderWriterLock(checkName(name), this.#context);
  }

  acquireReadLock(name: string, options?: AcquireOptions): Promise<ReaderWriterHandle> {
    denyCallback('acquireReadLock', arguments, 2);
    return this.createReaderWriterLock(name).acquireRead(options);
  }

  tryAcquireReadLock(name: string, options?: AcquireOptions): Promise<ReaderWriterHandle | null> {
    denyCallback('tryAcquireReadLock', arguments, 2);
    return this.createReaderWriterLock(name).tryAcquireRead(options);
  }

  acquireUpgradeableReadLock(name: string, options?: AcquireOptions): Promise<ReaderWriterHandle> {
    denyCallback('acquireUpgradeableReadLock', arguments, 2);
    return this.createReaderWriterLock(name).acquireUpgradeableRead(options);
  }

  tryAcquireUpgradeableReadLock(name: string, options?: AcquireOptions): Promise<ReaderWriterHandle | null> {
    denyCallback('tryAcquireUpgradeableReadLock', arguments, 2);
    return this.createReaderWriterLock(name).tryAcquireUpgradeableRead(options);
  }

  acquireWriteLock(name: string, options?: AcquireOptions): Promise<ReaderWriterHandle> {
    denyCallback('acquireWriteLock', arguments, 2);
    return this.createReaderWriterLock(name).acquireWrite(options);
  }

  tryAcquireWriteLock(name: string, options?: AcquireOptions): Promise<ReaderWriterHandle | null> {
    denyCallback('tryAcquireWriteLock', arguments, 2);
    return this.createReaderWriterLock(name).tryAcquireWrite(options);
  }

  createSemaphore(name: string, maxCount: number, options?: CreateSemaphoreOptions): DistributedSemaphore {
    denySurplusOptions('createSemaphore', arguments, 3, 'pass options to acquire or use');
    return new DistributedSemaphore(checkName(name), checkMaxCount(maxCount), this.#context, options);
  }

  acquireSemaphore(name: string, maxCount: number, options?: SemaphoreOptions): Promise<SemaphoreHandle> {
    denyCallback('acquireSemaphore', arguments, 3);
    return this.createSemaphore(name, maxCount).acquire(options);
  }

  tryAcquireSemaphore(name: string, maxCount: number, options?: SemaphoreOptions): Promise<SemaphoreHandle | null> {
    denyCallback('tryAcquireSemaphore', arguments, 3);
    return this.createSemaphore(name, maxCount).tryAcquire(options);
  }

  acquireAll(requests: readonly LockRequest[], options?: AcquireOptions): Promise<CompositeHandle> {
    denyCallback('acquireAll', arguments, 2);
    return acquireHandle(this.#context, multiLockTarget(this.#context, requests), options);
  }

  tryAcquireAll(requests: readonly LockRequest[], options?: AcquireOptions): Promise<CompositeHandle | null> {
    denyCallback('tryAcquireAll', arguments, 2);
    return tryAcquireHandle(this.#context, multiLockTarget(this.#context, requests), options);
  }

  useAll<T>(
    requests: readonly LockRequest[],
    first: AcquireOptions | undefined | Scope<CompositeHandle, T>,
    second?: Scope<CompositeHandle, T>,
  ): Promise<T> {
    const { options, fn } = scopeOf(first, second, arguments, 3);
    return this.acquireAll(requests, options).then((handle) => runWhileHeld(handle, fn, this.#context.logger));
  }

  withOwner<T>(owner: string, fn: () => T): T {
    if (typeof fn !== 'function') throw wrongType('withOwner(owner, fn): fn must be a function');
    return this.#context.scope.run(checkOwner(owner), fn);
  }

  createLease(name: string, id: string): DistributedLease {
    denySurplusOptions('createLease', arguments, 2, 'pass options to tryAcquire or extend');
    return new DistributedLease(checkName(name), id, {
      ...this.#context,
      clock: this.#host.clock,
    });
  }

  createElection(name: string): Election {
    denySurplusOptions('createElection', arguments, 1, 'pass options to campaign or run');
    const ask: QueryCluster = (query, done, signal) => {
      this.#calls.ask(query, signal).then(
        (answered) => done({ ok: true, ...answered }),
        (error: unknown) => done({ ok: false, error }),
      );
    };
    return new Election(checkName(name), { ...this.#context, clock: this.#host.clock, ask });
  }

  createPartitions(name: string, count: number): Partitions {
    denySurplusOptions('createPartitions', arguments, 2, 'pass options to run');
    return new Partitions(name, count, {
      ...this.#context,
      clock: this.#host.clock,
      working: this.#working,
      inspect: (lock, options) => this.inspect(lock, options),
      list: (options) => this.list(options),
      events: (options) => this.events(options),
    });
  }

  singleFlight<T>(
    key: string,
    work: (handle: LockHandle) => T | Promise<T>,
    options?: SingleFlightOptions,
  ): Promise<SingleFlightResult<T>> {
    this.#flights ??= new Flights({ ...this.#context, ...this.#calls.reading, clock: this.#host.clock });
    return this.#flights.call(checkName(key), work, options);
  }

  async changeSemaphoreLimit(name: string, maxCount: number, options?: GuardOptions): Promise<void> {
    return changeSemaphoreLimit(this.#pool, { name: checkName(name), limit: checkMaxCount(maxCount) }, options);
  }

  createRegister(name: string): DistributedRegister {
    denySurplusOptions('createRegister', arguments, 1, 'pass options to each read or write');
    const pool = this.#pool;
    return new DistributedRegister(checkName(name, 'register'), {
      pool,
      ask: (query, signal) => this.#calls.ask(query, signal),
    });
  }

  oncePerTick<T>(
    name: string,
    slot: Date | number,
    work: (handle: LockHandle) => T | Promise<T>,
    options: TickOptions,
  ): Promise<TickResult<T>> {
    const named = { lock: this.createLock(name), register: this.createRegister(name) };
    const inspectLock = (signal: AbortSignal): Promise<LockInspection> => this.inspect(name, { signal });
    const parts = { ...this.#context, ...this.#calls.reading, ...named, clock: this.#host.clock, inspectLock };
    return oncePerTick(parts, slot, work, options);
  }

  async inspect(name: string, options: QueryOptions = {}): Promise<LockInspection> {
    const { consistency, signal } = checkQueryOptions(options);
    const answer = await this.#calls.ask({ kind: 'inspect', name: checkTableName(name), consistency }, signal);
    return readAt(answer, { ...(decodeLock(answer.value) ?? noLock(name)), appliedIndex: answer.appliedIndex });
  }

  async list(options: ListOptions = {}): Promise<LockList> {
    const { signal, ...range } = checkListOptions(options);
    const answer = await this.#calls.ask({ kind: 'list', ...range }, signal);
    return readAt(answer, { locks: decodeLocks(answer.value), appliedIndex: answer.appliedIndex });
  }

  async sessions(options: QueryOptions = {}): Promise<SessionList> {
    const { consistency, signal } = checkQueryOptions(options);
    return await listSessions((query) => this.#calls.ask(query, signal), this.#host.gateway, consistency);
  }

  verify(
    hold: { readonly name: string; readonly token: number | bigint | string },
    options?: QueryOptions,
  ): Promise<boolean>;
  verify(hold: HoldReference, options?: QueryOptions): Promise<boolean>;
  async verify(hold: HoldReference | StoredHold, options: QueryOptions = {}): Promise<boolean> {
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
    return this.#calls.events(options);
  }

  status(options?: SignalOptions): NodeStatus | Promise<NodeStatus> {
    return this.askStatus(options);
  }

  metrics(format?: MetricsFormat): string {
    return metricsText(this.#measured, format);
  }

  backup(options: BackupOptions = {}): AsyncIterableIterator<string> {
    checkKeys(options, ['consistency', 'signal'], 'backup');
    const { consistency, signal } = checkQueryOptions(options);
    return new BackupReader(this.#host.clock, (query) => this.#calls.ask(query, signal)).lines(consistency);
  }

  restore(lines: Iterable<string> | AsyncIterable<string>, options: RestoreOptions = {}): Promise<void> {
    return this.#calls.administer(options, (requests) => this.#restorer(requests).restore(lines, options));
  }

  unseal(options: RestoreOptions = {}): Promise<void> {
    return this.#calls.administer(options, (requests) => this.#restorer(requests).unseal(options));
  }

  replace(nodeId: string, options?: SignalOptions): Promise<void> {
    warnOfAllButSignal(options, 'replace');
    return this.#calls.administer(options, (requests) => requests.replace(nodeId));
  }

  raiseTokens(options: RaiseTokensOptions): Promise<void> {
    return this.#calls.administer(options, (requests) => requests.raiseTokens(options));
  }

  async members(options?: SignalOptions): Promise<readonly ClusterMember[]> {
    return membersIn(await this.#statusOfLeader(signalIn(options, 'members')));
  }

  addMember(nodeId: string | readonly string[], options: AddMemberOptions = {}): Promise<void> {
    return this.#calls.administer(options, (requests) => requests.addMembers(nodeId, options));
  }

  removeMember(nodeId: string | readonly string[], options: RemoveMemberOptions = {}): Promise<void> {
    return this.#calls.administer(options, (requests) => requests.removeMembers(nodeId, options));
  }

  setMemberPolicy(policy: MemberPolicy, options?: SignalOptions): Promise<void> {
    warnOfAllButSignal(options, 'setMemberPolicy');
    return this.#calls.administer(options, (requests) => requests.setPolicy(policy));
  }

  resizeMembers(voters: number, options?: SignalOptions): Promise<void> {
    warnOfAllButSignal(options, 'resizeMembers');
    return this.#calls.administer(options, (requests) => requests.resizeMembers(voters));
  }

  async holdLevel(options?: SignalOptions): Promise<void> {
    const signal = signalIn(options, 'holdLevel');
    await changeSemaphoreLimit(this.#pool, { name: levelHold.name, limit: levelHold.held }, { signal });
  }

  async raiseLevel(options?: SignalOptions): Promise<void> {
    const signal = signalIn(options, 'raiseLevel');
    const isHeld = isLevelHeld(await this.inspect(levelHold.name, { signal }));
    assertSameLevels(await this.#statusOfLeader(signal));
    // The freeze does not hold this request back. It ends last, so that a refusal leaves it in place.
    await this.#calls.administer({ signal }, (requests) => requests.raiseLevel());
    try {
      if (isHeld) await changeSemaphoreLimit(this.#pool, { name: levelHold.name, limit: levelHold.free }, { signal });
    } catch (error) {
      throw afterEffect(error);
    }
  }

  transferLeader(nodeId?: string, options?: SignalOptions): Promise<string> {
    warnOfAllButSignal(options, 'transferLeader');
    return this.#calls.administer(options, (requests) =>
      requests.transferLeader(nodeId, () => this.askStatus({ signal: options?.signal })),
    );
  }

  close(options: GraceOptions = {}): Promise<void> {
    // Callbacks pass null for "no error".
    warnOfCloseOptions(options ?? {}, this.closeOptions, this.#context.logger);
    return this.#shutdown.close(options ?? {});
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  /** @internal */
  [inspect.custom](depth: number, options: InspectOptions): string {
    return inspected(this, this.shown, depth, options);
  }

  /** Whether a request for a lock, or another one with a session, has no answer yet. @internal */
  get isWaiting(): boolean {
    return this.#pool.openRequests > 0;
  }

  /**
   * The losses that the serving node remembers, for the command line and the dashboard.
   * @internal
   */
  recentLosses(options: LossOptions): Promise<LossList> {
    return readLosses((query) => this.#calls.ask(query, options.signal), options);
  }

  /**
   * For `serve`, ahead of `close`: see `Host`. An application must not wait that long, because its supervisor expects the
   * limit of `close`.
   * @internal
   */
  async dismissLargeCrowd(longestMs: number): Promise<void> {
    await this.#host.dismissLargeCrowd?.(longestMs);
  }

  /**
   * The names of the options of `close`.
   * @internal
   */
  protected get closeOptions(): readonly string[] {
    return ['gracePeriod', 'signal'];
  }

  /**
   * What `console.log` shows.
   * @internal
   */
  protected get shown(): Readonly<Record<string, unknown>> {
    return {};
  }

  /** @internal */
  protected get isClosed(): boolean {
    return this.#shutdown.isClosed;
  }

  /** @internal */
  protected get hasFailed(): boolean {
    return this.#calls.hasFailed;
  }

  /**
   * Resolves with the reason when the host has failed.
   * @internal
   */
  protected get failed(): Promise<LockError | RangeError> {
    return this.#failed.promise;
  }

  /** @internal */
  protected override get listenerList(): ListenerList {
    this.#listeners ??= new ListenerList({
      owner: 'a node or client',
      events: providerEvents,
      logger: this.#context.logger,
      about: () => this.shown,
    });
    return this.#listeners;
  }

  /**
   * The status of the node that serves this provider, with its checkup.
   * @internal
   */
  async askCheckup(options?: SignalOptions): Promise<{ status: NodeStatus; checkup: Checkup | undefined }> {
    const { value } = await this.#calls.ask({ kind: 'status' }, signalIn(options, 'status'));
    return { status: decodeStatus(value), checkup: checkupIn(value) };
  }

  /**
   * Asks the node that serves this provider for its status.
   * @internal
   */
  protected async askStatus(options?: SignalOptions): Promise<NodeStatus> {
    return decodeStatus((await this.#calls.ask({ kind: 'status' }, signalIn(options, 'status'))).value);
  }

  /** A node, and a client that cannot reach the leader, get the status of their own node. */
  async #statusOfLeader(signal: AbortSignal | undefined): Promise<NodeStatus> {
    return decodeStatus((await this.#calls.ask({ kind: 'status', prefersLeader: true }, signal)).value);
  }

  /** The host can serve no locks any more: ends all calls, and tells the application. */
  #fail(failure: Failure): void {
    this.#calls.fail(failure);
    const reason = errorFor(failure);
    this.#failed.resolve(reason);
    this.emit('failed', reason);
  }

  #restorer(requests: Administration): Restorer {
    return new Restorer(requests, this.#host.clock, (query) => this.#calls.ask(query), this.#host.gateway.pages);
  }

  async #verify({ name, token }: HoldName, options: QueryOptions): Promise<boolean> {
    const { consistency, signal } = checkQueryOptions(options);
    const { value } = await this.#calls.ask({ kind: 'verify', name, token, consistency }, signal);
    return decodeFlag(value);
  }
}
