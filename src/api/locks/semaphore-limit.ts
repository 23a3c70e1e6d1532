import { errorForAnswer, type SessionPool } from '../../session/index.ts';
import { checkKeys, checkSignal, type SignalOptions } from '../arguments.ts';
import { checkGuard, type HoldReference } from './hold-reference.ts';
import { answerTo } from './immediate-request.ts';

/** Options of a call that changes a setting for all processes. */
export interface GuardOptions extends SignalOptions {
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
  checkKeys(options, ['guard', 'signal'], 'a change of a limit');
  const signal = checkSignal(options.signal);
  const guard = options.guard === undefined ? undefined : checkGuard(options.guard);
  const request = { kind: 'limit', name, limit } as const;
  const params = {
    body: guard === undefined ? request : ({ kind: 'guarded', guard, request } as const),
    undone: `the limit of semaphore ${JSON.stringify(name)} was not changed`,
  };
  const answer = await answerTo(pool, params, { signal, what: `the change of the limit of ${JSON.stringify(name)}` });
  const parts = [{ name, mode: 'S', permits: 1, limit }] as const;
  if (answer.kind !== 'limit-changed') throw errorForAnswer({ name, parts, guard }, answer);
}
