/** Work is a function that Holdfast runs under a lock, such as that of `use`. The lock passes on only when it has settled. */

import { types } from 'node:util';
import { wrongType } from '../../errors.ts';
import type { Hold } from '../../session/index.ts';

/** Marks the holds of a handle until the returned function is called; see `Hold.beginWork`. Only its first call counts. */
export function beginWork({ holds }: { readonly holds: readonly Hold[] }): () => void {
  let isWorking = true;
  for (const hold of holds) hold.beginWork();
  return () => {
    if (isWorking) for (const hold of holds) hold.endWork();
    isWorking = false;
  };
}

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
