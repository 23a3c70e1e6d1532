import { type HttpCaller, hasLeft, silenceMs, whenDisconnected } from '../connection/disconnect.ts';
import { intercepted } from '../connection/intercepted.ts';
import { unansweredText } from '../routes/unfinished-work.ts';
import { currentLock } from './current-lock.ts';

/** The part of Fastify's reply that a method uses by returning or awaiting it. */
export interface AwaitedReply {
  readonly request: { readonly method: string; readonly routeOptions?: { readonly url?: string } };
  then(fulfilled: () => void, rejected: (error: Error) => void): void;
}

/** After a disconnect, Fastify's reply may never resolve. Under a lock, it then rejects unless it is sent within `silenceMs`. */
export function limitAwaitedReply(reply: AwaitedReply, caller: HttpCaller): void {
  // biome-ignore lint/suspicious/noThenProperty: the reply has it already.
  reply.then = intercepted(reply.then, ([fulfilled, rejected]) => {
    if (currentLock() === undefined || typeof fulfilled !== 'function' || typeof rejected !== 'function') return;
    const { method, routeOptions } = reply.request;
    const settle = (): void =>
      hasLeft(caller) ? rejected(new Error(unansweredText(`${method} ${routeOptions?.url}`, silenceMs))) : fulfilled();
    whenDisconnected(caller, () => void setTimeout(settle, silenceMs).unref());
  });
}
