import { finished } from 'node:stream/promises';
import type { FastifyReply } from 'fastify';

/**
 * Calls the handler of a route, and resolves with its result when its work has ended. A handler that has a callback or
 * returns its reply works until it answers. The end of the connection does not show that: the client may leave earlier.
 */
export async function runHandler(handler: () => unknown, reply: FastifyReply): Promise<unknown> {
  let isSending = false;
  const sending = new Promise<void>((resolve) => {
    const notice = (): void => {
      isSending = true;
      resolve();
    };
    reply.send = observed(reply.send, notice);
    reply.raw.end = observed(reply.raw.end, notice);
  });
  const hasBegun = (): boolean => isSending || reply.sent || reply.raw.headersSent;
  const answered = async (): Promise<void> => {
    if (reply.sent) return;
    await finished(reply.raw).catch(() => undefined);
    if (!hasBegun()) await sending;
  };
  // biome-ignore lint/suspicious/noThenProperty: after a disconnect, Fastify's own resolves at once or never, by version.
  reply.then = (fulfilled, rejected) => void answered().then(fulfilled, rejected);

  const result = handler();
  const value = await result;
  // For an async handler that has neither returned nor sent anything, Fastify sends an empty answer after this.
  if (result === undefined || (value === undefined && hasBegun())) await answered();
  return value;
}

const observed = <F extends (...args: never) => unknown>(method: F, onCall: () => void): F =>
  new Proxy(method, {
    apply: (target, receiver, args) => {
      onCall();
      return Reflect.apply(target, receiver, args);
    },
  });
