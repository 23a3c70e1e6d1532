// What the two forms of `withLock` share, for Express and for the Fetch standard.

import { STATUS_CODES } from 'node:http';
import type { LockHandle } from '../api/locks/index.ts';
import type { HoldfastProvider } from '../api/provider/index.ts';
import { type LockLostError, wrongType } from '../errors.ts';
import { report } from '../platform/index.ts';
import { type Caller, silenceMs, whileConnected } from './disconnect.ts';
import type { HandlerLock } from './handler-lock.ts';
import { latch } from './lazy-result.ts';
import { fieldOf, NameTemplate } from './name-template.ts';
import { checkRouteLock, lossOf, lostText, nameFor, release } from './route-lock.ts';

type Provider = Pick<HoldfastProvider, 'acquireLock'>;

/** Waits for the lock of one request. `args`: what the framework has passed to the handler. */
export type Acquire<Args> = (provider: Provider, args: Args, caller: Caller) => Promise<LockHandle>;

/** Checks the arguments of `withLock`, and throws a TypeError, RangeError or `InvalidNameError`. */
export function acquirer<Args extends readonly unknown[]>(
  lock: string | HandlerLock<Args>,
  handler: unknown,
  paramsOf: (args: Args) => unknown,
): Acquire<Args> {
  if (typeof lock !== 'string' && fieldOf(lock, 'name') === undefined)
    throw wrongType("the second argument of withLock must be a lock name, or an object such as { name: () => 'x' }");
  if (typeof handler !== 'function')
    throw wrongType(`the third argument of withLock must be the handler, not ${typeof handler}`);
  const { name, options, cancelOnDisconnect } = checkRouteLock(lock);
  if (options.owner !== undefined || options.reentrant === true)
    throw wrongType('withLock takes neither owner nor reentrant, because requests of one owner would share the lock');
  const source = typeof name === 'function' ? name : new NameTemplate(name);
  return async (provider, args, caller) => {
    const filled = source instanceof NameTemplate ? nameFor(source, await paramsOf(args)) : await source(...args);
    const wait = (signal: AbortSignal | undefined): Promise<LockHandle> =>
      provider.acquireLock(filled, { ...options, signal });
    return await (cancelOnDisconnect ? whileConnected(caller, options.signal, wait) : wait(options.signal));
  };
}

/** Throws a TypeError unless the value is a node or client. */
export function checkProvider(provider: unknown): void {
  if (typeof fieldOf(provider, 'acquireLock') === 'function') return;
  const given = typeof fieldOf(provider, 'then') === 'function' ? 'a promise: await it first' : typeof provider;
  throw wrongType(`withLock needs a node or client of Holdfast, not ${given}`);
}

/** An answer that tells nothing but its status, because the messages of Holdfast name holders, tokens and addresses. */
export const neutralAnswer = (
  status: number,
): { readonly status: number; readonly headers: Readonly<Record<string, string>>; readonly text: string } => ({
  status,
  headers: { 'content-type': 'text/plain; charset=utf-8' },
  text: STATUS_CODES[status] ?? '',
});

/** The lock of a running handler. Its trouble goes to the logger of the provider, or else into process warnings. */
export class RequestLock {
  readonly handle: LockHandle;

  constructor(handle: LockHandle) {
    this.handle = handle;
  }

  get loss(): LockLostError | undefined {
    return lossOf(this.handle);
  }

  warn(text: string): void {
    report(this.handle.logger, { logLevel: 'warn', text, about: { lock: this.handle.name } });
  }

  /** For an error of the handler that its framework does not get. */
  logThrown(err: unknown): void {
    const text = 'a handler has thrown after the loss of its lock';
    report(this.handle.logger, { logLevel: 'error', text, err, about: { lock: this.handle.name } });
  }

  /**
   * Waits for the end of a stream that was cancelled, but for `silenceMs` at most. It can wait for an event that never comes,
   * or for the other copy of a cloned body. Without a limit, every client could then keep the lock for ever.
   */
  async outlast(ended: Promise<unknown>): Promise<void> {
    const silent = latch();
    const giveUp = (): void => {
      this.warn('the stream of a response was cancelled and has not ended: releasing the lock');
      silent.open();
    };
    const timer = setTimeout(giveUp, silenceMs).unref();
    await Promise.race([ended, silent.opened]);
    clearTimeout(timer);
  }

  /** Resolves with the loss, which it logs, if the lock was lost. It never rejects. */
  async release(): Promise<LockLostError | undefined> {
    const { logger, name } = this.handle;
    const about = { lock: name };
    const loss = await release(this.handle, (text, err) => report(logger, { logLevel: 'warn', text, err, about }));
    if (loss !== undefined) report(logger, { logLevel: 'error', text: lostText, err: loss, about });
    return loss;
  }
}
