import {
  type AcquireTarget,
  acquireHandle,
  type LockContext,
  runWhileHeld,
  type Scope,
  scopeOf,
  tryAcquireHandle,
} from './acquire.ts';
import type { AcquireOptions } from './acquire-options.ts';
import { ReaderWriterHandle } from './reader-writer-handle.ts';

/**
 * A lock with a name that many sessions can hold for reading, or one for writing. One of the readers can be
 * upgradeable. Creating this object sends nothing to the cluster. All requests wait in one queue, in order of arrival.
 * A reader also waits behind a waiting writer, so neither side starves. Not reentrant. The methods resolve and reject
 * like those of `DistributedLock`; a name that is in use as another kind of lock is refused with a `KindMismatchError`.
 */
export class DistributedReaderWriterLock {
  readonly name: string;
  readonly #context: LockContext;

  /** Use `createReaderWriterLock`, which checks the name. */
  constructor(name: string, context: LockContext) {
    this.name = name;
    this.#context = context;
  }

  /** Acquires the lock for reading, together with other readers, one of which may be upgradeable. */
  acquireRead(options?: AcquireOptions): Promise<ReaderWriterHandle> {
    return acquireHandle(this.#context, this.#target('R'), options);
  }

  /** Makes one attempt. Resolves to `null` if a writer holds the lock or other requests wait for it. */
  tryAcquireRead(options?: AcquireOptions): Promise<ReaderWriterHandle | null> {
    return tryAcquireHandle(this.#context, this.#target('R'), options);
  }

  /**
   * Acquires the lock for reading, with the right to upgrade. Other readers can hold it too, but no other upgradeable
   * one.
   */
  acquireUpgradeableRead(options?: AcquireOptions): Promise<ReaderWriterHandle> {
    return acquireHandle(this.#context, this.#target('U'), options);
  }

  /**
   * Makes one attempt. Resolves to `null` if a writer or an upgradeable reader holds the lock, or other requests wait
   * for it.
   */
  tryAcquireUpgradeableRead(options?: AcquireOptions): Promise<ReaderWriterHandle | null> {
    return tryAcquireHandle(this.#context, this.#target('U'), options);
  }

  /** Acquires the lock for writing, alone. */
  acquireWrite(options?: AcquireOptions): Promise<ReaderWriterHandle> {
    return acquireHandle(this.#context, this.#target('W'), options);
  }

  /** Makes one attempt. Resolves to `null` if the lock is held or other requests wait for it. */
  tryAcquireWrite(options?: AcquireOptions): Promise<ReaderWriterHandle | null> {
    return tryAcquireHandle(this.#context, this.#target('W'), options);
  }

  /** Holds the lock for reading while `fn` runs. See `DistributedLock.use`. */
  useRead<T>(fn: Scope<ReaderWriterHandle, T>): Promise<T>;
  useRead<T>(options: AcquireOptions | undefined, fn: Scope<ReaderWriterHandle, T>): Promise<T>;
  useRead<T>(first: AcquireOptions | undefined | Scope<ReaderWriterHandle, T>, second?: Scope<ReaderWriterHandle, T>) {
    const { options, fn } = scopeOf(first, second);
    return this.acquireRead(options).then((handle) => runWhileHeld(handle, fn, this.#context.logger));
  }

  /** Holds the lock for upgradeable reading while `fn` runs. See `DistributedLock.use`. */
  useUpgradeableRead<T>(fn: Scope<ReaderWriterHandle, T>): Promise<T>;
  useUpgradeableRead<T>(options: AcquireOptions | undefined, fn: Scope<ReaderWriterHandle, T>): Promise<T>;
  useUpgradeableRead<T>(
    first: AcquireOptions | undefined | Scope<ReaderWriterHandle, T>,
    second?: Scope<ReaderWriterHandle, T>,
  ) {
    const { options, fn } = scopeOf(first, second);
    return this.acquireUpgradeableRead(options).then((handle) => runWhileHeld(handle, fn, this.#context.logger));
  }

  /** Holds the lock for writing while `fn` runs. See `DistributedLock.use`. */
  useWrite<T>(fn: Scope<ReaderWriterHandle, T>): Promise<T>;
  useWrite<T>(options: AcquireOptions | undefined, fn: Scope<ReaderWriterHandle, T>): Promise<T>;
  useWrite<T>(first: AcquireOptions | undefined | Scope<ReaderWriterHandle, T>, second?: Scope<ReaderWriterHandle, T>) {
    const { options, fn } = scopeOf(first, second);
    return this.acquireWrite(options).then((handle) => runWhileHeld(handle, fn, this.#context.logger));
  }

  #target(mode: 'R' | 'U' | 'W'): AcquireTarget<ReaderWriterHandle> {
    const { name } = this;
    return {
      name,
      parts: [{ name, mode, permits: 1, limit: 0 }],
      shown: () => `reader-writer lock ${JSON.stringify(name)}`,
      handleOf: (hold) => new ReaderWriterHandle(hold, this.#context),
    };
  }
}
