import { checkKeys } from '../arguments/index.ts';
import type { HoldName } from '../commands/index.ts';
import { withCallerStack } from '../platform/index.ts';
import { errorForAnswer, type ImmediateOutcome, type SessionPool } from '../session/index.ts';
import { checkGuard, type HoldReference } from './hold-reference.ts';

/** Options of a call that changes a setting for all processes. */
export interface GuardOptions {
  /**
   * A hold that must be current when the cluster makes the change. It can be a hold of any lock and of any process.
   * Otherwise nothing is changed, and the call rejects with a `FencedError`.
   */
  readonly guard?: HoldReference | undefined;
}

/** Sets how many permits a semaphore has. See `LockProvider.changeSemaphoreLimit`. */
export async function changeSemaphoreLimit(
  pool: SessionPool,
  { name, limit }: { readonly name: string; readonly limit: number },
  options: GuardOptions = {},
): Promise<void> {
  const guard = checkGuardOptions(options);
  const request = { kind: 'limit', name, limit } as const;
  const params = {
    body: guard === undefined ? request : ({ kind: 'guarded', guard, request } as const),
    undone: `the limit of semaphore ${JSON.stringify(name)} was not changed`,
  };
  const outcome = await new Promise<ImmediateOutcome>((resolve) => pool.run(params, resolve));
  if (!outcome.ok) throw withCallerStack(outcome.error);
  const parts = [{ name, mode: 'S', permits: 1, limit }] as const;
  if (outcome.answer.kind !== 'limit-changed') throw errorForAnswer({ name, parts, guard }, outcome.answer);
}

const checkGuardOptions = (options: GuardOptions): HoldName | undefined => {
  checkKeys(options, ['guard'], 'a change of a limit');
  return options.guard === undefined ? undefined : checkGuard(options.guard);
};
