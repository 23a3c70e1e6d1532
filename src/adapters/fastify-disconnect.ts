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
  try {
    return await wait(stop.signal);
  } finally {
    raw.off('close', closed);
    forget?.();
  }
}
