import type { Answer, Attribution, RequestBody, Sequence } from '../commands/index.ts';
import type { LockError, LockLostError, LockOutcome, LossReason } from '../errors.ts';
import type { QueryOutcome } from '../gateway/index.ts';
import type { Timer } from '../platform/index.ts';

/** Why a hold or a session has ended. */
export interface TerminationCause {
  readonly reason: LossReason;
  readonly text: string;
  /** Who ended it; only if it was ended by force. */
  readonly by?: Attribution | undefined;
}

/** Why a session has ended, and the error for requests that still waited in it. */
export interface SessionTermination extends TerminationCause {
  refuse(outcome: LockOutcome): LockError | RangeError;
}

/** Receives the answers to one request. */
export interface ReplyHandler {
  /** `queued` is an interim answer, and may come repeatedly. Any other answer is the last call. */
  answered(answer: Answer): void;
  /** The session ended before the final answer. This is the last call. */
  over(over: SessionTermination): void;
  /** No more locks are granted to this process. Only requests for locks withdraw then. */
  closing?(): void;
}

/** For requests whose answer does not matter. */
export const ignoreReply: ReplyHandler = { answered: () => undefined, over: () => undefined };

/**
 * A request that cannot use its grant yet, and waits until the session is certainly alive. `sure` or `over` is called,
 * once.
 */
export interface DeferredGrant {
  /** It has given its grant back, and waits to ask again. */
  readonly isRetrying?: boolean;
  sure(): void;
  /** See `ReplyHandler`. */
  closing?(): void;
  over(over: SessionTermination): void;
}

/** Whether one of them keeps a grant. */
export function hasGrant(parked: Iterable<DeferredGrant>): boolean {
  for (const { isRetrying } of parked) if (isRetrying !== true) return true;
  return false;
}

/** What a node knew of a request when it was refused or given up. It answers without a quorum, and perhaps too late. */
export interface WaitReport {
  /** The locks that are in use, without their queues, as the node has sent them. */
  readonly locks: readonly unknown[];
  /** 1 is the next to be granted. Undefined if it is not known, or if the request was not in a queue. */
  readonly position: number | undefined;
}

/** Why a request was not granted. */
export type NotGranted =
  /** The lock is held or has waiters, and the request was made without `waits`. */
  | { readonly kind: 'busy' }
  | {
      readonly kind: 'given-up';
      readonly why: AbandonReason;
      readonly outcome: LockOutcome;
      readonly wait?: WaitReport | undefined;
      /** The request was never sent, because there was no session yet. */
      readonly isUnsent?: boolean;
      /** The caller was to share a hold, and the cluster has not granted it yet. */
      readonly isUngranted?: boolean;
    }
  | { readonly kind: 'failed'; readonly error: LockError | RangeError };

/** Why a request was given up: its time limit has passed, the caller aborted it, or its provider is closing. */
export type AbandonReason =
  | { readonly kind: 'timeout' }
  | { readonly kind: 'abort'; readonly reason: unknown }
  | { readonly kind: 'closing' };

/** The outcome of a release. `unknown`: not answered within a session TTL; the request continues after that. */
export type ReleaseOutcome =
  | { readonly kind: 'released' }
  | { readonly kind: 'lost'; readonly error: LockLostError }
  | { readonly kind: 'unknown' };

/** Asks the cluster for the queue position of one request. */
export type AskPosition = (done: PositionListener) => void;

export type PositionListener = (outcome: QueryOutcome) => void;

export interface RequestSession {
  readonly isOpen: boolean;
  /** Sends a request and returns its sequence number. Throws unless the session is open. */
  ask(body: RequestBody, handler?: ReplyHandler): Sequence;
  /** The final outcome of a request became known from the answer to another one. */
  settle(sequence: Sequence): void;
  /**
   * Whether the session is certainly alive, so that its holds count as held. `uptimeAgeMsMax`: see `SessionLease.observe`.
   */
  check(uptimeAgeMsMax?: number): boolean;
  /** Registers a grant to be told when the session is certainly alive again, or has ended. */
  park(parked: DeferredGrant): void;
  unpark(parked: DeferredGrant): void;
  /** Starts a timer on the monotonic clock. */
  after(ms: number, fire: () => void): Timer;
}
