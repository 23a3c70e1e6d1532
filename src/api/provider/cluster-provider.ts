import { type InspectOptions, inspect } from 'node:util';
import { type LockOutcome, ShuttingDownError } from '../../errors.ts';
import {
  decodeStatus,
  errorFor,
  type Failure,
  failureWithOutage,
  type Gateway,
  type NodeStatus,
  type Query,
  type QueryOutcome,
} from '../../gateway/index.ts';
import {
  type Clock,
  inspected,
  isAbortSignal,
  type Logger,
  report,
  rethrow,
  whenAborted,
} from '../../platform/index.ts';
import type { SessionPool } from '../../session/index.ts';
import { cancellable, checkKeys, checkWhole, type SignalOptions, signalIn } from '../arguments.ts';
import { EventSource, ListenerList } from '../event-source.ts';
import { type AsOf, checkQueryOptions } from '../queries/index.ts';
import {
  type AddMemberOptions,
  Administration,
  type ClusterMember,
  type MemberPolicy,
  membersIn,
  type RaiseTokensOptions,
  type RemoveMemberOptions,
} from './administration.ts';
import { type BackupOptions, BackupReader, type RestoreOptions, Restorer } from './backups.ts';
import { type ProviderEvents, providerEvents } from './provider-events.ts';

/** The components of a provider. */
export interface ProviderDeps {
  readonly gateway: Gateway;
  readonly pool: SessionPool;
  readonly clock: Clock;
  readonly logger: Logger;
  /** For a node that was opened without waiting: resolves when it has caught up or ended. Undefined after that. */
  readonly catchingUp?: (() => Promise<void> | undefined) | undefined;
  /** Milliseconds. */
  readonly closeTimeout: number;
  /** Closes the node or connection after the session has ended or its time limit has passed. Never rejects. */
  readonly shutDown: (leftMs: number) => Promise<void>;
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

/** Share of `closeTimeout` in which the cluster may confirm the releases. */
const releaseTimeShare = 0.6;

/**
 * Time limit for ending a session without holds. It is short because no other session waits for it: without a quorum,
 * the session expires after its TTL.
 */
const idleCloseMs = 250;

/** The calls of a provider that concern the cluster itself, and the end of the provider. */
export abstract class ClusterProvider extends EventSource<ProviderEvents> {
  readonly #deps: ProviderDeps;
  #listeners: ListenerList | undefined;
  /** Ends each read that has no answer yet. */
  readonly #reads = new Set<(outcome: QueryOutcome) => void>();
  /** Rejects each call of `administer` that has not settled. */
  readonly #administering = new Set<(error: ShuttingDownError) => void>();
  #closing: Promise<void> | undefined;
  #retiring: Promise<void> | undefined;
  #endGrace: () => void = () => undefined;
  /** Why the node of this process has stopped by itself. */
  #failure: Failure | undefined;

  constructor(parts: ProviderDeps) {
    super();
    this.#deps = parts;
  }

  /**
   * Returns the lines of a backup: the counters, registers, limits of semaphores, sticky holds and the policy for
   * members. It contains secrets. All lines show one moment, which is not before the call. Sessions and their locks are
   * not in it, because they end with the cluster. See docs/backup.md.
   */
  backup(options: BackupOptions = {}): AsyncIterableIterator<string> {
    checkKeys(options, ['consistency', 'signal'], 'backup');
    const { consistency, signal } = checkQueryOptions(options);
    return new BackupReader(this.#deps.clock, (query) => this.ask(query, signal)).lines(consistency);
  }

  /**
   * Fills a new cluster from the lines of a backup, and unseals it. Resolves after the longest session of the lost cluster
   * has certainly ended. Rejects with a RangeError that names the line if the backup is damaged or incomplete, and if the
   * cluster has granted anything; nothing has changed then. After any other error the cluster stays sealed, and the call
   * can be repeated.
   */
  restore(lines: Iterable<string> | AsyncIterable<string>, options: RestoreOptions = {}): Promise<void> {
    return this.administer(options, (requests) => this.#restorer(requests).restore(lines, options));
  }

  /**
   * Opens a sealed cluster that needs no backup. It waits 10 seconds before, because a process of a lost cluster may still
   * rely on its locks. Has no effect on any other cluster.
   */
  unseal(options: RestoreOptions = {}): Promise<void> {
    return this.administer(options, (requests) => this.#restorer(requests).unseal(options));
  }

  /**
   * Replaces a lost or quarantined node by a new one with the same node id. The new node must be running with an empty
   * data directory. Resolves when it is a voting member. Rejects with a RangeError if there is no such member, no new
   * node, or another change in progress, and with a `LockError` of outcome `unknown` otherwise. The call can then be
   * repeated: it also succeeds if the leader saw the replacement complete within the last minute and the node answers.
   */
  replace(nodeId: string, options?: SignalOptions): Promise<void> {
    return this.administer(options, (requests) => requests.replace(nodeId));
  }

  /**
   * Raises the counter of fencing tokens, so that all later tokens are higher than `above`, which is 1 to 2^52. Never
   * lowers it, so the call can be repeated. Use it after a new cluster has taken the place of a lost one: `above` is the
   * highest token that your resources have seen. Rejects with `UPGRADE_PENDING` while a node runs release 0.1.
   */
  raiseTokens(options: RaiseTokensOptions): Promise<void> {
    return this.administer(options, (requests) => requests.raiseTokens(options));
  }

  /**
   * Returns the members of the cluster, as the node sees them that serves this provider. Only the leader knows how far
   * the others are behind.
   */
  async members(options?: SignalOptions): Promise<readonly ClusterMember[]> {
    return membersIn(await this.askStatus(options));
  }

  /**
   * Admits a new node, or several in one step. They must be running with `join: true` and an empty data directory.
   * Resolves when they vote, or with `observer`, when they are members. Rejects with a RangeError if a node has not asked
   * to join, or if there would be more than nine members. The call can be repeated.
   */
  addMember(nodeId: string | readonly string[], options: AddMemberOptions = {}): Promise<void> {
    return this.administer(options, (requests) => requests.addMembers(nodeId, options));
  }

  /**
   * Removes a node, or several in one step. Rejects with a RangeError if a node is unknown, or is running and `force` is
   * not set, and with `NOT_READY` if the remaining voters would have no majority. The call can be repeated.
   */
  removeMember(nodeId: string | readonly string[], options: RemoveMemberOptions = {}): Promise<void> {
    return this.administer(options, (requests) => requests.removeMembers(nodeId, options));
  }

  /**
   * Changes how the leader chooses voters by itself; what is undefined stays as it is. At most one voter changes in a
   * minute. `members` and the event `membership` show the result.
   */
  setMemberPolicy(policy: MemberPolicy, options?: SignalOptions): Promise<void> {
    return this.administer(options, (requests) => requests.setPolicy(policy));
  }

  /**
   * Changes the number of voters. More voters are taken from the standbys. Fewer voters remain by removing nodes: first
   * those that cannot be reached, then those that are behind, and never the leader.
   */
  resizeMembers(voters: number, options?: SignalOptions): Promise<void> {
    return this.administer(options, (requests) => requests.resizeMembers(voters));
  }

  close(options: GraceOptions = {}): Promise<void> {
    this.#warnOfIgnored(options);
    if (this.allowsGrace(options)) {
      if (this.#retiring === undefined) {
        const { promise, follow } = earlyPromise();
        this.#retiring = promise;
        follow(this.#retire(options.gracePeriod).then(() => this.close()));
      }
      const { signal } = options;
      if (isAbortSignal(signal)) void this.#retiring.then(whenAborted(signal, () => this.#endGrace()));
      return this.#retiring;
    }
    if (this.#closing === undefined) {
      const { promise, follow } = earlyPromise();
      this.#closing = promise;
      follow(this.#close());
    }
    this.#endGrace();
    return this.#closing;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  /** Whether `close` with these options waits for the holders. Throws a TypeError or RangeError for a wrong option. */
  protected allowsGrace(options: GraceOptions): options is GraceOptions & { readonly gracePeriod: number } {
    const isWanted = checkWhole(options.gracePeriod ?? 0, 'gracePeriod') > 0 && options.signal?.aborted !== true;
    return isWanted && this.#closing === undefined;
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
  [inspect.custom](depth: number, options: InspectOptions): string {
    return inspected(this, this.shown, depth, options);
  }

  /**
   * Whether a request for a lock, or another one with a session, has no answer yet.
   * @internal
   */
  get isWaiting(): boolean {
    return this.#deps.pool.openRequests > 0;
  }

  protected get isClosed(): boolean {
    return this.#closing !== undefined;
  }

  protected get hasFailed(): boolean {
    return this.#failure !== undefined;
  }

  /** @internal */
  protected override get listenerList(): ListenerList {
    this.#listeners ??= new ListenerList({
      owner: 'a node or client',
      events: providerEvents,
      logger: this.#deps.logger,
      about: () => this.shown,
    });
    return this.#listeners;
  }

  /** Sends a query, and rejects if this provider is closed or has failed, or when the signal aborts. */
  protected ask(query: Query, signal?: AbortSignal): Promise<{ readonly value: unknown } & AsOf> {
    const refusal = this.#refusal;
    if (refusal !== undefined) return Promise.reject(refusal);
    return cancellable({ signal, what: 'the read', outcome: 'not-applied' }, () => this.#read(query));
  }

  /**
   * Asks the node that serves this provider for its status.
   * @internal
   */
  protected async askStatus(options?: SignalOptions): Promise<NodeStatus> {
    return decodeStatus((await this.ask({ kind: 'status' }, signalIn(options))).value);
  }

  /** Ends all sessions and reads, and refuses all later calls, because the node has stopped by itself. */
  protected fail(failure: Failure): void {
    this.#failure ??= failure;
    this.#deps.pool.fail(failure);
    // The gateway may end its reads itself, with an error of its own.
    void Promise.resolve().then(() => [...this.#reads].forEach((end) => void end({ ok: false, failure })));
  }

  /**
   * Runs a call that changes the cluster itself. Rejects if this provider is closed or has failed, and when the signal
   * aborts. `run` can send nothing after that.
   */
  protected async administer<T = void>(
    options: SignalOptions | undefined,
    run: (requests: Administration) => Promise<T>,
  ): Promise<T> {
    const refusal = this.#refusal;
    if (refusal !== undefined) throw refusal;
    const { gateway, clock } = this.#deps;
    const call = new AbortController();
    const start = (): Promise<T> =>
      new Promise((resolve, reject) => {
        this.#administering.add(reject);
        whenAborted(call.signal, () => this.#administering.delete(reject));
        const requests = new Administration(gateway, clock, call.signal);
        const catchingUp = this.#deps.catchingUp?.();
        const ready = catchingUp && requests.awaitLeader(catchingUp, () => this.#deps.pool.outage);
        (ready?.then(() => run(requests)) ?? run(requests)).then(resolve, reject);
      });
    try {
      return await cancellable(
        { signal: signalIn(options), what: 'the change of the cluster', outcome: 'unknown' },
        start,
      ).catch(rethrow);
    } finally {
      call.abort();
    }
  }

  #restorer(requests: Administration): Restorer {
    return new Restorer(requests, this.#deps.clock, (query) => this.ask(query));
  }

  #read(query: Query): Promise<{ readonly value: unknown } & AsOf> {
    const { gateway, pool } = this.#deps;
    const end = pool.beginQuery();
    return new Promise<QueryOutcome>((resolve) => {
      const settle = (outcome: QueryOutcome): void => {
        this.#reads.delete(settle);
        resolve(outcome);
      };
      this.#reads.add(settle);
      gateway.query(query, settle);
    }).then((outcome) => {
      end();
      if (outcome.ok) return { value: outcome.value, appliedIndex: outcome.appliedIndex };
      // Made here and not in the callback of the gateway, so that the stack has the lines of the callers.
      throw failureWithOutage(outcome.failure, outcome.failure.code === 'CONNECTION' ? pool.outage : undefined);
    });
  }

  /**
   * A misspelt grace period frees locks while their work is running. It is no error, because a provider must close in any
   * case. Other values than objects come from events, such as the name of a process signal.
   */
  #warnOfIgnored(options: GraceOptions): void {
    if (typeof options !== 'object') return;
    const known = this.closeOptions;
    const ignored = Object.keys(options).filter((key) => !known.includes(key));
    if (ignored.length === 0) return;
    const text = `close ignores the unknown option ${ignored.map((key) => JSON.stringify(key)).join(', ')}`;
    report(this.#deps.logger, { level: 'warn', text, about: { known: known.join(', ') } });
  }

  get #refusal(): Error | undefined {
    if (this.#closing !== undefined) return closed('not-applied');
    return this.#failure && errorFor(this.#failure, { outcome: 'not-applied' });
  }

  /** Waits until all locks are released, or until `graceMs` or another call of `close` ends the wait. */
  #retire(graceMs: number): Promise<void> {
    const { pool, clock } = this.#deps;
    return new Promise((resolve) => {
      const timer = clock.after(graceMs, resolve);
      this.#endGrace = () => {
        timer.cancel();
        resolve();
      };
      pool.retire(this.#endGrace);
    });
  }

  async #close(): Promise<void> {
    const { pool, clock, closeTimeout, shutDown } = this.#deps;
    const until = clock.now() + closeTimeout;
    // The rest of `closeTimeout` is reserved for handing over leadership and for closing files.
    const sessionCloseMs = pool.isIdle ? Math.min(idleCloseMs, closeTimeout) : closeTimeout * releaseTimeShare;
    await new Promise<void>((resolve) => {
      const timer = clock.after(sessionCloseMs, resolve);
      pool.close(() => {
        timer.cancel();
        resolve();
      });
    });
    await shutDown(Math.max(0, until - clock.now()));
    for (const reject of [...this.#administering]) reject(closed('unknown'));
  }
}

/**
 * A promise that can be stored before its work begins. The first steps of `close` call listeners, and one that calls `close`
 * again must get the same promise.
 */
function earlyPromise(): { readonly promise: Promise<void>; readonly follow: (work: Promise<void>) => void } {
  let follow: (work: Promise<void>) => void = () => undefined;
  const promise = new Promise<void>((resolve) => {
    follow = resolve;
  });
  return { promise, follow };
}

const closed = (outcome: LockOutcome): ShuttingDownError =>
  new ShuttingDownError('this node or client is closed', { outcome });
