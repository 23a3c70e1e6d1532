import type { LockErrorCode } from '../errors.ts';
import { codeOf } from '../platform/index.ts';

const fieldOf = (error: unknown, name: string): unknown =>
  typeof error === 'object' && error !== null ? Reflect.get(error, name) : undefined;

/** Whether a call failed with a `LockError` of this code. */
export const hasCode = (error: unknown, code: LockErrorCode): boolean => codeOf(error) === code;

/** Whether this is any `LockError`: only they have an outcome. */
export const isLockError = (error: unknown): boolean => fieldOf(error, 'outcome') !== undefined;

/** Whether a call that has failed may take effect all the same. */
export const hasUnknownOutcome = (error: unknown): boolean => fieldOf(error, 'outcome') === 'unknown';

/** The first log index whose events are available, if the error is an `EventsLostError`. */
export const firstIndexOf = (error: unknown): number | undefined => {
  const index = fieldOf(error, 'firstIndex');
  return typeof index === 'number' ? index : undefined;
};
