import { AsyncLocalStorage } from 'node:async_hooks';
import type { LockHandle } from '../../api/locks/index.ts';

const storage = new AsyncLocalStorage<LockHandle>();

/**
 * The handle of the lock under which the current call runs, by `@WithLock` or `@OncePerTick`: for its `fencingToken`
 * and `signal`. Undefined outside of such methods. It never throws.
 *
 * @example
 * ```ts
 * import { currentLock } from 'holdfast/nestjs';
 *
 * await work(currentLock()?.signal);
 * ```
 */
export const currentLock = (): LockHandle | undefined => storage.getStore();

export const runUnder = <T>(handle: LockHandle, work: () => T): T => storage.run(handle, work);
