import { LockError } from '../../errors.ts';
import { errorsIn } from '../../platform/index.ts';

/**
 * Corrects the error of a late step of a call that may have had an effect already, for example because its work has begun.
 * Its outcome is true of that step, but not of the call. The error stays the same object, because `use` rejects with the
 * reason of the handle's signal.
 */
export function afterEffect<E>(error: E): E {
  for (const each of errorsIn(error)) if (each instanceof LockError) Reflect.set(each, 'outcome', 'unknown');
  return error;
}
