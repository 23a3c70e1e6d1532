import type { HoldName } from '../../commands/index.ts';
import { FencedError, wrongType } from '../../errors.ts';
import { checkToken } from '../../fencing/token.ts';
import { checkName } from '../arguments.ts';

/**
 * Identifies a hold: its handle, or the name of its lock with its fencing token, for example sent by another process.
 * The token of a handle is read at the call, because an upgrade changes it.
 */
export type HoldReference =
  { readonly name: string; readonly fencingToken: number } | { readonly name: string; readonly token: number };

/** A hold whose token a driver may have read from a `BIGINT` column. */
export interface StoredHold {
  readonly name: string;
  readonly token: number | bigint | string;
}

/** Validates a reference. Throws a TypeError, a RangeError or an `InvalidNameError`. `what` names it in the message. */
export const checkHold = (hold: HoldReference | StoredHold, what: string): HoldName => {
  const isReference = typeof hold === 'object' && hold !== null && ('fencingToken' in hold || 'token' in hold);
  if (!isReference) throw wrongType(`${what} must be a handle, or a lock's name with a fencing token: { name, token }`);
  return { name: checkName(hold.name), token: checkToken('fencingToken' in hold ? hold.fencingToken : hold.token) };
};

/**
 * Why the cluster cannot check this hold, if it is a handle that was released while `localHandOff` passed its lock on
 * within this process: the token is still current, but not for this handle.
 */
export const passedOnError = (hold: HoldReference | StoredHold): FencedError | undefined => {
  if (Reflect.get(hold, 'isPassedOn') !== true || !('fencingToken' in hold)) return undefined;
  const { name, fencingToken: token } = hold;
  const text = `the handle of ${JSON.stringify(name)} (token ${token}) was released, and another caller has the lock`;
  return new FencedError(text, { token });
};

/** Like `checkHold`, for a hold that must be current. Throws a `FencedError` if this process knows that it is not. */
export const checkGuard = (guard: HoldReference): HoldName => {
  const named = checkHold(guard, 'guard');
  const error = passedOnError(guard);
  if (error !== undefined) throw error;
  return named;
};
