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
import type { AcquireOptions } from './acquire-options.ts';
import { ReaderWriterHandle } from './reader-writer-handle.ts';

/**
 * A lock with a name that many sessions can hold for reading, or one for writing. One of the readers can be
 * upgradeable. Creating this object sends nothing to the cluster. All requests wait in one queue, in order of arrival.
 * A reader also waits behind a waiting writer, so neither side starves. Not reentrant.
 *
 * @example
 * ```ts
 * const catalogue = holdfast.createReaderWriterLock('catalogue');
 * await catalogue.useRead(() => work());
 * await catalogue.useWrite((handle) => save(invoice, handle.fencingToken));
 * ```
 */
export class DistributedReaderWriterLock {
  readonly name: string;
  readonly #context: LockContext;

  /** Internal: use `createReaderWriterLock`, which checks the name. */
  constructor(name: string, context: LockContext) {
    this.name = name;
    this.#context = context;
  }

  /**
   * Like {@link DistributedLock.acquire}, for reading: together with other readers, one of which may be upgradeable.
   */
  acquireRead(options?: AcquireOptions): Promise<ReaderWriterHandle> {
    denyCallback('acquireRead', arguments, 1);
    return acquireHandle(this.#context, this.#target('R'), options);
  }

  /**
   * Like {@link DistributedLock.tryAcquire}, for reading. Resolves to `null` if a writer holds the lock or other
   * requests wait for it.
   */
  tryAcquireRead(options?: AcquireOptions): Promise<ReaderWriterHandle | null> {
    denyCallback('tryAcquireRead', arguments, 1);
    return tryAcquireHandle(this.#context, this.#target('R'), options);
  }

  /**
   * Like {@link DistributedLock.acquire}, for reading with the right to {@link ReaderWriterHandle.upgrade}. Other
   * readers can hold the lock too, but no other upgradeable one.
   */
  acquireUpgradeableRead(options?: AcquireOptions): Promise<ReaderWriterHandle> {
    denyCallback('acquireUpgradeableRead', arguments, 1);
    return acquireHandle(this.#context, this.#target('U'), options);
  }

  /**
   * Like {@link DistributedLock.tryAcquire}, for upgradeable reading. Resolves to `null` if a writer or an upgradeable
   * reader holds the lock, or other requests wait for it.
   */
  tryAcquireUpgradeableRead(options?: AcquireOptions): Promise<ReaderWriterHandle | null> {
    denyCallback('tryAcquireUpgradeableRead', arguments, 1);
    return tryAcquireHandle(this.#context, this.#target('U'), options);
  }

  /** Like {@link DistributedLock.acquire}, for writing: alone. */
  acquireWrite(options?: AcquireOptions): Promise<ReaderWriterHandle> {
    denyCallback('acquireWrite', arguments, 1);
    return acquireHandle(this.#context, this.#target('W'), options);
  }

  /** Like {@link DistributedLock.tryAcquire}, for writing. */
  tryAcquireWrite(options?: AcquireOptions): Promise<ReaderWriterHandle | null> {
    denyCallback('tryAcquireWrite', arguments, 1);
    return tryAcquireHandle(this.#context, this.#target('W'), options);
  }

  /** Like {@link DistributedLock.use}, for reading. */
  useRead<T>(fn: Scope<ReaderWriterHandle, T>): Promise<T>;
  /** The same, with options for the acquire. */
  useRead<T>(options: AcquireOptions | undefined, fn: Scope<ReaderWriterHandle, T>): Promise<T>;
  useRead<T>(first: AcquireOptions | undefined | Scope<ReaderWriterHandle, T>, second?: Scope<ReaderWriterHandle, T>) {
    const { options, fn } = scopeOf(first, second, arguments, 2);
    return this.acquireRead(options).then((handle) => runWhileHeld(handle, fn, this.#context.logger));
  }

  /** Like {@link DistributedLock.use}, for upgradeable reading. */
  useUpgradeableRead<T>(fn: Scope<ReaderWriterHandle, T>): Promise<T>;
  /** The same, with options for the acquire. */
  useUpgradeableRead<T>(options: AcquireOptions | undefined, fn: Scope<ReaderWriterHandle, T>): Promise<T>;
  useUpgradeableRead<T>(
    first: AcquireOptions | undefined | Scope<ReaderWriterHandle, T>,
    second?: Scope<ReaderWriterHandle, T>,
  ) {
    const { options, fn } = scopeOf(first, second, arguments, 2);
    return this.acquireUpgradeableRead(options).then((handle) => runWhileHeld(handle, fn, this.#context.logger));
  }

  /** Like {@link DistributedLock.use}, for writing. */
  useWrite<T>(fn: Scope<ReaderWriterHandle, T>): Promise<T>;
  /** The same, with options for the acquire. */
  useWrite<T>(options: AcquireOptions | undefined, fn: Scope<ReaderWriterHandle, T>): Promise<T>;
  useWrite<T>(first: AcquireOptions | undefined | Scope<ReaderWriterHandle, T>, second?: Scope<ReaderWriterHandle, T>) {
    const { options, fn } = scopeOf(first, second, arguments, 2);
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
