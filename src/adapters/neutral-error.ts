import { STATUS_CODES } from 'node:http';
import { InvalidNameError, LockError, ShuttingDownError } from '../errors.ts';

/** The status for a request that did not get its lock. 503: the work under that lock has not begun. */
export function statusOf(error: LockError): number {
  if (error instanceof InvalidNameError) return 400;
  return error.retryable || error instanceof ShuttingDownError ? 503 : 500;
}

const neutralErrors = new WeakSet<Error>();

/**
 * Frameworks send the message of an error to the HTTP caller, and ours name holders, tokens and addresses. This makes an
 * error whose message is only the text of its status. It has the original as `cause`, and inherits its class and fields, so
 * that error handlers recognize it.
 */
export function neutralError(error: LockError, statusCode = 500): Error {
  if (neutralErrors.has(error)) return error;
  const neutral = Object.assign(new Error(STATUS_CODES[statusCode], { cause: error }), { statusCode });
  neutralErrors.add(Object.setPrototypeOf(neutral, error));
  return neutral;
}

/** Makes errors of Holdfast neutral, and returns anything else as it is. */
export const neutralized = (value: unknown, statusCode?: number): unknown =>
  value instanceof LockError ? neutralError(value, statusCode) : value;
