// What the two forms of `withLock` share, for Express and for the Fetch standard.

import { checkWork } from '../../api/locks/index.ts';
import type { HoldfastProvider } from '../../api/provider/index.ts';
import { wrongType } from '../../errors.ts';
import { fieldOf } from '../../platform/index.ts';
import { NameTemplate } from '../application/name-template.ts';
import { type Caller, whileConnected } from '../connection/disconnect.ts';
import type { HandlerLock } from './handler-lock.ts';
import { lockForRequest, type RequestLock } from './request-lock.ts';
import { checkRouteLock } from './route-lock.ts';

type Provider = Pick<HoldfastProvider, 'acquireLock'>;

/** Checks the arguments of `withLock`. Returns the wait for one request, whose `args` are those of the framework. */
export function acquirer<Args extends readonly unknown[]>(
  lock: string | HandlerLock<Args>,
  handler: unknown,
  paramsOf: (args: Args) => unknown,
): (provider: Provider, args: Args, caller: Caller) => Promise<RequestLock> {
  if (typeof lock !== 'string' && fieldOf(lock, 'name') === undefined)
    throw wrongType("the second argument of withLock must be a lock name, or an object such as { name: () => 'x' }");
  if (typeof handler !== 'function')
    throw wrongType(`the third argument of withLock must be the handler, not ${typeof handler}`);
  checkWork(handler, 'a handler');
  const { name, options, cancelOnDisconnect } = checkRouteLock(lock);
  if (options.owner !== undefined || options.reentrant === true)
    throw wrongType('withLock takes neither owner nor reentrant, because requests of one owner would share the lock');
  const source = typeof name === 'function' ? name : new NameTemplate(name);
  return async (provider, args, caller) => {
    const filled = source instanceof NameTemplate ? source.fillFrom(await paramsOf(args)) : await source(...args);
    const wait = (signal: AbortSignal | undefined): Promise<RequestLock> =>
      lockForRequest(provider.acquireLock(filled, { ...options, signal }));
    return cancelOnDisconnect ? whileConnected(caller, options.signal, wait) : wait(options.signal);
  };
}

/** Throws a TypeError unless the value is a node or client. */
export function checkProvider(provider: unknown): void {
  if (typeof fieldOf(provider, 'acquireLock') === 'function') return;
  const given = typeof fieldOf(provider, 'then') === 'function' ? 'a promise: await it first' : typeof provider;
  throw wrongType(`withLock needs a node or client of Holdfast, not ${given}`);
}
