// What the adapters for HTTP share: the options of the lock of a route.

import { checkAcquireOptions, type ReentrantOptions } from '../../api/locks/index.ts';
import { wrongType } from '../../errors.ts';

/** How a request waits for the lock of its route. */
export interface RouteWait {
  readonly options: ReentrantOptions;
  readonly cancelOnDisconnect: boolean;
}

type WaitOptions = ReentrantOptions & { readonly cancelOnDisconnect?: boolean | undefined };

/** Throws a TypeError or RangeError for an invalid option. */
export function checkWait(given: WaitOptions = {}): RouteWait {
  const { cancelOnDisconnect = false, ...rest } = given ?? {};
  if (typeof cancelOnDisconnect !== 'boolean')
    throw wrongType(`cancelOnDisconnect must be true or false, not ${typeof cancelOnDisconnect}`);
  // The rest of a wrong value, such as a number, would pass as options, and that of an instance would lack its getters.
  const options = 'cancelOnDisconnect' in Object(given) ? rest : (given ?? {});
  checkAcquireOptions(options);
  return { options, cancelOnDisconnect };
}

/** Like `checkWait`. The name is left to the caller. */
export function checkRouteLock<Name>(
  lock: string | (WaitOptions & { name: Name }),
): RouteWait & { name: Name | string } {
  const { name, ...wait } = typeof lock === 'string' ? { name: lock } : lock;
  return { name, ...checkWait(wait) };
}
