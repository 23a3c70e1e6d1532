import type { AcquireOptions } from '../../api/locks/index.ts';

/**
 * The lock of a handler, with the options of an acquire. It has no `owner` and is not `reentrant`, because its options are
 * the same for all requests.
 */
export interface HandlerLock<Args extends readonly unknown[]> extends Omit<AcquireOptions, 'owner'> {
  /**
   * The name of the lock, in which `:id` is the parameter `id` of the route. Or a function that makes the name from what
   * the framework passes to a handler.
   */
  readonly name: string | ((...args: Args) => string | Promise<string>);
  /**
   * Ends the wait for the lock if the client leaves first. The handler then does not run. A handler that has begun keeps
   * its lock. Default: false.
   */
  readonly cancelOnDisconnect?: boolean | undefined;
}
