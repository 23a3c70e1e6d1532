import type { Socket } from 'node:net';
import type { FastifyReply } from 'fastify';
import { CancelledError } from '../errors.ts';
import { reasonOf, whenAborted } from '../platform/index.ts';

const disconnected = new Error('the response has closed before the lock was granted');

/** Whether a wait has ended because its response has closed. */
export const isDisconnect = (error: unknown): boolean =>
  error instanceof CancelledError && error.cause === disconnected;

/**
 * `wait` gets a signal that aborts with `given`, and when the response closes. The request would not do, nor its
 * `signal`: it closes as soon as its body is read.
 */
export async function whileConnected<T>(
  { raw, request }: FastifyReply,
  given: AbortSignal | undefined,
  wait: (signal: AbortSignal) => Promise<T>,
): Promise<T> {
  if (given?.aborted === true) return wait(given);
  const stop = new AbortController();
  const closed = (): void => stop.abort(disconnected);
  const forget = given && whenAborted(given, () => stop.abort(reasonOf(given)));
  // The client may have left during a hook. With HTTP/2, this socket stands for the stream.
  if (request.raw.socket?.destroyed === true) closed();
  raw.once('close', closed);
  // The response to a pipelined request has no socket until the earlier ones are sent, and so never closes.
  const forgetSocket = raw.socket === null ? whenAborted(closeSignalOf(request.raw.socket), closed) : undefined;
  try {
    return await wait(stop.signal);
  } finally {
    raw.off('close', closed);
    forget?.();
    forgetSocket?.();
  }
}

const closeSignals = new WeakMap<Socket, AbortSignal>();

/** All requests of a connection share one listener, because Node.js warns of more than ten. */
function closeSignalOf(socket: Socket): AbortSignal {
  const known = closeSignals.get(socket);
  if (known !== undefined) return known;
  const controller = new AbortController();
  socket.once('close', () => controller.abort());
  closeSignals.set(socket, controller.signal);
  return controller.signal;
}
