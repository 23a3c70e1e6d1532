import { LockLostError } from '../../errors.ts';
import { BoundAbortController, type Logger, withCallerStack } from '../../platform/index.ts';
import { afterEffect, type Hold } from '../../session/index.ts';
import type { SignalOptions } from '../arguments.ts';
import type { QueryOptions } from '../queries/index.ts';
import type { AcquireTarget, LockContext } from './acquire.ts';
import { awaitRelease, LockHandle, releaseOver, throwFrom } from './handle.ts';
import { followedIn, type LockRequest, partsOf } from './lock-requests.ts';
import { ReaderWriterHandle } from './reader-writer-handle.ts';
import { SemaphoreHandle } from './semaphore.ts';
import { mayGoUnawaited } from './unconfirmed-release.ts';
import type { WorkFailure } from './work.ts';

/** The handle of one lock of several: the same as from the `acquire` of that lock. */
export type PartHandle = LockHandle | ReaderWriterHandle | SemaphoreHandle;

/**
 * The handle of several locks that were granted together by `acquireAll`. It counts as held while all of its locks are
 * held. If one lock is lost, the composite is lost, but the other locks stay held until they are released.
 *
 * @example
 * ```ts
 * await using both = await holdfast.acquireAll([{ lock: 'accounts/1' }, { lock: 'accounts/2' }]);
 * for (const { name, fencingToken } of both.parts) console.log(name, fencingToken);
 * ```
 */
export class CompositeHandle implements AsyncDisposable {
  /** One handle for each name, in the order in which the names first appeared in the request. */
  readonly parts: readonly PartHandle[];
  readonly #logger: Logger;
  #abort: BoundAbortController | undefined;
  #release: Promise<void> | undefined;
  #isLossThrown = false;

  /** Internal: use `acquireAll` or `tryAcquireAll` to get a handle. */
  constructor(parts: readonly PartHandle[], logger: Logger) {
    this.parts = parts;
    this.#logger = logger;
  }

  /** @internal */
  get holds(): readonly Hold[] {
    return this.parts.flatMap(({ holds }) => holds);
  }

  /** @internal */
  get loss(): LockLostError | undefined {
    return this.#ofAll(() => this.parts.find(({ loss }) => loss !== undefined)?.loss);
  }

  /** @internal */
  noteLossThrown(): void {
    this.#isLossThrown = true;
  }

  /** @internal */
  abortWork(failure: WorkFailure): void {
    for (const part of this.parts) part.abortWork(failure);
  }

  /** The names of all locks, separated by commas, for messages. */
  get name(): string {
    return this.parts.map(({ name }) => name).join(', ');
  }

  /** The handle of the lock with this name, which has its own `fencingToken`; undefined if there is none. */
  part(name: string): PartHandle | undefined {
    return this.parts.find((part) => part.name === name);
  }

  /** Like {@link LockHandle.signal}: aborts when the first of the locks is lost, or when the function of `useAll` throws. */
  get signal(): AbortSignal {
    if (this.#abort === undefined) {
      const abort = new BoundAbortController();
      // If work has thrown after a loss, the signals of the other parts do not tell of that.
      const lost = this.parts.find(({ signal }) => signal.reason instanceof LockLostError);
      for (const { signal } of lost === undefined ? this.parts : [lost]) {
        if (signal.aborted) abort.abort(signal.reason);
        else signal.addEventListener('abort', () => abort.abort(signal.reason), { once: true });
      }
      this.#abort = abort;
    }
    return this.#abort.signal;
  }

  /**
   * Whether all locks are held. Reads the clocks on each call, so it is correct even after the event loop was blocked.
   */
  get isHeld(): boolean {
    return this.#ofAll(() => this.parts.every((part) => part.isHeld));
  }

  /** Throws a `LockLostError` if one of the locks is not held. */
  assertHeld(): void {
    try {
      this.#ofAll(() => {
        for (const part of this.parts) part.assertHeld();
      });
    } catch (error) {
      throwFrom(this, error);
    }
  }

  /**
   * Milliseconds for which all locks are certainly held if no further heartbeat is acknowledged; 0 if one is not held.
   */
  remaining(): number {
    return this.#ofAll(() => Math.min(...this.parts.map((part) => part.remaining())));
  }

  /** Like {@link LockHandle.extend}, for all locks. If it rejects with the outcome `unknown`, some may be extended. */
  async extend(ms: number, options: SignalOptions = {}): Promise<void> {
    await this.parts[0]?.extendAll(this.holds, ms, options).catch((error: unknown) => throwFrom(this, error));
  }

  /** Like {@link LockHandle.verify}: whether all holds are current. */
  async verify(options: QueryOptions = {}): Promise<boolean> {
    const answers = await Promise.all(this.parts.map((part) => part.verify(options)));
    return answers.every((isCurrent) => isCurrent);
  }

  /**
   * Like {@link LockHandle.release}, for all locks. It settles after all releases have ended. If several fail, a
   * {@link LockLostError} takes precedence.
   */
  release(options?: SignalOptions): Promise<void> {
    return awaitRelease(this.#beginRelease(), this, options);
  }

  /**
   * For `await using`: releases all locks. A release that is not confirmed in time is logged, and goes on in the background.
   *
   * @throws Rejects with {@link LockLostError} if a lock was lost, unless a call on this handle or on that part has thrown
   * that already. If the block throws too, its caller gets a `SuppressedError` with both errors.
   */
  async [Symbol.asyncDispose](): Promise<void> {
    await this.releaseQuietly();
    const loss = this.parts.find((part) => part.loss !== undefined && !part.isLossThrown)?.loss;
    if (!this.#isLossThrown && loss !== undefined) throwFrom(this, withCallerStack(afterEffect(loss)));
  }

  /**
   * Like `release`, but logs errors and never rejects.
   * @internal
   */
  async releaseQuietly(): Promise<void> {
    try {
      await this.#beginRelease();
    } catch (error) {
      this.#logger.warn({ err: error, locks: this.name }, 'some locks were not released in an orderly way');
    }
  }

  #beginRelease(): Promise<void> {
    this.#release ??= mayGoUnawaited(this.#releaseAll());
    return this.#release;
  }

  async #releaseAll(): Promise<void> {
    const outcomes = await Promise.allSettled(this.parts.map((part) => part.beginRelease()));
    this.#release = releaseOver;
    const errors = outcomes.flatMap((outcome) => (outcome.status === 'rejected' ? [outcome.reason] : []));
    const first: unknown = errors.find((error) => error instanceof LockLostError) ?? errors[0];
    if (errors.length > 0) throw first;
  }

  /** With a thread, the check of one part can deliver the loss of a part that was checked before. */
  #ofAll<T>(read: () => T): T {
    const hold = this.parts[0]?.holds[0];
    return hold === undefined ? read() : hold.afterDeliveries(read);
  }
}

/** Makes one target of all requested locks. Throws if a request is invalid. */
export function multiLockTarget(
  context: LockContext,
  requests: readonly LockRequest[],
): AcquireTarget<CompositeHandle> {
  const parts = partsOf(requests);
  return {
    name: parts[0]?.name ?? '',
    parts,
    followed: followedIn(requests),
    shown: () => {
      const names = parts.map(({ name }) => JSON.stringify(name)).join(', ');
      return parts.length === 1 ? `lock ${names}` : `${names} together`;
    },
    handleOf: (hold, others) =>
      new CompositeHandle(
        [hold, ...others].map((each) => handleOf(each, context)),
        context.logger,
      ),
  };
}

/** Makes the handle for a hold of any kind of lock. */
export function handleOf(hold: Hold, context: LockContext): PartHandle {
  const { logger, verify, pool } = context;
  switch (hold.mode) {
    case 'X':
      return new LockHandle(hold, { logger, verify, ttlMs: pool.ttlMs, pool });
    case 'S':
      return new SemaphoreHandle(hold, context);
    default:
      return new ReaderWriterHandle(hold, context);
  }
}
