// biome-ignore-all lint/complexity/noArguments: surplus arguments are checked, and must not be declared.

import { denyCallback } from '../arguments.ts';
import {
  type AcquireTarget,
  acquireHandle,
  type LockContext,
  runWhileHeld,
  type Scope,
  scopeOf,
  tryAcquireHandle,
} from './acquire.ts';
import type { ReentrantOptions } from './acquire-options.ts';
import { exclusiveTarget, type LockHandle } from './handle.ts';

/**
 * An exclusive lock with a name. Creating this object sends nothing to the cluster. Only one session holds the lock at
 * a time, and a second acquire waits for the first, even in the same process. If both have the same `owner`, the second
 * is refused with a `DeadlockError`, or with the option `reentrant` gets another handle of the same hold.
 *
 * @example
 * ```ts
 * const lock = holdfast.createLock('invoices');
 * await lock.use({ timeout: 5_000 }, (handle) => save(invoice, handle.fencingToken));
 * ```
 */
export class DistributedLock {
  readonly name: string;
  readonly #context: LockContext;
  readonly #target: AcquireTarget<LockHandle>;

  /** Internal: use `createLock`, which checks the name. */
  constructor(name: string, context: LockContext) {
    this.name = name;
    this.#context = context;
    this.#target = exclusiveTarget(name, context);
  }

  /**
   * Acquires the lock, and waits in its queue in order of arrival. Resolves to the handle when the grant is durable on
   * a quorum. After a rejection you do not have the lock: a late grant is released, or ends with the session. Only a
   * sticky hold can remain.
   *
   * @example
   * ```ts
   * await using handle = await holdfast.createLock('invoices').acquire({ timeout: 5_000 });
   * await save(invoice, handle.fencingToken);
   * ```
   * @throws Synchronously: a TypeError or RangeError for invalid options.
   * @throws Rejects with {@link TimeoutError} when `timeout` has passed, and with {@link CancelledError} when `signal`
   * aborts.
   * @throws Rejects with {@link SessionExpiredError} if the session ends during the wait.
   * @throws Rejects with {@link KindMismatchError} if the name is in use as another kind of lock.
   * @throws Rejects with {@link DeadlockError}, {@link FencedError} or {@link QueueFullError} as `owner`, `guard` and
   * `maxQueueLength` describe.
   */
  acquire(options?: ReentrantOptions): Promise<LockHandle> {
    denyCallback('acquire', arguments, 1);
    return acquireHandle(this.#context, this.#target, options);
  }

  /**
   * Makes one attempt without waiting in the queue. Resolves to `null` if the lock is held or other requests wait for
   * it. `timeout` limits how long the cluster may take to answer; by default, and for 0, that is the session TTL.
   *
   * @example
   * ```ts
   * await using handle = await holdfast.createLock('cleanup').tryAcquire();
   * if (handle !== null) await work(handle.signal);
   * ```
   * @throws Synchronously: a TypeError or RangeError for invalid options.
   * @throws Rejects like {@link DistributedLock.acquire}. A {@link TimeoutError} means that the cluster did not answer.
   */
  tryAcquire(options?: ReentrantOptions): Promise<LockHandle | null> {
    denyCallback('tryAcquire', arguments, 1);
    return tryAcquireHandle(this.#context, this.#target, options);
  }

  /**
   * Acquires the lock, runs `fn`, and always releases the lock. Resolves to the result of `fn`. A loss of the lock
   * does not interrupt `fn`, so pass the handle's `signal` to its work. A release that is not confirmed within a
   * session TTL is logged and continues in the background, unless the hold is sticky.
   *
   * If `fn` throws, the signal of its handle aborts before the release, so that what it has left running can stop.
   *
   * @example
   * ```ts
   * await holdfast.createLock('invoices').use(async ({ signal, fencingToken }) => {
   *   await work(signal);
   *   await save(invoice, fencingToken);
   * });
   * ```
   * @throws Synchronously: a TypeError or RangeError for invalid arguments, such as a generator function.
   * @throws Rejects like {@link DistributedLock.acquire}, with the error that `fn` throws, or with a TypeError if it returns a
   * generator.
   * @throws Rejects with {@link LockLostError} if `fn` succeeds but the lock was lost meanwhile.
   * @throws Rejects with {@link TimeoutError} if the release of a sticky hold is not confirmed, because it may stay.
   */
  use<T>(fn: Scope<LockHandle, T>): Promise<T>;
  /** The same, with options for the acquire. */
  use<T>(options: ReentrantOptions | undefined, fn: Scope<LockHandle, T>): Promise<T>;
  use<T>(first: ReentrantOptions | undefined | Scope<LockHandle, T>, second?: Scope<LockHandle, T>): Promise<T> {
    const { options, fn } = scopeOf(first, second, arguments, 2);
    return this.acquire(options).then((handle) => runWhileHeld(handle, fn, this.#context.logger));
  }
}
