import type { Answer, Attribution } from '../../commands/index.ts';
import type { LockError, LockLostError, LockOutcome, LossReason } from '../../errors.ts';
import type { Failure, QueryOutcome } from '../../gateway/index.ts';
import type { Sendable } from '../sending/send-queue.ts';

/** Why a hold or a session has ended. */
export interface TerminationCause {
  readonly reason: LossReason;
  /** Goes into messages, so it names no other holder and no administrator. */
  readonly text: string;
  /** Tells apart causes with the same reason, so that many losses from one do not keep another out of the log. */
  readonly finding?: string | undefined;
  /** Who ended it; only if it was ended by force. */
  readonly by?: Attribution | undefined;
  /** The label of the process that has taken the hold over with its ticket. */
  readonly attachedBy?: string | undefined;
}

/** Why a session has ended, and the error for requests that still waited in it. */
export interface SessionTermination extends TerminationCause {
  /** It has ended only because a fleet was silent for long, and held nothing. Its waits can go on in another session. */
  readonly hasLapsed: boolean;
  /** After a lapse: the cluster of the session. The gateway may use another one by now. */
  readonly clusterId?: string | undefined;
  /** Nobody else is known to have ended it before its deadline. So what was released in time was not lost. */
  readonly sparesReleases: boolean;
  refuse(outcome: LockOutcome): LockError | RangeError;
}

/** A request that waits for something in a session. */
export interface SessionWait {
  /** The locks that it asks for, if any. */
  readonly names?: readonly string[];
  /** The session has ended. This is the last call. */
  over(over: SessionTermination): void;
  /** A grace period has begun. Only requests that would begin new work withdraw then. */
  closing?(): void;
}

/** Receives the answers to one request. */
export interface ReplyHandler extends SessionWait, Sendable {
  /** A token is not enough for it: it needs the terms of the hold, which only its own answer has. */
  readonly needsTerms?: boolean;
  /** If this process ends the session, it still waits for its answer, until the cluster has ended the session too. */
  readonly outlastsSession?: boolean;
  /** The request has to wait. May be called repeatedly. */
  queued?(): void;
  /** The final answer. This is the last call. */
  answered(answer: Answer): void;
}

/** A handler that calls `run` with the final answer, or without one if the session ends first. */
export const whenAnswered = (run: (answer?: Answer) => void): ReplyHandler => ({ answered: run, over: () => run() });

/** A request that cannot use its grant yet, or has to ask again. */
export interface ParkedRequest extends SessionWait {
  /**
   * It may be able to go on. It asks again only if `mayRetry`: after a heartbeat, or when a query shows that a lost session
   * is gone. It stays parked until it unparks itself.
   */
  resume(mayRetry: boolean): void;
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
      /** Why the request never left this process. Absent if it did. */
      readonly unsent?: Failure | undefined;
      /** The request was given up before the cluster had said that it waits, so the lock may have been free. */
      readonly isUnanswered?: true | undefined;
      /** The caller was to share a hold, and the cluster has not granted it yet. */
      readonly isUngranted?: boolean;
    }
  | { readonly kind: 'failed'; readonly error: LockError | RangeError };

/** Why a request was given up: its time limit has passed, the caller aborted it, or its provider is closing. */
export type AbandonReason =
  { readonly kind: 'timeout' } | { readonly kind: 'abort'; readonly reason: unknown } | { readonly kind: 'closing' };

/** The outcome of a release. `unknown`: it was called in time, but not answered within a TTL or in its session. */
export type ReleaseOutcome =
  | { readonly kind: 'released' }
  | { readonly kind: 'lost'; readonly error: LockLostError }
  | { readonly kind: 'unknown'; readonly isSessionOver: boolean };

/** Asks the cluster for the queue position of one request. */
export type AskPosition = (done: (outcome: QueryOutcome) => void) => void;

/** A call that waits for a grant. */
export interface PendingCall {
  /** Why its request has not left this process. Undefined once it has. */
  readonly unsent?: Failure | undefined;
  /** Withdraws the request. Only the first reason counts. */
  giveUp(why: AbandonReason): void;
}
