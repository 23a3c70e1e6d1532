// biome-ignore-all lint/complexity/noArguments: surplus arguments are checked, and must not be declared.

/** A distributed lock with the interface of an in-process mutex: `holdfast/mutex`. */

import { denyCallback, denySurplusOptions, type SignalOptions, signalIn } from '../api/arguments.ts';
import {
  type AcquireOptions,
  checkAcquireOptions,
  checkWork,
  copyOptions,
  type DistributedLock,
  type LockHandle,
} from '../api/locks/index.ts';
import type { LockProvider } from '../api/provider/index.ts';
import { wrongType } from '../errors.ts';
import { controllerFollowing } from '../platform/index.ts';

/**
 * The function that `acquire` returns, which releases the mutex. Like `LockHandle.release`, a second call has no
 * effect.
 */
export interface Releaser {
  (): Promise<void>;
  /** The handle of the lock, with its fencing token and its signal. */
  readonly handle: LockHandle;
}

/**
 * A mutex with the interface of the package async-mutex, based on a named lock of the cluster. Objects with the same
 * name exclude each other in all processes. Not reentrant. It has no method `release`, because after a loss that could not
 * know whose hold is meant: call the function that `acquire` returns.
 *
 * @example
 * ```ts
 * import { Mutex } from 'holdfast/mutex';
 *
 * const mutex = new Mutex(holdfast, 'invoices');
 * await mutex.runExclusive((handle) => save(invoice, handle.fencingToken));
 * ```
 */
export class Mutex {
  readonly #provider: LockProvider;
  readonly #lock: DistributedLock;
  /** One controller for each pending call. It aborts with the signal of the call, or by `cancel`. */
  readonly #waiting = new Set<AbortController>();

  /**
   * Makes no network request. The mutex does not close the provider.
   *
   * @throws Synchronously: {@link InvalidNameError} for an invalid name.
   */
  constructor(provider: LockProvider, name: string) {
    denySurplusOptions('new Mutex', arguments, 2, 'pass options to acquire or runExclusive');
    this.#provider = provider;
    this.#lock = provider.createLock(name);
  }

  /** The name of the lock. */
  get name(): string {
    return this.#lock.name;
  }

  /**
   * Waits until the mutex is acquired, and resolves to a function that releases it.
   *
   * @example
   * ```ts
   * const release = await mutex.acquire({ timeout: 5_000 });
   * try {
   *   await work(release.handle.signal);
   * } finally {
   *   await release();
   * }
   * ```
   * @throws Rejects with a TypeError or RangeError for invalid options, and otherwise like
   * {@link DistributedLock.acquire}.
   */
  async acquire(options: AcquireOptions = {}): Promise<Releaser> {
    denyCallback('acquire', arguments, 1);
    return releaserOf(await this.#cancellable(options, (all) => this.#lock.acquire(all)));
  }

  /**
   * Like {@link Mutex.acquire}, but makes one attempt without waiting. Resolves to `null` if the mutex is held or other
   * requests wait for it.
   */
  async tryAcquire(options: AcquireOptions = {}): Promise<Releaser | null> {
    denyCallback('tryAcquire', arguments, 1);
    const handle = await this.#cancellable(options, (all) => this.#lock.tryAcquire(all));
    return handle && releaserOf(handle);
  }

  /**
   * Acquires the mutex, runs `callback`, and always releases the mutex. Resolves to the result of the callback.
   *
   * @example
   * ```ts
   * await mutex.runExclusive(({ signal }) => work(signal), { timeout: 5_000 });
   * ```
   * @throws Rejects like {@link Mutex.acquire}, or with the error of the callback.
   * @throws Rejects with {@link LockLostError} if the mutex was lost while the callback was running.
   */
  async runExclusive<T>(callback: (handle: LockHandle) => Promise<T> | T, options: AcquireOptions = {}): Promise<T> {
    if (typeof callback !== 'function') throw wrongType('runExclusive(callback): callback must be a function');
    checkWork(callback, 'the callback of runExclusive');
    return this.#cancellable(options, (all) => this.#lock.use(all, callback));
  }

  /**
   * Like {@link LockProvider.inspect}, one read: whether any process holds the mutex. The answer may be outdated when
   * it arrives.
   */
  async isLocked(options?: SignalOptions): Promise<boolean> {
    return (await this.#provider.inspect(this.name, { signal: signalIn(options, 'isLocked') })).holders.length > 0;
  }

  /**
   * Like {@link Mutex.acquire}, but releases the mutex immediately, so it resolves when all earlier requests have
   * released theirs. Another process may hold the mutex right afterwards.
   */
  async waitForUnlock(options: AcquireOptions = {}): Promise<void> {
    const handle = await this.#cancellable(options, (all) => this.#lock.acquire(all));
    await handle.release({ signal: options.signal });
  }

  /** Rejects all pending calls of this object with a `CancelledError` whose `cause` is `reason`. */
  cancel(reason?: unknown): void {
    for (const controller of [...this.#waiting]) controller.abort(reason);
  }

  async #cancellable<T>(options: AcquireOptions, ask: (options: AcquireOptions) => Promise<T>): Promise<T> {
    // The options must be checked before they are copied and the signal is added. Otherwise a number, which async-mutex
    // accepts as a priority, would pass as an options object.
    const { signal } = checkAcquireOptions(options);
    const [controller, forget] = controllerFollowing(signal);
    this.#waiting.add(controller);
    try {
      return await ask({ ...copyOptions(options), signal: controller.signal });
    } finally {
      forget();
      this.#waiting.delete(controller);
    }
  }
}

const releaserOf = (handle: LockHandle): Releaser => Object.assign(() => handle.release(), { handle });
