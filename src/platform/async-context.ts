import { AsyncResource } from 'node:async_hooks';

/** The values that all `AsyncLocalStorage` objects have at this moment, among them the owner of `withOwner`. */
export const currentContext = (): AsyncResource => new AsyncResource('Holdfast');

/** The context in which the package was loaded. It has no owner. */
const neutral = currentContext();

/**
 * Returns a function that calls `callback` in the async context of this call. Without it, a callback would run in the
 * context of the call that caused the event, and could enter the reentrant locks of that owner.
 */
export function bindContext<Args extends readonly unknown[], Result>(
  callback: (...args: Args) => Result,
): (...args: Args) => Result {
  // `AsyncResource.bind` does the same, but is much slower.
  const context = currentContext();
  return (...args) => context.runInAsyncScope(() => callback(...args));
}

/**
 * Calls `start` outside the async context of the caller. Use it to start what serves all callers: timers, connections and
 * nodes. They would otherwise pass the caller's context on for as long as they live.
 */
export const outsideCallers = <Result>(start: () => Result): Result => neutral.runInAsyncScope(start);
