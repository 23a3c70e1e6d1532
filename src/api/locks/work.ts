/** Work is a function that Holdfast runs under a lock, such as that of `use`. The lock passes on only when it has settled. */

import { types } from 'node:util';
import { wrongType } from '../../errors.ts';
import type { Hold } from '../../session/index.ts';
import { tolerateAbort } from './own-aborts.ts';

/** What work has thrown, which can be any value. */
export interface WorkFailure {
  readonly error: unknown;
}

/** A handle of one or several locks. */
export interface WorkHandle {
  /** @internal */
  readonly holds: readonly Hold[];
  /** @internal */
  abortWork(failure: WorkFailure): void;
}

/**
 * Marks the holds of a handle until the returned function is called; see `Hold.beginWork`. Only its first call counts. Call
 * it before the release, and pass it what the work has thrown: that aborts the signal of the handle.
 */
export function beginWork(handle: WorkHandle): (failure?: WorkFailure) => void {
  const { holds } = handle;
  let isWorking = true;
  for (const hold of holds) hold.beginWork();
  return (failure) => {
    if (!isWorking) return;
    isWorking = false;
    if (failure !== undefined) handle.abortWork(failure);
    for (const hold of holds) hold.endWork();
  };
}

/**
 * The reason for the signals of work that has thrown. They abort because a part of the work can still run: `Promise.all`
 * rejects at the first failure, and its other branches would go on beside the next holder.
 */
export const abortReasonOf = ({ error }: WorkFailure): DOMException =>
  tolerateAbort(
    new DOMException('the work under this lock has failed', { name: 'AbortError', cause: error }),
    'failed',
  );

const advice = 'its body would run after the release of the lock. Iterate it inside an async function';

/** Throws a TypeError for a generator function. `what` names the work in the message. */
export function checkWork(work: unknown, what: string): void {
  if (types.isGeneratorFunction(work)) throw wrongType(`${what} must not be a generator function: ${advice}`);
}

/** Returns what the work has returned, or throws a TypeError if that is a generator. */
export function checkWorkResult<T>(result: T, what: string): T {
  if (types.isGeneratorObject(result)) throw wrongType(`${what} must not return a generator: ${advice}`);
  return result;
}
