import { NotHeldError, TimeoutError, wrongType } from '../../errors.ts';
import { warnOnce, withCallerStack } from '../../platform/index.ts';
import type { ConversionOutcome, ConversionParams, Hold } from '../../session/index.ts';
import { cancellable, type SignalOptions, signalIn } from '../arguments.ts';
import { awaitGrant, type LockContext } from './acquire.ts';
import { type AcquireOptions, type CheckedOptions, checkWaitOptions } from './acquire-options.ts';
import { LockHandle, throwFrom } from './handle.ts';

/**
 * The modes of a reader-writer lock. `read`: together with other readers. `upgradeable`: together with readers, but
 * with no other upgradeable reader. `write`: alone.
 */
export type ReaderWriterMode = 'read' | 'upgradeable' | 'write';

/**
 * A held reader-writer lock. `upgrade`, `tryUpgrade` and `downgrade` change its mode, one after the other.
 *
 * @example
 * ```ts
 * await using handle = await holdfast.acquireUpgradeableReadLock('catalogue');
 * await handle.upgrade();
 * console.log(handle.mode); // write
 * ```
 */
export class ReaderWriterHandle extends LockHandle {
  readonly #hold: Hold;
  readonly #context: LockContext;

  /** Internal: use the acquire methods of a reader-writer lock to get a handle. */
  constructor(hold: Hold, context: LockContext) {
    super(hold, {
      logger: context.logger,
      verify: context.verify,
      ttlMs: context.pool.ttlMs,
      pool: context.pool,
      delayClose: context.delayClose,
    });
    this.#hold = hold;
    this.#context = context;
  }

  /** The kind of the lock. */
  override get kind(): 'reader-writer' {
    return 'reader-writer';
  }

  /** The current mode. A downgrade changes it at the call, an upgrade when it is granted. */
  get mode(): ReaderWriterMode {
    return this.#hold.mode === 'R' ? 'read' : this.#hold.mode === 'U' ? 'upgradeable' : 'write';
  }

  /** @internal */
  protected override get shown(): Readonly<Record<string, unknown>> {
    return { ...super.shown, mode: this.mode };
  }

  /**
   * Turns an upgradeable read lock into a write lock. Waits, ahead of all other requests, until the other readers have
   * released. Resolves when it is granted. `fencingToken` is then a new one, so use it for all further writes.
   *
   * @example
   * ```ts
   * await using handle = await holdfast.acquireUpgradeableReadLock('catalogue');
   * await handle.upgrade({ timeout: 5_000 });
   * await save(invoice, handle.fencingToken);
   * ```
   * @throws Rejects with a TypeError or RangeError for invalid options. It takes only `timeout` and `signal`.
   * @throws Rejects with {@link TimeoutError}, {@link CancelledError} or {@link DeadlockError} like an acquire. The
   * lock is then still held as an upgradeable read.
   * @throws Rejects with {@link NotHeldError} unless the mode is `upgradeable`, and with {@link LockLostError} if the
   * lock is not held.
   */
  async upgrade(options?: AcquireOptions): Promise<void> {
    const { timeout, signal } = checkUpgradeOptions(options);
    const waits = timeout !== 0;
    if (await this.#upgrade({ to: 'W', waits, limitMs: waits ? timeout : this.#context.pool.ttlMs }, signal)) return;
    throw new TimeoutError(`${this.#shown} has other readers, and no time was given to wait`);
  }

  /**
   * Like {@link ReaderWriterHandle.upgrade}, but makes one attempt. Resolves to false, without a change, if there are
   * other readers.
   */
  async tryUpgrade(options?: AcquireOptions): Promise<boolean> {
    const { timeout, signal } = checkUpgradeOptions(options);
    const limitMs = timeout === undefined || timeout === 0 ? this.#context.pool.ttlMs : timeout;
    return this.#upgrade({ to: 'W', waits: false, limitMs }, signal);
  }

  /**
   * Weakens the mode: from `write` to `upgradeable` and from `upgradeable` to `read`, or directly to `to`. `mode`
   * changes at once, and the token stays. Resolves when the cluster has applied it, so that other requests can be
   * granted. A `signal` that aborts after the call ends only the wait.
   *
   * @example
   * ```ts
   * await using handle = await holdfast.acquireWriteLock('catalogue');
   * await save(invoice, handle.fencingToken);
   * await handle.downgrade('read');
   * ```
   * @throws Rejects with {@link NotHeldError} if the current mode is not stronger, and with {@link LockLostError} if
   * the lock is not held.
   * @throws Rejects with {@link TimeoutError} if the cluster does not confirm the change within one session TTL.
   */
  async downgrade(
    to: 'upgradeable' | 'read' = this.mode === 'write' ? 'upgradeable' : 'read',
    options?: SignalOptions,
  ): Promise<void> {
    const signal = signalIn(options, 'downgrade');
    const isWeaker = this.mode === 'write' || (this.mode === 'upgradeable' && to === 'read');
    this.#check(isWeaker && (to === 'read' || to === 'upgradeable'), `cannot be downgraded to ${to}`);
    await cancellable({ signal, what: `the downgrade of ${this.#shown}`, outcome: 'unknown' }, () =>
      this.#convert({ to: to === 'read' ? 'R' : 'U', limitMs: this.#context.pool.ttlMs }, undefined),
    );
  }

  async #upgrade(params: ConversionParams & { readonly to: 'W' }, signal: AbortSignal | undefined): Promise<boolean> {
    this.#check(this.mode === 'upgradeable', 'cannot be upgraded');
    return this.#convert(params, signal);
  }

  async #convert(params: ConversionParams, signal: AbortSignal | undefined): Promise<boolean> {
    const { now, pool } = this.#context;
    const granted = await awaitGrant(
      { shown: () => `the ${params.to === 'W' ? 'upgrade' : 'downgrade'} of ${this.#shown}`, signal, now, pool },
      (done: (outcome: ConversionOutcome) => void) => this.#hold.convert(params, done),
      () => true,
    ).catch((error: unknown) => throwFrom(this, withCallerStack(error)));
    return granted === true;
  }

  #check(isPossible: boolean, text: string): void {
    this.assertHeld();
    if (!isPossible) throw new NotHeldError(`${this.#shown} is held in mode ${this.mode}, and ${text}`);
  }

  get #shown(): string {
    return `lock ${JSON.stringify(this.name)} (token ${this.fencingToken})`;
  }
}

/** An upgrade keeps the owner and options of the hold, so it takes only `timeout` and `signal`. */
const checkUpgradeOptions = (options: AcquireOptions | undefined): CheckedOptions => {
  const checked = checkWaitOptions(options);
  const { owner, reentrant, hold, guard, onQueued, isTransferable } = checked;
  if (checked.localHandOff) warnOnce('an upgrade ignores localHandOff, which is for exclusive locks: leave it out');
  const isBare = owner === undefined && !reentrant && hold === undefined && guard === undefined;
  if (isBare && onQueued === undefined && !isTransferable) return checked;
  throw wrongType('an upgrade takes timeout and signal; the hold keeps its other options');
};
