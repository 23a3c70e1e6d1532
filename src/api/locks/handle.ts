import { type InspectOptions, inspect } from 'node:util';
import { type ForcedBy, type LockKindName, LockLostError } from '../../errors.ts';
import type { OutageSource } from '../../gateway/index.ts';
import { BoundAbortController, inspected, type Logger, whenAborted, withCallerStack } from '../../platform/index.ts';
import { afterEffect, escapeControls, type Hold, type HoldListener, type ReleaseOutcome } from '../../session/index.ts';
import { cancelledError, type SignalOptions, signalIn } from '../arguments.ts';
import { EventSource, ListenerList } from '../event-source.ts';
import type { QueryOptions } from '../queries/index.ts';
import type { AcquireTarget, LockContext, Verify } from './acquire.ts';
import { type ExtendContext, extendHolds } from './extend-holds.ts';
import { isHarmless, mayGoUnawaited, unconfirmedRelease } from './unconfirmed-release.ts';
import { abortReasonOf, type WorkFailure } from './work.ts';

/** The events of a handle, with the arguments of their listeners. */
export interface HandleEvents {
  /**
   * A heartbeat is overdue, or the clocks jumped. The lock is lost in `remainingMs` unless a heartbeat is acknowledged.
   */
  readonly jeopardy: readonly [remainingMs: number];
  /** A heartbeat was acknowledged after `jeopardy`. */
  readonly recovered: readonly [remainingMs: number];
  /**
   * An administrator asks the holder to release the lock soon. Nothing is enforced. Emitted at most once for each
   * request, and not at all if this process is disconnected at that moment.
   */
  readonly revokeRequested: readonly [by: ForcedBy];
  /**
   * A request waits for the lock, or was waiting when the first listener was added. Emitted again only after the queue
   * was empty, after an upgrade, and when this process connects to another node. Delivery is best effort: a
   * disconnected process misses it. An upgrade of this handle itself does not count as a waiter.
   */
  readonly contended: readonly [];
  /**
   * The lock is lost for good. `signal` has aborted before. Each listener is called once, even if it is added
   * after the loss.
   */
  readonly lost: readonly [error: LockLostError];
}

/** The name of an event of a handle. */
export type HandleEvent = keyof HandleEvents;

/** A listener of a handle. Exceptions that it throws are logged, or emitted as process warnings without a logger. */
export type HandleListener<E extends HandleEvent> = (...args: HandleEvents[E]) => void;

export interface HandleContext extends ExtendContext {
  readonly logger: Logger;
  readonly verify: Verify;
  /** Knows why the cluster did not answer in time. */
  readonly pool: OutageSource;
  /** For a hold whose mode can change: its release waits for that change, and `close` must not overtake it. */
  readonly delayClose?: (release: Promise<ReleaseOutcome>) => unknown;
}

const events: readonly HandleEvent[] = ['jeopardy', 'recovered', 'revokeRequested', 'contended', 'lost'];

/** The events of a handle. Created only when `signal` or a listener is used, because most handles live for a moment. */
class HandleEmitter implements HoldListener {
  readonly listeners: ListenerList;
  readonly #abort = new BoundAbortController();

  constructor(hold: Hold, logger: Logger, failure: WorkFailure | undefined) {
    this.listeners = new ListenerList({
      owner: 'a lock handle',
      events,
      logger,
      about: () => ({ lock: hold.name }),
      changed: (event, hasListeners) => {
        if (event !== 'contended') return;
        if (hasListeners) hold.watch();
        else hold.unwatch();
      },
    });
    if (failure !== undefined) this.abort(abortReasonOf(failure));
    if (hold.loss !== undefined) this.lost(hold.loss);
    hold.listen(this);
  }

  get signal(): AbortSignal {
    return this.#abort.signal;
  }

  jeopardy(remainingMs: number): void {
    this.listeners.emit('jeopardy', [remainingMs]);
  }

  recovered(remainingMs: number): void {
    this.listeners.emit('recovered', [remainingMs]);
  }

  revokeRequested(by: ForcedBy): void {
    this.listeners.emit('revokeRequested', [by]);
  }

  contended(): void {
    this.listeners.emit('contended', []);
  }

  abort(reason: DOMException): void {
    this.#abort.abort(reason);
  }

  lost(error: LockLostError): void {
    this.#abort.abort(error);
    this.listeners.emitForGood('lost', [error]);
  }
}

/**
 * One held lock. The hold ends when it is released or disposed of, or when it is lost. Pass `fencingToken` to the
 * resource that the lock protects, and let the resource reject lower tokens: nothing else stops a process that was
 * paused at the wrong moment and continues after its lock was lost.
 *
 * @example
 * ```ts
 * await holdfast.createLock('invoices').use(async (handle) => {
 *   handle.on('lost', (error) => console.warn(error.reason));
 *   await save(invoice, handle.fencingToken);
 * });
 * ```
 */
export class LockHandle extends EventSource<HandleEvents> implements AsyncDisposable {
  readonly #hold: Hold;
  readonly #context: HandleContext;
  #emitter: HandleEmitter | undefined;
  #release: Promise<void> | undefined;
  /** A loss that only the answer to the release has shown. */
  #lossAtRelease: LockLostError | undefined;
  #isLossThrown = false;
  /** What its work has thrown before any loss. Kept for a `signal` that is first read after that. */
  #failure: WorkFailure | undefined;

  /** Internal: use `acquire` or `tryAcquire` to get a handle. */
  constructor(hold: Hold, context: HandleContext) {
    super();
    this.#hold = hold;
    this.#context = context;
  }

  /** @internal */
  get holds(): readonly Hold[] {
    return [this.#hold];
  }

  /**
   * Why the lock was lost before it was released, if that is known. Compares the clocks, like `isHeld`.
   * @internal
   */
  get loss(): LockLostError | undefined {
    return this.#hold.isHeld ? undefined : (this.#hold.loss ?? this.#lossAtRelease);
  }

  /**
   * Whether a call has thrown its loss, or is a release that would.
   * @internal
   */
  get isLossThrown(): boolean {
    return this.#isLossThrown;
  }

  /** @internal */
  noteLossThrown(): void {
    this.#isLossThrown = true;
  }

  /** @internal */
  get isPassedOn(): boolean {
    return this.#hold.isPassedOn;
  }

  /**
   * That of its provider.
   * @internal
   */
  get logger(): Logger {
    return this.#context.logger;
  }

  /** The name of the lock. */
  get name(): string {
    return this.#hold.name;
  }

  /** The kind of the lock. */
  get kind(): LockKindName {
    return 'exclusive';
  }

  /**
   * The fencing token: a safe integer, higher than that of every earlier grant of any lock in the cluster. An upgrade
   * changes it.
   */
  get fencingToken(): number {
    return this.#hold.token;
  }

  /**
   * The number of this holder under its fencing token: 1, and more only if the lock was handed on within this process with
   * `localHandOff`. Of two handles with the same token, the one with the higher turn is the later one.
   */
  get turn(): number {
    return this.#hold.turn;
  }

  /** When this process learned of the grant, by its wall clock. For display only. */
  get acquiredAt(): Date {
    return new Date(this.#hold.acquiredAt);
  }

  /** The `metadata` given to the acquire. */
  get metadata(): string | undefined {
    return this.#hold.options?.metadata;
  }

  /**
   * The ticket with which another process can take the hold over; see `LockProvider.attachLock`. Undefined unless the
   * lock was acquired with `transferable`, `sticky` or `secret`. Treat it like a password: it stays valid as long as
   * the hold exists, even after others have attached it.
   */
  get ticket(): HoldTicket | undefined {
    const secret = this.#hold.options?.secret;
    return secret === undefined ? undefined : { name: this.#hold.name, secret };
  }

  /**
   * Aborts when the work under the lock must stop: with a `LockLostError` when the lock is lost, and with an `AbortError`
   * when the function of `use` or other work throws. That error is then its `cause`. Both happen before the lock can be granted
   * to another process, unless it was released by force, stolen or taken over. It never aborts because of a release. To hear only of
   * losses, listen for `lost`. Exceptions of abort listeners are uncaught exceptions, as for every `AbortSignal`.
   */
  get signal(): AbortSignal {
    return this.#ensureEmitter().signal;
  }

  /**
   * Whether the lock is certainly held. Reads the clocks on each call, so it is correct even after the event loop was
   * blocked.
   */
  get isHeld(): boolean {
    return this.#hold.isHeld;
  }

  /**
   * Throws unless `isHeld` is true. Call it before each step that needs the lock.
   *
   * @example
   * ```ts
   * handle.assertHeld();
   * await save(invoice, handle.fencingToken);
   * ```
   * @throws Synchronously: {@link LockLostError} if the lock is lost, released or in doubt.
   */
  assertHeld(): void {
    if (this.#hold.isHeld) return;
    const { loss } = this.#hold;
    if (loss !== undefined) throwFrom(this, loss);
    throw new LockLostError(escapeControls(this.#notHeldText()), { reason: 'session' });
  }

  /**
   * Milliseconds for which the lock is certainly held if no further heartbeat is acknowledged; 0 if it is not held.
   */
  remaining(): number {
    return this.#hold.remainingMs;
  }

  /**
   * Moves the end of `maxHold` to `ms` milliseconds from now, less the usual margin, unless it already ends later. The
   * handle and its token stay the same. The previous limit applies until the cluster has confirmed the new one.
   *
   * @example
   * ```ts
   * await using handle = await holdfast.acquireLock('invoices', { maxHold: 30_000 });
   * await save(invoice, handle.fencingToken);
   * await handle.extend(30_000);
   * ```
   * @throws Rejects with a TypeError or RangeError if `ms` is not a valid `maxHold`, and with a TypeError if the lock
   * was acquired without `maxHold` or with `localHandOff`.
   * @throws Rejects with {@link LockLostError} if the lock is lost, and with {@link NotHeldError} if it was released before
   * the call. A release during the call makes it resolve.
   * @throws Rejects with {@link TimeoutError} if the cluster does not confirm within one session TTL.
   */
  extend(ms: number, options: SignalOptions = {}): Promise<void> {
    return this.extendAll(this.holds, ms, options).catch((error: unknown) => throwFrom(this, error));
  }

  /** @internal */
  extendAll(holds: readonly Hold[], ms: number, options: SignalOptions): Promise<void> {
    return extendHolds(holds, this.#context, ms, options);
  }

  /**
   * Like {@link LockProvider.verify} for this hold. Also resolves to false if the handle was lost or released before
   * the answer arrived.
   */
  async verify(options: QueryOptions = {}): Promise<boolean> {
    const { name, token } = this.#hold;
    const isCurrent = await this.#context.verify({ name, token }, options);
    // `isHeld` notices a passed deadline. It is also false when the clocks have jumped, but then the lock is not lost.
    return isCurrent && (this.#hold.isHeld || (this.#hold.loss === undefined && this.#release === undefined));
  }

  /**
   * Releases the lock: `isHeld` is false at once. Resolves when the cluster has applied the release. Further calls
   * return the same promise while it is under way, and resolve after it. `signal` ends only the wait: the lock is
   * released in any case.
   *
   * @example
   * ```ts
   * const handle = await holdfast.acquireLock('invoices');
   * try {
   *   await work(handle.signal);
   * } finally {
   *   await handle.release();
   * }
   * ```
   * @throws Rejects with {@link LockLostError} if the lock was lost before.
   * @throws Rejects with {@link TimeoutError} of outcome `unknown` if the cluster does not confirm within one session
   * TTL, or before the session ends. The release continues in the background. Unless the lock is sticky, this is never
   * an unhandled rejection.
   */
  release(options?: SignalOptions): Promise<void> {
    return awaitRelease(this.beginRelease(), this, options);
  }

  /**
   * Like `release`, for a caller that may keep a loss from the program.
   * @internal
   */
  beginRelease(): Promise<void> {
    this.#release ??= this.#releaseHold().then((outcome) => {
      const release = this.#release;
      this.#release = releaseOver;
      this.#report(outcome, release);
    });
    return this.#release;
  }

  /**
   * Ends the hold as a loss, because its work may still run. See `Hold.abandon`.
   * @internal
   */
  abandon(text: string, reason: 'closed' | 'overdue'): boolean {
    return this.#hold.abandon(text, reason);
  }

  /**
   * Aborts `signal` because the work has thrown. That is no loss, and a loss that came first stays the reason.
   * @internal
   */
  abortWork(failure: WorkFailure): void {
    // A loss that only the answer to a release has shown has aborted nothing.
    if (!this.#hold.isHeld && this.#hold.loss !== undefined) return;
    this.#failure ??= failure;
    this.#emitter?.abort(abortReasonOf(this.#failure));
  }

  #releaseHold(): Promise<ReleaseOutcome> {
    const released = new Promise<ReleaseOutcome>((resolve) => this.#hold.release(resolve));
    if (this.#hold.isConverting) this.#context.delayClose?.(released);
    return released;
  }

  /**
   * For `await using`: releases the lock. A release that is not confirmed in time is logged, and goes on in the background.
   *
   * @throws Rejects with {@link LockLostError} if the lock was lost, unless a call on this handle has thrown that already.
   * If the block throws too, its caller gets a `SuppressedError` with both errors.
   */
  async [Symbol.asyncDispose](): Promise<void> {
    await this.releaseQuietly();
    if (!this.isLossThrown && this.loss !== undefined) throwFrom(this, withCallerStack(afterEffect(this.loss)));
  }

  /**
   * Like `release`, but logs errors and never rejects.
   * @internal
   */
  async releaseQuietly(): Promise<void> {
    try {
      await this.beginRelease();
    } catch (error) {
      this.#context.logger.warn({ err: error, lock: this.name }, 'a lock was not released in an orderly way');
    }
  }

  /**
   * Adds a listener for one of the {@link HandleEvents}; adding the same function again has no effect. Exceptions of a
   * listener are logged, or emitted as process warnings without a logger, and other listeners still run.
   *
   * @example
   * ```ts
   * handle.on('jeopardy', (remainingMs) => console.warn(`the lock may be lost in ${remainingMs} ms`));
   * ```
   * @throws Synchronously: a TypeError for an unknown event, or if `listener` is not a function.
   */
  override on<E extends HandleEvent>(event: E, listener: HandleListener<E>): this {
    return super.on(event, listener);
  }

  /** Removes a listener. Throws a TypeError for an unknown event. */
  override off<E extends HandleEvent>(event: E, listener: HandleListener<E>): this {
    return super.off(event, listener);
  }

  /** @internal */
  protected override get listenerList(): ListenerList {
    return this.#ensureEmitter().listeners;
  }

  /**
   * What `console.log` shows.
   * @internal
   */
  protected get shown(): Readonly<Record<string, unknown>> {
    const { name, fencingToken } = this;
    return { name, fencingToken, state: this.#state };
  }

  /** @internal */
  [inspect.custom](depth: number, options: InspectOptions): string {
    return inspected(this, this.shown, depth, options);
  }

  get #state(): string {
    const { isHeld, loss } = this.#hold;
    if (loss !== undefined) return `lost (${loss.reason})`;
    if (this.#release !== undefined) return 'released';
    return isHeld ? 'held' : 'in doubt';
  }

  #ensureEmitter(): HandleEmitter {
    this.#emitter ??= new HandleEmitter(this.#hold, this.#context.logger, this.#failure);
    return this.#emitter;
  }

  #report(outcome: ReleaseOutcome, release: Promise<void> | undefined): void {
    switch (outcome.kind) {
      case 'released':
        return;
      case 'lost':
        this.#lossAtRelease = outcome.error;
        throw withCallerStack(outcome.error);
      case 'unknown': {
        const { ttlMs, pool } = this.#context;
        const error = unconfirmedRelease(this.#hold, outcome.isSessionOver, ttlMs, pool.outage);
        // As `mayGoUnawaited` does, without a further promise for every release.
        if (isHarmless(error)) release?.catch(() => undefined);
        throw error;
      }
      default:
        outcome satisfies never;
    }
  }

  #notHeldText(): string {
    const why = this.#hold.isGone
      ? 'it was released'
      : 'the clocks jumped and no heartbeat has been acknowledged since';
    return `lock ${JSON.stringify(this.name)} (token ${this.fencingToken}) is not held: ${why}`;
  }
}

/**
 * Names a hold and authorizes taking it over with `attachLock`. From `LockHandle.ticket`. It has plain values, so it
 * can be sent as JSON.
 */
export interface HoldTicket {
  /** The name of the lock. */
  readonly name: string;
  /** 32 hex digits. */
  readonly secret: string;
  /**
   * The fencing token that the hold must still have. Then the ticket works once, because attaching the hold changes its
   * token. If absent, a ticket that is delivered twice lets the second process take the lock from the first.
   */
  readonly token?: number | undefined;
}

/** The exclusive lock with this name, which the caller has checked. */
export const exclusiveTarget = (name: string, { logger, pool, verify }: LockContext): AcquireTarget<LockHandle> => ({
  name,
  shown: () => `lock ${JSON.stringify(name)}`,
  handleOf: (hold) => new LockHandle(hold, { logger, verify, ttlMs: pool.ttlMs, pool }),
});

/** The error for a write that was sent together with the release of its lock: the loss of that lock, if there is one. */
export function errorOfLastWrite(error: unknown, handle: LockHandle): unknown {
  const { loss, holds } = handle;
  return loss ?? holds[0]?.lossDespiteRelease() ?? error;
}

/** What further calls of `release` return once the first one has settled. */
export const releaseOver: Promise<void> = Promise.resolve();

/**
 * Waits for the release of a handle, which has begun, until the option `signal` aborts. So a signal never keeps a lock from
 * being released, not even if it has aborted before, which is common in a `finally` block. Nor does it hide a known loss.
 */
export function awaitRelease(
  release: Promise<void>,
  handle: Losable,
  options: SignalOptions | undefined,
): Promise<void> {
  if (release === releaseOver) return release;
  if (options === undefined) {
    handle.noteLossThrown();
    return release;
  }
  const wait = new Promise<void>((resolve, reject) => {
    let forget: (() => void) | undefined;
    release.finally(() => forget?.()).then(resolve, reject);
    const signal = signalIn(options, 'release');
    const abort = (): void =>
      reject(handle.loss ?? cancelledError({ signal, what: 'waiting for the release', outcome: 'unknown' }));
    if (signal?.aborted === true) abort();
    else forget = signal && whenAborted(signal, abort);
  });
  return mayGoUnawaited(wait.catch((error: unknown) => throwFrom(handle, withCallerStack(error))));
}

/** A handle of one or several locks. */
interface Losable {
  readonly loss: LockLostError | undefined;
  /** A call has thrown its loss, or is a release that would. */
  noteLossThrown(): void;
}

/** Throws the error of a call on a handle. If that is its loss, the disposal need not throw it again. */
export function throwFrom(handle: Losable, error: unknown): never {
  if (error instanceof LockLostError && handle.loss !== undefined) handle.noteLossThrown();
  throw error;
}
