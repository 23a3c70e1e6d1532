import type { HoldOptions, Mode } from '../../commands/index.ts';
import type { ForcedBy, LockLostError } from '../../errors.ts';
import type { PendingCall, ReleaseOutcome } from '../requests/reply-handler.ts';
import type { ConversionOutcome, ConversionParams } from './conversion.ts';
import type { ExtendCallback } from './extension.ts';
import type { ProclaimCallback, ProclaimParams, WithdrawValue } from './proclamations.ts';

/** Receives the events of a hold, after the change of state that caused them. Implemented by the handle. */
export interface HoldListener {
  jeopardy(remainingMs: number): void;
  /** Only after `jeopardy`. */
  recovered(remainingMs: number): void;
  /** An administrator asks the holder to release the lock. */
  revokeRequested?(by: ForcedBy): void;
  /** A request waits for the lock. */
  contended?(): void;
  /** Called once, and not at all if the hold had its `loss` when the listener was set. */
  lost(error: LockLostError): void;
}

/** A lock, as one holder sees it. Once released, a hold has no `loss`, whatever the outcome of the release. */
export interface Hold {
  readonly name: string;
  /** The fencing token. An upgrade changes it. */
  readonly token: number;
  readonly mode: Mode;
  /** Permits of a semaphore; 1 for any other lock. */
  readonly permits: number;
  readonly owner: string | undefined;
  readonly options: HoldOptions | undefined;
  /** The number of this holder under its token: 1, or more if callers of this process share the hold. */
  readonly turn: number;
  /** When this process learned of the grant, in milliseconds since 1970. Never in the future. Only shown to people. */
  readonly acquiredAt: number;
  /** The node or client that holds the lock, as subscribers of diagnostics channels see it. */
  readonly provider: object | undefined;
  /** Why the hold was lost; undefined if it was not. */
  readonly loss: LockLostError | undefined;
  /** Whether it was released or lost. */
  readonly isGone: boolean;
  /** Whether it is lost because its provider closes, and the cluster keeps the lock until its work has ended. */
  readonly isKept: boolean;
  /** Whether it was released, and no other reentry of its lock is held either. */
  readonly isFullyReleased: boolean;
  /** Whether it was released, and another caller of this process had the lock next under the same token. */
  readonly isPassedOn: boolean;
  /** Whether an upgrade or downgrade is under way, so that the token may change. */
  readonly isConverting: boolean;
  /** Whether a maximum hold time will end it. */
  readonly isBounded: boolean;
  /** Whether the lock is certainly held. Compares clocks at the call, so it notices a passed deadline before any timer. */
  readonly isHeld: boolean;
  /** Milliseconds for which `isHeld` stays true if no heartbeat is acknowledged any more; 0 if it is false. */
  readonly remainingMs: number;
  /** For a `read` of several holds of this process: repeats it until the check of one cannot have ended another. */
  afterDeliveries<T>(read: () => T): T;
  /** Why the hold was lost, or else why it is about to be. Undefined while its heartbeats are acknowledged in time. */
  explainLoss(): string | undefined;
  /** For a write that has failed after the release was called: the loss that the hold would have by now without that call. */
  lossDespiteRelease(): LockLostError | undefined;
  /**
   * Counts the hold for this owner too, so that its work gets further locks during a grace period. The cluster is not told, so
   * it is neither reentered nor part of a deadlock. Call it at most once.
   */
  workFor(owner: string | undefined): void;
  /**
   * Holdfast begins to run work under the hold. Until `endWork`, closing the provider tells the holder of a loss, but keeps
   * the lock. And after a loss, its owner cannot enter the lock again.
   */
  beginWork(): void;
  /** Call it once for each `beginWork`, also after a loss. */
  endWork(): void;
  /** Sets the listener. There is at most one: the handle. */
  listen(listener: HoldListener): void;
  /** Starts to report `contended`. If a request waits already, that is reported soon. */
  watch(): void;
  unwatch(): void;
  /**
   * Releases the lock, and withdraws its upgrades. `done` is called once, at the latest one session TTL later. The outcome
   * `unknown` means that the clocks showed the lock as held until this call. Only the first call counts.
   */
  release(done: (outcome: ReleaseOutcome) => void): void;
  /**
   * Ends the hold as a loss, because its work may still run: the listener is told, and the lock delay applies. Other reentries
   * keep the lock. `text` says why. False if the hold was gone before. One that `isKept` still gets the delay.
   */
  abandon(text: string, reason: 'closed' | 'overdue'): boolean;
  /** Changes the mode; `done` is called once. Call it only while the lock is held. See `Conversions`. */
  convert(params: ConversionParams, done: (outcome: ConversionOutcome) => void): PendingCall;
  /** Why `extend` would be refused, if it would. Compares clocks, like `isHeld`. */
  extensionRefusal(): Error | undefined;
  /** Moves the maximum hold time to `ms` from now, unless it ends later; `done` is called once. */
  extend(ms: number, done: ExtendCallback): void;
  /** Replaces the metadata of the hold; `done` is called once. Values are applied in the order of the calls. */
  proclaim(params: ProclaimParams, done: ProclaimCallback): WithdrawValue;
}
