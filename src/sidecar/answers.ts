import { STATUS_CODES } from 'node:http';
import {
  LockError,
  type LockErrorCode,
  LockLostError,
  type LockOutcome,
  type LossReason,
  partiesTextOf,
} from '../errors.ts';
import { codeOf, lossInTermsOfFlags, messageOf } from '../platform/index.ts';

/** What the sidecar answers to a request. */
export interface Answer {
  readonly status: number;
  /** Absent for 204, and a `Problem` from 400 on. */
  readonly body?: object;
  /** The methods of a path, for 405. */
  readonly allow?: string;
}

/** Why a hold has ended: it was lost, it was not renewed in time, its caller has released it, or the sidecar does not know it. */
export type EndReason = LossReason | 'expired' | 'released' | 'unknown';

/** Problem details (RFC 9457), with the fields of our errors. Without a `type`, the title is the name of the status. */
export interface Problem {
  readonly title: string;
  readonly status: number;
  readonly detail: string;
  readonly code: LockErrorCode | 'INVALID_ARGUMENT';
  readonly outcome: LockOutcome;
  readonly retryable: boolean;
  /** Only with 410. */
  readonly reason?: EndReason;
}

type ProblemFields = Pick<Problem, 'code' | 'detail'> & Partial<Pick<Problem, 'outcome' | 'retryable' | 'reason'>>;

/** An answer with problem details. By default the request has changed nothing, and would fail again. */
export const problem = (status: number, fields: ProblemFields): Answer => ({
  status,
  body: { title: STATUS_CODES[status] ?? 'Error', status, outcome: 'not-applied', retryable: false, ...fields },
});

/** The answer for a hold that has ended. */
export const gone = (reason: EndReason, detail: string): Answer =>
  problem(410, { code: reason === 'released' || reason === 'unknown' ? 'NOT_HELD' : 'LOCK_LOST', reason, detail });

export const noContent: Answer = { status: 204 };

/** The message of an error for the sidecar's callers and its log, with who holds the lock or has ended the hold. */
export const detailOf = (error: unknown): string => `${lossInTermsOfFlags(messageOf(error))}${partiesTextOf(error)}`;

/** The answer for anything that the client or a check of the request has thrown. */
export function answerForError(error: unknown): Answer {
  const detail = detailOf(error);
  if (error instanceof LockLostError) return gone(error.reason, detail);
  if (error instanceof LockError) {
    const { code, outcome, retryable } = error;
    return problem(statusOf(error), { code, detail, outcome, retryable });
  }
  if (codeOf(error) === 'INVALID_ARGUMENT') return problem(400, { code: 'INVALID_ARGUMENT', detail });
  return problem(500, { code: 'BACKEND', detail, outcome: 'unknown' });
}

function statusOf({ code, cause }: LockError): number {
  switch (code) {
    case 'INVALID_NAME':
      return 400;
    case 'PERMISSION_DENIED':
      return 403;
    // With a cause, the lock may well be free, and the cluster did not answer.
    case 'TIMEOUT':
      return cause === undefined ? 409 : 503;
    case 'KIND_MISMATCH':
    case 'SEMAPHORE_LIMIT':
      return 422;
    default:
      return 503;
  }
}
