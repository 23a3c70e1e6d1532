import type { FleetRole, ServingNode } from '../../client/index.ts';
import type { LockError } from '../../errors.ts';
import type { NodeStatus } from '../../gateway/index.ts';
import type { MetricsFormat } from '../../metrics/index.ts';
import type { SignalOptions } from '../arguments.ts';
import type { EventSource } from '../event-source.ts';
import type {
  AcquireOptions,
  CompositeHandle,
  DistributedLease,
  HoldReference,
  LockHandle,
  LockRequest,
  Scope,
  TickOptions,
  TickResult,
} from '../locks/index.ts';
import type { Partitions } from '../partitions/index.ts';
import type { QueryOptions } from '../queries/index.ts';
import type { SingleFlightOptions, SingleFlightResult } from '../single-flight/index.ts';
import type {
  AddMemberOptions,
  ClusterMember,
  MemberPolicy,
  RaiseTokensOptions,
  RemoveMemberOptions,
} from './administration.ts';
import type { BackupOptions, RestoreOptions } from './backups.ts';
import type { LockProvider } from './lock-provider.ts';

/**
 * Everything that {@link HoldfastNode}, {@link HoldfastClient} and {@link FleetProvider} have in common: the calls of
 * {@link LockProvider}, and also `oncePerTick`, `singleFlight`, leases, partitions, listeners of {@link ProviderEvents}, metrics
 * and the administration of the cluster.
 *
 * Use it for code that works with whatever `Holdfast.open` or `Holdfast.connect` returns. It grows with
 * each release, so implement `LockProvider` instead if you need a provider of your own.
 *
 * @example
 * ```ts
 * const sendReports = (provider: HoldfastProvider, slot: Date) =>
 *   provider.oncePerTick('reports', slot, () => work(), { at: 'end' });
 * ```
 */
export interface HoldfastProvider extends LockProvider, EventSource<ProviderEvents> {
  /** Like {@link LockProvider.verify}, for a token as drivers return a `BIGINT` column: a `bigint` or decimal digits. */
  verify(
    hold: { readonly name: string; readonly token: number | bigint | string },
    options?: QueryOptions,
  ): Promise<boolean>;
  /** Like {@link LockProvider.verify}. */
  verify(hold: HoldReference, options?: QueryOptions): Promise<boolean>;
  /**
   * Returns the lease of the lock `name` for `id`, without a network request. Every process that passes the same two strings
   * has the same lease. The id has 1 to 256 bytes. Views and logs leave it out, but it is not a credential.
   *
   * @example
   * ```ts
   * const lease = holdfast.createLease('cart/7', 'order-1042');
   * if ((await lease.tryAcquire({ ttl: 30_000 })) === null) console.log('the cart is in use');
   * ```
   * @throws Synchronously: {@link InvalidNameError} for an invalid name, and a TypeError for an invalid id.
   */
  createLease(name: string, id: string): DistributedLease;

  /**
   * Runs a scheduled job once for each scheduled time, however many processes call this. `slot` is that time, not the
   * time of the call, so late timers and clocks that differ do no harm. The job holds the lock `name`, so two slots
   * never run at the same time. The register `name` has the newest 100 slots that are done. If the cluster does not
   * answer, the call waits for at most `timeout`.
   *
   * @example
   * ```ts
   * const thisHour = new Date().setMinutes(0, 0, 0);
   * const { ran } = await holdfast.oncePerTick('report', thisHour, ({ signal }) => work(signal), { at: 'end' });
   * ```
   * @throws Synchronously: {@link InvalidNameError} for an invalid name.
   * @throws Rejects with a TypeError or RangeError for other invalid arguments, and with a RangeError for a slot before
   * the newest 100.
   * @throws Rejects like {@link DistributedLock.use}, or with the error that `work` throws.
   */
  oncePerTick<T>(
    name: string,
    slot: Date | number,
    work: (handle: LockHandle) => T | Promise<T>,
    options: TickOptions,
  ): Promise<TickResult<T>>;

  /**
   * Lets one caller of the whole cluster run `work` under the lock `key`, and gives its result to all concurrent callers,
   * and to later ones for `keepFor` milliseconds. If `work` throws or its process dies, one waiter runs its own `work`.
   * The result must be `undefined` or JSON of at most 4 KiB, and is stored unencrypted on every node. See
   * docs/sharing-work.md#single-flight.
   *
   * @example
   * ```ts
   * const { value } = await holdfast.singleFlight('rates', () => ({ eur: 1.08 }), { keepFor: 60_000 });
   * ```
   * @throws Synchronously: {@link InvalidNameError} for an invalid key.
   * @throws Rejects with a TypeError or RangeError for other invalid arguments.
   * @throws Rejects like {@link DistributedLock.acquire} while it waits. With `shareErrors`, it also rejects with the
   * error from the `work` of another caller of the same node or client.
   * @throws Rejects, if this caller's own `work` ran, with the error that `work` throws, with {@link LockLostError}, with a
   * TypeError if the result is not JSON, or with {@link LimitExceededError} if the result is too large.
   */
  singleFlight<T>(
    key: string,
    work: (handle: LockHandle) => T | Promise<T>,
    options?: SingleFlightOptions,
  ): Promise<SingleFlightResult<T>>;

  /**
   * Returns `count` partitions, 1 to 4,096, without a network request. All workers of one name must use the same count.
   *
   * @example
   * ```ts
   * await holdfast.createPartitions('mailboxes', 256).run({ signal, own: (_partition, stop) => work(stop) });
   * ```
   * @throws Synchronously: {@link InvalidNameError} for an invalid name, and a TypeError or RangeError for an invalid
   * `count`.
   */
  createPartitions(name: string, count: number): Partitions;

  /**
   * The status of the node that serves this provider. Await it: only an embedded node returns it at once.
   *
   * @example
   * ```ts
   * const { role, leader } = await holdfast.status();
   * ```
   * @throws Rejects with {@link ConnectionError} if no node is reachable. An embedded node always answers.
   */
  status(options?: SignalOptions): NodeStatus | Promise<NodeStatus>;
  /**
   * Returns the metrics of this provider's locks as text, with those of the node in this process if there is one. See
   * docs/monitoring.md#metrics.
   *
   * @example
   * ```ts
   * response.end(holdfast.metrics('prometheus'));
   * ```
   * @throws Synchronously: a TypeError for an unknown format.
   */
  metrics(format?: MetricsFormat): string;

  /**
   * Returns the lines of a backup: the counters, registers, limits of semaphores, sticky holds, leases and the policy for
   * members. A backup contains secrets. All its lines show the same moment, no earlier than the call. Sessions and their
   * locks are left out, because they end with the cluster. See docs/backup.md.
   *
   * @example
   * ```ts
   * for await (const line of holdfast.backup()) console.log(line);
   * ```
   * @throws Synchronously: a TypeError for invalid options.
   * @throws Rejects a step with {@link ConnectionError} if no quorum confirms the backup, or no node is reachable.
   */
  backup(options?: BackupOptions): AsyncIterableIterator<string>;

  /**
   * Fills a new cluster from the lines of a backup, and unseals it. Resolves after the longest session of the lost
   * cluster has certainly ended.
   *
   * @example
   * ```ts
   * import { readFile } from 'node:fs/promises';
   *
   * const text = await readFile('holdfast.backup', 'utf8');
   * await holdfast.restore(text.trimEnd().split('\n'));
   * ```
   * @throws Rejects with a TypeError for invalid arguments.
   * @throws Rejects with a RangeError if the backup is damaged or incomplete, or if the cluster has granted anything.
   * Nothing has changed then.
   * @throws Rejects with a {@link LockError} otherwise. The cluster stays sealed, and the call can be repeated.
   */
  restore(lines: Iterable<string> | AsyncIterable<string>, options?: RestoreOptions): Promise<void>;

  /**
   * Opens a sealed cluster that needs no backup. It first waits 10 seconds, because a process of a lost cluster may
   * still rely on its locks. Has no effect on any other cluster.
   *
   * @example
   * ```ts
   * await holdfast.unseal({ onWait: (ms) => console.log(`opening in ${ms} ms`) });
   * ```
   * @throws Rejects with a TypeError for invalid options.
   * @throws Rejects with {@link ConnectionError} if no leader answers for 10 seconds.
   */
  unseal(options?: RestoreOptions): Promise<void>;

  /**
   * Replaces a lost or quarantined node with a new one with the same node id. The new node must be running with an
   * empty data directory. Resolves when it is a voting member.
   *
   * @example
   * ```ts
   * await holdfast.replace('c');
   * ```
   * @throws Rejects with a TypeError or RangeError for a malformed node id, and with a RangeError if there is no such
   * member, no new node, or another change in progress.
   * @throws Rejects with a {@link LockError} otherwise. The call can then be repeated: it also succeeds if the leader
   * saw the replacement complete within the last minute and the node answers.
   */
  replace(nodeId: string, options?: SignalOptions): Promise<void>;

  /**
   * Raises the counter of fencing tokens, so that all later tokens are higher than `above`, which is 1 to 2^52. It
   * never lowers the counter, so the call is idempotent. Use it after a new cluster has taken the place of a lost one:
   * `above` is the highest token that your resources have seen.
   *
   * @example
   * ```ts
   * await holdfast.raiseTokens({ above: 230_000_000_000_000 });
   * ```
   * @throws Rejects with a TypeError or RangeError for invalid arguments.
   * @throws Rejects with {@link ConnectionError} if no leader answers for 10 seconds.
   */
  raiseTokens(options: RaiseTokensOptions): Promise<void>;

  /**
   * Returns the members of the cluster, as one node sees them. Only the leader knows how far the others are behind,
   * so a client asks the leader if it reaches its address, and otherwise the node that serves it.
   *
   * @example
   * ```ts
   * for (const { id, role, behind } of await holdfast.members()) console.log(id, role, behind);
   * ```
   * @throws Rejects with {@link ConnectionError} if no node is reachable.
   */
  members(options?: SignalOptions): Promise<readonly ClusterMember[]>;

  /**
   * Admits a new node, or several in one step. They must be running with `join: true` and an empty data directory.
   * Resolves when they vote, or with `observer`, when they are members. The call can be repeated.
   *
   * @example
   * ```ts
   * await holdfast.addMember(['d', 'e']);
   * ```
   * @throws Rejects with a TypeError for invalid arguments, and with a RangeError if a node has not asked to join, or
   * if there would be more than nine members.
   * @throws Rejects with {@link ConnectionError} if no leader answers for 10 seconds.
   */
  addMember(nodeId: string | readonly string[], options?: AddMemberOptions): Promise<void>;

  /**
   * Removes a node, or several in one step. The call can be repeated.
   *
   * @example
   * ```ts
   * await holdfast.removeMember('e', { force: true });
   * ```
   * @throws Rejects with a TypeError for invalid arguments, and with a RangeError if a node is unknown, or is running
   * and `force` is not set.
   * @throws Rejects with {@link NotReadyError} if the remaining voters would have no majority.
   * @throws Rejects with {@link ConnectionError} if no leader answers for 10 seconds.
   */
  removeMember(nodeId: string | readonly string[], options?: RemoveMemberOptions): Promise<void>;

  /**
   * Changes how the leader chooses voters by itself. Omitted settings keep their values. At most one voter changes in a
   * minute. `members` and the event `membership` show the result.
   *
   * @example
   * ```ts
   * await holdfast.setMemberPolicy({ voters: 'auto', replaceDead: true });
   * ```
   * @throws Rejects with a TypeError or RangeError for invalid arguments.
   * @throws Rejects with {@link ConnectionError} if no leader answers for 10 seconds.
   */
  setMemberPolicy(policy: MemberPolicy, options?: SignalOptions): Promise<void>;

  /**
   * Changes the number of voters. To add voters, it promotes standbys. To reduce their number, it removes nodes: first
   * those that cannot be reached, then those that are behind, and never the leader.
   *
   * @example
   * ```ts
   * await holdfast.resizeMembers(5);
   * ```
   * @throws Rejects with a TypeError or RangeError unless `voters` is 1 to 9.
   * @throws Rejects with {@link ConnectionError} if no leader answers for 10 seconds.
   */
  resizeMembers(voters: number, options?: SignalOptions): Promise<void>;

  /**
   * Keeps the feature level where it is, so that every node can return to the earlier version, but not below 7. Calls that need a higher
   * level reject with `UPGRADE_PENDING` until {@link HoldfastProvider.raiseLevel} is called.
   *
   * @example
   * ```ts
   * await holdfast.holdLevel();
   * ```
   * @throws Rejects with {@link TimeoutError} if the cluster does not confirm the change within one session TTL.
   */
  holdLevel(options?: SignalOptions): Promise<void>;

  /**
   * Raises the feature level of the cluster to the highest that its members support, and then ends a freeze. Nodes of earlier
   * versions cannot return after that.
   * After any error other than a refusal, the level may have risen while the freeze remains: call it again.
   *
   * @example
   * ```ts
   * await holdfast.raiseLevel();
   * ```
   * @throws Rejects with {@link UpgradePendingError} while a node is not connected or runs an earlier version than
   * another. The level and its freeze then stay as they are.
   * @throws Rejects with {@link ConnectionError} if the cluster has no quorum.
   */
  raiseLevel(options?: SignalOptions): Promise<void>;

  /**
   * Transfers leadership of the cluster to the voter `nodeId`, or to any other one, and resolves with the id of the new
   * leader. Locks and sessions are not affected. Has no effect if `nodeId` is already the leader.
   *
   * @example
   * ```ts
   * const leader = await holdfast.transferLeader('b');
   * ```
   * @throws Rejects with a TypeError for a malformed node id, and with a RangeError if there is no such voter.
   * @throws Rejects with {@link NotReadyError} and the reason if the voter cannot take over.
   * @throws Rejects with {@link ConnectionError} if leadership has not moved within 10 seconds.
   */
  transferLeader(nodeId?: string, options?: SignalOptions): Promise<string>;

  /** Like {@link LockProvider.useAll}, with both forms in one signature: the function, or the options and the function. */
  useAll<T>(
    requests: readonly LockRequest[],
    first: AcquireOptions | undefined | Scope<CompositeHandle, T>,
    second?: Scope<CompositeHandle, T>,
  ): Promise<T>;

  /** For `await using`: the same as `close`. */
  [Symbol.asyncDispose](): Promise<void>;
}

/**
 * The events of nodes and clients themselves, with the arguments of their listeners. A node emits only `failed`, which
 * a client emits only if its thread ends. For the events of locks and sessions, see `LockProvider.events`.
 */
export interface ProviderEvents {
  /**
   * A node serves this client again, after `disconnected`. Its locks were kept if it reconnected before their deadline,
   * which is somewhat earlier than the session TTL. The first connection is made by `Holdfast.connect`, and emits no
   * event.
   */
  readonly connected: readonly [node: ServingNode];
  /** No node serves this client. It looks for one, and calls wait. Not emitted by `close`. */
  readonly disconnected: readonly [reason: LockError | RangeError];
  /** A different node now serves this client. If there was an interruption, `connected` comes first. */
  readonly nodeChanged: readonly [node: ServingNode, former: ServingNode];
  /** This process hosts the node from now on (`host`), or uses the node of another process (`client`). */
  readonly role: readonly [role: FleetRole];
  /** The node has stopped by itself, or the thread has ended. `HoldfastNode.whenFailed` resolves with the same reason. */
  readonly failed: readonly [reason: LockError | RangeError];
}

/** @internal */
export const providerEvents: readonly (keyof ProviderEvents)[] = [
  'connected',
  'disconnected',
  'nodeChanged',
  'role',
  'failed',
];
