import { STATUS_CODES } from 'node:http';
import { lockErrorIn } from '../../api/locks/index.ts';
import type { LockError } from '../../errors.ts';
import { fieldOf } from '../../platform/index.ts';
import { refusalStatusOf } from './refusal.ts';

const neutralErrors = new WeakSet<Error>();

/**
 * Frameworks send the message of an error to the HTTP caller, and ours name locks and addresses. This makes an
 * error whose message is only the text of its status. It inherits the class and fields of the original, so that error handlers
 * recognize it. Its `cause` is what was thrown: the original, or a `SuppressedError` with it.
 */
export function neutralError(error: LockError, statusCode = 500, thrown: unknown = error): Error {
  if (thrown === error && neutralErrors.has(error)) return error;
  // Without a message of its own, it would inherit that of the original.
  const neutral = Object.assign(new Error(STATUS_CODES[statusCode] ?? 'Error', { cause: thrown }), { statusCode });
  neutralErrors.add(Object.setPrototypeOf(neutral, error));
  return neutral;
}

/** Makes errors of Holdfast neutral, also within a `SuppressedError`, and returns anything else as it is. */
export function neutralized(thrown: unknown, statusCode?: number): unknown {
  const error = lockErrorIn(thrown);
  return error === undefined ? thrown : neutralError(error, statusCode, thrown);
}

/** What the error handler of a framework gets if a wait has failed. */
export function refusal(thrown: unknown): unknown {
  const error = lockErrorIn(thrown);
  return error === undefined ? thrown : neutralError(error, refusalStatusOf(error), thrown);
}

/** The status that the application has set for an error: on the error, or else on the response. */
export const chosenStatus = (error: unknown, ofResponse?: number): number | undefined =>
  [fieldOf(error, 'statusCode'), fieldOf(error, 'status'), ofResponse].find(
    (status): status is number => typeof status === 'number' && status >= 400 && status <= 599,
  );
