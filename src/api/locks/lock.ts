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
 * a time, and a second acquire waits for the first, also in the same process. If both have the same `owner`, the second
 * is refused with a `DeadlockError`, or with the option `reentrant` gets another handle of the same hold.
 */
export class DistributedLock {
  readonly name: string;
  readonly #context: LockContext;
  readonly #target: AcquireTarget<LockHandle>;

  /** Use `createLock`, which checks the name. */
  constructor(name: string, context: LockContext) {
    this.name = name;
    this.#context = context;
    this.#target = exclusiveTarget(name, context);
  }

  /**
   * Acquires the lock, and waits in its queue in order of arrival. Resolves to the handle when the grant is durable on
   * a quorum.
   *
   * Rejects with a `TimeoutError` when `timeout` has passed, with a `CancelledError` when `signal` aborts, or with
   * another `LockError`; see docs/errors.md. A grant that comes after that is released, or ends with the session; only
   * a sticky hold can remain. Throws a TypeError or RangeError synchronously for wrong options.
   */
  acquire(options?: ReentrantOptions): Promise<LockHandle> {
    return acquireHandle(this.#context, this.#target, options);
  }

  /**
   * Makes one attempt without waiting in the queue. Resolves to `null` if the lock is held or other requests wait for
   * it. `timeout` limits how long the cluster may take to answer; by default, and for 0, that is the session TTL.
   * Otherwise like `acquire`.
   */
  tryAcquire(options?: ReentrantOptions): Promise<LockHandle | null> {
    return tryAcquireHandle(this.#context, this.#target, options);
  }

  /**
   * Acquires the lock, runs `fn`, and releases the lock in any case. Resolves to the result of `fn`. Rejects like
   * `acquire`, or with the error that `fn` throws. If `fn` succeeds but the lock was lost meanwhile, rejects with the
   * `LockLostError`. A release that is not confirmed within a session TTL is logged and continues in the background.
   */
  use<T>(fn: Scope<LockHandle, T>): Promise<T>;
  use<T>(options: ReentrantOptions | undefined, fn: Scope<LockHandle, T>): Promise<T>;
  use<T>(first: ReentrantOptions | undefined | Scope<LockHandle, T>, second?: Scope<LockHandle, T>): Promise<T> {
    const { options, fn } = scopeOf(first, second);
    return this.acquire(options).then((handle) => runWhileHeld(handle, fn, this.#context.logger));
  }
}
