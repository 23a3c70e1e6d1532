import type { HoldOptions, Mode } from '../commands/index.ts';
import { type ForcedBy, LockLostError } from '../errors.ts';
import type { LockMetrics } from '../metrics/index.ts';
import type { WatchedHold } from './contention-subscriptions.ts';
import { Conversion, type ConversionOutcome, type ConversionParams } from './conversion.ts';
import type { MaxHoldDeadline } from './max-hold.ts';
import { type ProclaimCallback, Proclamations } from './proclamations.ts';
import type { AbandonReason, ReleaseOutcome, RequestSession, TerminationCause } from './reply-handler.ts';

export interface HoldSession extends RequestSession {
  readonly metrics: LockMetrics;
  /** When `check` was last called, on the monotonic clock. */
  readonly checkedAt: number;
  /** The time of day, in milliseconds since 1970. Only shown to people. */
  readonly wall: number;
  /** Milliseconds until the session's holds count as lost; negative after that. */
  readonly remainingMs: number;
  /** The holds whose handles listen for `contended`, and shared holds. */
  readonly watched: ContentionWatcher;
  /** Makes another hold of the same grant. Call it only after `check()` has returned true. */
  keep(grant: HoldOrigin): Hold;
  /** Waits for a conversion that is under way before it sends the release, because an upgrade changes the token. */
  releaseHold(hold: Hold, conversion: Conversion | undefined, done: (outcome: ReleaseOutcome) => void): void;
  /** Releases a hold whose maximum hold time has passed. */
  giveBack(hold: Hold, conversion: Conversion | undefined): void;
  /** The hold has a new token. The session may already know that the hold with this token was revoked. */
  recheck(hold: Hold): void;
}

export interface ContentionWatcher {
  add(hold: WatchedHold): void;
  remove(hold: WatchedHold): void;
}

/** Passes a hold on among callers of this process. Implemented by `SharedHold`. */
export interface HoldSharing {
  /** The holder releases it. Returns whether the next caller has it, so that it is not released in the cluster. */
  passOn(hold: Hold): boolean;
  /** The hold was lost, or its release was sent. */
  ended(): void;
  /** An administrator asks the holder to release the lock. */
  revokeRequested(): void;
  /** The handle begins to listen for `contended`. */
  listened(hold: Hold): void;
}

export interface HoldOrigin {
  readonly name: string;
  readonly token: number;
  readonly mode: Mode;
  /** Permits of a semaphore; 1 for any other lock. */
  readonly permits: number;
  /** The owner for deadlock detection; absent: the hold has none. */
  readonly owner: string | undefined;
  readonly options?: HoldOptions | undefined;
  /** Whether this may be a further entry: the request was reentrant, and did not wait in the queue. */
  readonly mayBeEntry?: boolean | undefined;
  /** Absent: 1. */
  readonly turn?: number | undefined;
}

/** Receives the events of a hold. Implemented by the handle. */
export interface HoldListener {
  jeopardy(remainingMs: number): void;
  recovered(remainingMs: number): void;
  /** An administrator asks the holder to release the lock. */
  revokeRequested?(by: ForcedBy): void;
  /** A request waits for the lock. */
  contended?(): void;
  /** The hold is lost. All holds that are lost with it already have `isHeld` false. */
  lost(error: LockLostError): void;
}

/**
 * One grant, as its holder sees it. Once released, a hold is never reported lost, whatever the outcome of the release.
 */
export class Hold {
  readonly name: string;
  readonly permits: number;
  readonly owner: string | undefined;
  readonly options: HoldOptions | undefined;
  /** The number of this holder under its token: 1, or more if callers of this process share the hold. */
  readonly turn: number;
  /** When this process learned of the grant, on the monotonic clock. */
  readonly since: number;
  readonly #acquiredAt: number;
  readonly #session: HoldSession;
  #token: number;
  #mode: Mode;
  #state: 'held' | 'released' | 'lost' = 'held';
  #loss: LockLostError | undefined;
  #listener: HoldListener | undefined;
  #conversion: Conversion | undefined;
  #proclamations: Proclamations | undefined;
  #maxHoldDeadline: MaxHoldDeadline | undefined;
  #isWatched = false;
  #sharing: HoldSharing | undefined;
  #isPassedOn = false;

  constructor(session: HoldSession, grant: HoldOrigin, acquiredAt: number) {
    const { name, token, mode, permits, owner, options, turn = 1 } = grant;
    this.#session = session;
    this.name = name;
    this.#token = token;
    this.#mode = mode;
    this.permits = permits;
    this.owner = owner;
    this.options = options;
    this.turn = turn;
    this.#acquiredAt = acquiredAt;
    this.since = session.checkedAt;
  }

  /** When this process learned of the grant, in milliseconds since 1970. Never in the future. Only shown to people. */
  get acquiredAt(): number {
    return Math.min(this.#acquiredAt, this.#session.wall);
  }

  /** The node or client that holds the lock, as subscribers of diagnostics channels see it. */
  get provider(): object | undefined {
    return this.#session.metrics.provider;
  }

  /** The fencing token. An upgrade changes it. */
  get token(): number {
    return this.#token;
  }

  get mode(): Mode {
    return this.#mode;
  }

  /** Whether an upgrade or downgrade is under way. Only tests and the checkers of the simulators read it. */
  get isConverting(): boolean {
    return this.#conversion !== undefined;
  }

  /** Why the hold was lost; undefined if it was not. */
  get loss(): LockLostError | undefined {
    return this.#loss;
  }

  /** Whether it was released or lost. */
  get isGone(): boolean {
    return this.#state !== 'held';
  }

  /** Whether it was released, and another caller of this process had the lock next under the same token. */
  get isPassedOn(): boolean {
    return this.#isPassedOn;
  }

  /**
   * Whether the lock is certainly held. Compares clocks at the call, so it notices a passed deadline before any timer.
   */
  get isHeld(): boolean {
    if (this.#state !== 'held') return false;
    const sure = this.#session.check();
    this.#maxHoldDeadline?.check();
    // Both checks can mark this hold as lost.
    return sure && this.#isKept();
  }

  /** Milliseconds for which `isHeld` stays true if no heartbeat is acknowledged any more; 0 if it is false. */
  get remainingMs(): number {
    if (!this.isHeld) return 0;
    const remainingMs = Math.max(0, this.#session.remainingMs);
    return this.#maxHoldDeadline === undefined ? remainingMs : Math.min(remainingMs, this.#maxHoldDeadline.remainingMs);
  }

  /** Sets the listener. There is at most one: the handle. */
  listen(listener: HoldListener): void {
    this.#listener = listener;
  }

  /** Starts to report `contended`. If a request waits already, that is reported soon. */
  watch(): void {
    if (this.#isWatched || this.#state !== 'held') return;
    this.#isWatched = true;
    this.#session.watched.add(this);
    this.#sharing?.listened(this);
  }

  /** Stops reporting `contended`. */
  unwatch(): void {
    if (!this.#isWatched) return;
    this.#isWatched = false;
    this.#session.watched.remove(this);
  }

  /** Called by `SharedHold` only. */
  share(sharing: HoldSharing): void {
    this.#sharing = sharing;
  }

  /** Called by `SharedHold` only, while the lock is certainly held: makes the hold of the next caller. */
  nextTurn(): Hold {
    const { name, token, mode, permits, owner, options, turn } = this;
    return this.#session.keep({ name, token, mode, permits, owner, options, turn: turn + 1 });
  }

  /** Where a shared hold asks to be told of waiting requests. */
  get subscriptions(): ContentionWatcher {
    return this.#session.watched;
  }

  /** Releases the lock. `done` is called once, at the latest one session TTL later. Only the first call counts. */
  release(done: (outcome: ReleaseOutcome) => void): void {
    if (this.#state === 'held') this.#isPassedOn = this.#sharing?.passOn(this) === true;
    if (this.#state === 'lost' && this.#loss !== undefined) return done({ kind: 'lost', error: this.#loss });
    if (this.#state !== 'held') return done({ kind: 'released' });
    this.#state = 'released';
    this.#maxHoldDeadline?.remove(this);
    this.unwatch();
    const conversion = this.#conversion;
    conversion?.giveUp({ kind: 'abort', reason: 'the lock was released' });
    this.#session.releaseHold(this, conversion, done);
    if (!this.#isPassedOn) this.#sharing?.ended();
  }

  /**
   * Changes the mode; `done` is called once. Call it only while the lock is held. Conversions run one after the other,
   * but a downgrade withdraws an upgrade that still waits.
   */
  convert(
    params: ConversionParams,
    done: (outcome: ConversionOutcome) => void,
  ): { readonly giveUp: (why: AbandonReason) => void } {
    const former = this.#conversion;
    const conversion = new Conversion({ hold: this, session: this.#session, params: params }, done);
    this.#conversion = conversion;
    if (params.to !== 'W') {
      // The weaker mode is shown at once: the holder must not rely on the stronger one from here on.
      this.#mode = params.to;
      former?.giveUp({ kind: 'abort', reason: 'the lock was downgraded' });
    }
    if (former === undefined) conversion.begin();
    else former.whenSettled(() => conversion.begin());
    return conversion;
  }

  /** Replaces the metadata of the hold; `done` is called once. Values are applied in the order of the calls. */
  proclaim(params: { readonly value: string; readonly limitMs: number }, done: ProclaimCallback): void {
    this.#proclamations ??= new Proclamations(this, this.#session);
    this.#proclamations.add(params, done);
  }

  /** Called by the conversion only: the hold has this mode and token. */
  converted(mode: Mode, token: number): void {
    const isMoved = this.#isWatched && token !== this.#token;
    if (isMoved) this.unwatch();
    this.#mode = mode;
    this.#token = token;
    this.#session.recheck(this);
    if (isMoved) this.watch();
  }

  /** Called by the conversion only: it has its final outcome. */
  endConversion(conversion: Conversion): void {
    if (this.#conversion === conversion) this.#conversion = undefined;
  }

  /** The deadline set by `maxHold`, if there is one. */
  get bound(): MaxHoldDeadline | undefined {
    return this.#maxHoldDeadline;
  }

  /** Sets the deadline. Called by the session only, at most once. */
  bind(bound: MaxHoldDeadline): void {
    this.#maxHoldDeadline = bound;
    bound.add(this);
  }

  /**
   * Called by the deadline only, after it has marked the hold as lost. Tells the listener, and releases the lock before
   * the leader ends the hold.
   */
  giveBack(): void {
    const conversion = this.#conversion;
    conversion?.giveUp({ kind: 'abort', reason: this.#loss });
    this.#session.giveBack(this, conversion);
    this.emit('lost');
  }

  /**
   * Called by the session or deadline only. All holds are marked before any listener is told, so that listeners see one
   * state.
   */
  markLost({ reason, text, by }: TerminationCause, endsWithSession = false): void {
    if (this.#state !== 'held') return;
    this.#state = 'lost';
    this.#session.metrics.lost(this.#mode, this.since, reason);
    this.unwatch();
    this.#maxHoldDeadline?.remove(this);
    const lost = `lock ${JSON.stringify(this.name)} (token ${this.token}) is lost: ${text}`;
    const staysHeld = endsWithSession && this.options?.sticky === true;
    this.#loss = new LockLostError(
      staysHeld ? `${lost}; it is sticky, so it stays held: attachLock(ticket) takes it over` : lost,
      {
        reason,
        by,
        outcome: 'not-applied',
      },
    );
  }

  /** Called by the session only. */
  emit(event: 'jeopardy' | 'recovered' | 'lost'): void {
    const loss = this.#loss;
    if (event !== 'lost') {
      if (this.#state === 'held') this.#listener?.[event](this.#session.remainingMs);
    } else if (loss !== undefined) {
      this.#listener?.lost(loss);
      this.#session.metrics.publishLoss(this, loss);
      this.#sharing?.ended();
    }
  }

  /** Called by the session only. */
  emitRevoke(by: ForcedBy): void {
    if (this.#state !== 'held') return;
    this.#sharing?.revokeRequested();
    this.#listener?.revokeRequested?.(by);
  }

  /** Called by the session, and by a shared hold if callers of this process wait. */
  emitContended(): void {
    if (this.#state === 'held') this.#listener?.contended?.();
  }

  #isKept(): boolean {
    return this.#state === 'held';
  }
}
