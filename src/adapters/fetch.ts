/** Runs handlers of the Fetch standard under locks, as in Hono, Next.js, SvelteKit, Bun and Deno: `holdfast/fetch`. */

import { type LockHandle, lockErrorIn } from '../api/locks/index.ts';
import type { HoldfastProvider } from '../api/provider/index.ts';
import { partiesTextOf, wrongType } from '../errors.ts';
import { fieldOf, isAbortSignal, messageOf } from '../platform/index.ts';
import { warn } from './application/warning.ts';
import { prepareFailure } from './fetch/failure.ts';
import { runHandler } from './fetch/handler.ts';
import { refusalOf } from './refusals/refusal.ts';
import type { HandlerLock } from './routes/handler-lock.ts';
import type { RequestLock } from './routes/request-lock.ts';
import { acquirer, checkProvider } from './routes/wrapped-handler.ts';

export { type Refusal, refusalOf, refusalStatusOf } from './refusals/refusal.ts';
export type { HandlerLock } from './routes/handler-lock.ts';

/**
 * Returns a handler that runs `handler` under a lock. `handler` gets the handle, and then the arguments of the framework,
 * of which the first is a `Request` or a context with one. The lock ends with the body of the response. If the lock is not
 * granted, the answer usually has the status 503. See docs/handlers.md#the-fetch-standard.
 *
 * `provider` is a node or client, or a function that returns one for each request.
 *
 * @example
 * ```ts
 * import { withLock } from 'holdfast/fetch';
 *
 * const lock = { name: 'report', timeout: 2_000, cancelOnDisconnect: true };
 * export const POST = withLock(holdfast, lock, async (handle, request: Request) => {
 *   await work(handle.signal);
 *   return Response.json({ url: request.url });
 * });
 * ```
 * @throws Synchronously: a TypeError, RangeError or {@link InvalidNameError} for invalid arguments.
 * @throws Rejects a call of the returned function with what `handler` throws, and with a TypeError unless it returns an
 * unread `Response`.
 */
export function withLock<Args extends readonly unknown[]>(
  provider:
    | Pick<HoldfastProvider, 'acquireLock'>
    | (() => Pick<HoldfastProvider, 'acquireLock'> | Promise<Pick<HoldfastProvider, 'acquireLock'>>),
  lock: string | HandlerLock<Args>,
  // Without the condition, TypeScript does not take the types of the handler's parameters from the route.
  handler: Args extends unknown ? (handle: LockHandle, ...args: Args) => Response | Promise<Response> : never,
): (...args: Args) => Promise<Response> {
  if (typeof provider !== 'function') checkProvider(provider);
  const acquire = acquirer(lock, handler, paramsOf);
  const wrapped = async (...args: Args): Promise<Response> => {
    const request = requestOf(args);
    const failure = prepareFailure(args[0]);
    let held: RequestLock;
    try {
      const opened = typeof provider === 'function' ? await provider() : provider;
      checkProvider(opened);
      held = await acquire(opened, args, request.signal);
    } catch (thrown) {
      const [error, refusal] = [lockErrorIn(thrown), refusalOf(thrown)];
      if (error === undefined || refusal === undefined) throw thrown;
      // The answer does not say why, and such a cause does not pass by itself.
      if (refusal.status === 500)
        warn(`a request did not get its lock: ${messageOf(error)}${partiesTextOf(error)}`, { code: error.code });
      return new Response(refusal.body, refusal);
    }
    return await held.guard(() => runHandler(() => handler(held.handle, ...args), held, request, failure));
  };
  // Deno passes only as many arguments as a handler declares.
  return Object.defineProperty(wrapped, 'length', { value: 2 });
}

/** Hono has the request in `req.raw` of its context, Nitro in `req` of its event, and SvelteKit in `request`. */
function requestOf([first]: readonly unknown[]): Request {
  const inner = fieldOf(first, 'req');
  const request = [first, fieldOf(inner, 'raw'), inner, fieldOf(first, 'request')].find(isRequest);
  if (request !== undefined) return request;
  throw wrongType(
    'a handler of holdfast/fetch needs a Request or a context with one; for Express, use holdfast/express',
  );
}

/** Servers have classes of their own for requests. */
const isRequest = (value: unknown): value is Request =>
  isAbortSignal(fieldOf(value, 'signal')) && typeof fieldOf(value, 'arrayBuffer') === 'function';

/** The parameters of the route: from the context of Hono, the request of Bun, the event of SvelteKit, or as a promise from Next.js. */
function paramsOf([first, second]: readonly unknown[]): unknown {
  const inner = fieldOf(first, 'req');
  const param = fieldOf(inner, 'param');
  if (typeof param === 'function') return Reflect.apply(param, inner, []);
  return fieldOf(first, 'params') ?? fieldOf(second, 'params');
}
