import { LockError } from '../../errors.ts';

/**
 * Corrects the error of a late step of a call that may have had an effect already, for example because its work has begun.
 * Its outcome is true of that step, but not of the call. The error stays the same object, because `use` rejects with the
 * reason of the handle's signal.
 */
export function afterEffect<E>(error: E): E {
  if (error instanceof LockError) Reflect.set(error, 'outcome', 'unknown');
  return error;
}
