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
import { LockLostError, NotHeldError, TimeoutError, wrongType } from '../errors.ts';
import { BoundedMap, controllerFollowing, report, silentLogger } from '../platform/index.ts';

/**
 * The function that `acquire` returns, which releases the mutex. Like `LockHandle.release`, a second call has no
 * effect.
 */
export interface Releaser {
  (): Promise<void>;
  /** The handle of the lock, with its fencing token and its signal. */
  readonly handle: LockHandle;
}

/** `tryAcquire` counts as `acquire`. */
type Taker = 'acquire' | 'runExclusive';

/** A program need not release a lost hold through its releaser, so only this many of the newest holds are remembered. */
const holdsMax = 10_000;

/**
 * A mutex with the interface of the package async-mutex, based on a named lock of the cluster. Objects with the same
 * name exclude each other in all processes. Not reentrant.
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
  /** The calls that are to make this object the holder and have no grant yet, with their signals. */
  readonly #acquiring = new Map<object, AbortSignal | undefined>();
  /** The holds that may not be released yet, the oldest first, each with the call that took it. */
  readonly #holds = new BoundedMap<LockHandle, Taker>(holdsMax);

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
    return this.#take('acquire', options, async (all, granted) => releaserOf(granted(await this.#lock.acquire(all))));
  }

  /**
   * Like {@link Mutex.acquire}, but makes one attempt without waiting. Resolves to `null` if the mutex is held or other
   * requests wait for it.
   */
  async tryAcquire(options: AcquireOptions = {}): Promise<Releaser | null> {
    denyCallback('tryAcquire', arguments, 1);
    return this.#take('acquire', options, async (all, granted) => {
      const handle = await this.#lock.tryAcquire(all);
      return handle && releaserOf(granted(handle));
    });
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
    return this.#take('runExclusive', options, (all, granted) =>
      this.#lock.use(all, (handle) => callback(granted(handle))),
    );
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

  /**
   * Like {@link LockHandle.release}, for the oldest unreleased hold from `acquire` or `tryAcquire`, or else from
   * `runExclusive`. So release each hold once, also a lost one: a later hold belongs to the next caller.
   *
   * @throws Rejects with {@link LockLostError} if that hold was lost. Programs for async-mutex do not await the call, so this
   * is never an unhandled rejection, and it is also emitted as a process warning.
   * @throws Rejects with {@link NotHeldError} if this object holds nothing, but one of its acquires is on its way. That
   * acquire goes on, so await it first, or call `cancel`.
   */
  release(options?: SignalOptions): Promise<void> {
    // Not async: only the promise that is returned may go unawaited.
    const held = this.#oldest('acquire') ?? this.#oldest('runExclusive');
    if (held !== undefined) return this.#release(held, options);
    if (this.#acquiring.values().every((signal) => signal?.aborted === true)) return Promise.resolve();
    const text = `mutex ${JSON.stringify(this.name)} cannot be released before it is granted: await its acquire, or cancel it`;
    return Promise.reject(new NotHeldError(text));
  }

  /** Rejects all pending calls of this object with a `CancelledError` whose `cause` is `reason`. */
  cancel(reason?: unknown): void {
    for (const controller of [...this.#waiting]) controller.abort(reason);
  }

  #oldest(taker: Taker): LockHandle | undefined {
    return this.#holds.entries().find(([handle, by]) => by === taker && !handle.isReleased)?.[0];
  }

  /** Neither a loss nor an unconfirmed release of a lock that ends by itself is an unhandled rejection. */
  #release(handle: LockHandle, options: SignalOptions | undefined): Promise<void> {
    const result: Promise<void> = handle.release(options).catch((err: unknown) => {
      const isLoss = err instanceof LockLostError;
      const text = 'a mutex was lost before its release';
      if (isLoss) report(silentLogger, { logLevel: 'error', text, err, about: { lock: this.name } });
      // `isHarmless` knows only the errors of this copy of the package, and the provider can be of another.
      const endsByItself = err instanceof TimeoutError && handle.holds.every((hold) => hold.options?.sticky !== true);
      if (isLoss || endsByItself) result.catch(() => undefined);
      throw err;
    });
    return result;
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

  /** Like `#cancellable`, for a call that makes this object the holder. It passes its handle through `granted`. */
  async #take<T>(
    taker: Taker,
    options: AcquireOptions,
    ask: (options: AcquireOptions, granted: (handle: LockHandle) => LockHandle) => Promise<T>,
  ): Promise<T> {
    const granted = (handle: LockHandle): LockHandle => {
      this.#acquiring.delete(granted);
      for (const earlier of this.#holds.keys()) if (earlier.isReleased) this.#holds.delete(earlier);
      this.#holds.set(handle, taker);
      return handle;
    };
    try {
      return await this.#cancellable(options, (all) => {
        this.#acquiring.set(granted, all.signal);
        return ask(all, granted);
      });
    } finally {
      this.#acquiring.delete(granted);
    }
  }
}

const releaserOf = (handle: LockHandle): Releaser => Object.assign(() => handle.release(), { handle });
