/** Runs handlers of Express under locks: `holdfast/express`. */

import type { IncomingMessage, ServerResponse } from 'node:http';
import type { LockHandle } from '../api/locks/index.ts';
import type { HoldfastProvider } from '../api/provider/index.ts';
import { bindContext, fieldOf } from '../platform/index.ts';
import { httpCaller, isDisconnect } from './connection/disconnect.ts';
import { runHandler } from './express/handler.ts';
import { refusal } from './refusals/neutral-error.ts';
import type { HandlerLock } from './routes/handler-lock.ts';
import type { RequestLock } from './routes/request-lock.ts';
import { acquirer, checkProvider } from './routes/wrapped-handler.ts';

export type { HandlerLock } from './routes/handler-lock.ts';

/**
 * Returns a handler for Express 5 that runs `handler` under a lock. `handler` gets the handle, and then the arguments of
 * Express. The lock ends when its promise has settled, and it has also ended the response, called `next` or thrown. After a
 * disconnect, that answer has a time limit. If the lock is not granted, your error handler gets an error whose `statusCode` is
 * usually 503. See docs/handlers.md#express.
 *
 * @example
 * ```ts
 * import type { IncomingMessage, ServerResponse } from 'node:http';
 * import { withLock } from 'holdfast/express';
 *
 * const lock = { name: 'orders/:id', timeout: 2_000, cancelOnDisconnect: true };
 * export const ship = withLock(holdfast, lock, async (handle, _request: IncomingMessage, response: ServerResponse) => {
 *   await work(handle.signal);
 *   response.end('shipped');
 * });
 * ```
 * @throws Synchronously: a TypeError, RangeError or {@link InvalidNameError} for invalid arguments.
 */
export function withLock<Request extends IncomingMessage, Response extends ServerResponse>(
  provider: Pick<HoldfastProvider, 'acquireLock'>,
  lock: string | HandlerLock<[request: Request, response: Response]>,
  // Without the condition, TypeScript does not take the types of the handler's parameters from the route.
  handler: Request extends unknown
    ? (handle: LockHandle, request: Request, response: Response, next: (error?: unknown) => void) => unknown
    : never,
): (request: Request, response: Response, next: (error?: unknown) => void) => Promise<void> {
  checkProvider(provider);
  const acquire = acquirer(lock, handler, ([request]) => fieldOf(request, 'params'));
  return async (request, response, next) => {
    const caller = httpCaller(request, response);
    let held: RequestLock;
    try {
      held = await acquire(provider, [request, response], caller);
    } catch (error) {
      if (isDisconnect(error) && response.writableEnded) return;
      // For a value such as undefined, `next` would go on to the next handler.
      return next(refusal(error) || new Error('the function for the lock name has failed'));
    }
    await held.guard(async () => {
      // A time limit of the application may have answered during the wait.
      if (response.writableEnded) return void (await held.end());
      // Later handlers must not inherit an owner that this one has set, because they could enter its reentrant locks.
      const route = { ...caller, next: bindContext(next) };
      await runHandler((passOn) => handler(held.handle, request, response, passOn), held, route);
    });
  };
}
