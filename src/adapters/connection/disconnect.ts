import type { EventEmitter } from 'node:events';
import type { IncomingMessage, ServerResponse } from 'node:http';
import type { Http2ServerRequest, Http2ServerResponse, ServerHttp2Stream } from 'node:http2';
import type { Socket } from 'node:net';
import { CancelledError } from '../../errors.ts';
import { controllerFollowing, isAbortSignal, whenAborted } from '../../platform/index.ts';

/** An HTTP request and its response, as Node.js has made them. */
export interface HttpCaller {
  readonly request: IncomingMessage | Http2ServerRequest;
  readonly response: ServerResponse | Http2ServerResponse;
  /** With HTTP/2, it stands for the stream. Adapters for serverless functions have none, or a stub. */
  readonly socket: Socket | undefined;
  /** Whether a wait goes on once the request has its whole answer. */
  readonly outlastsAnswer?: boolean;
}

/** Call it early: Node.js sets `request.socket` to null when a reader of the request stops before its end. */
export const httpCaller = <Response extends HttpCaller['response']>(
  request: HttpCaller['request'],
  response: Response,
): HttpCaller & { readonly response: Response } => ({
  request,
  response,
  socket: request.socket ?? response.socket ?? undefined,
});

/** Whether the connection has ended, or with HTTP/2 the stream. */
export const isClosed = ({ response, socket }: HttpCaller): boolean => (socket ?? response).destroyed === true;

/** Whether the connection has ended before the answer. With HTTP/2, `writableEnded` can also be true after a disconnect. */
export const hasLeft = (caller: HttpCaller): boolean => isClosed(caller) && !caller.response.finished;

/** With HTTP/2, the stream of the request. */
export const streamOf = ({ request, response }: HttpCaller): ServerHttp2Stream | undefined =>
  'stream' in response && request.httpVersionMajor === 2 ? response.stream : undefined;

/** For a request of the Fetch standard, its `signal` stands for the caller. */
export type Caller = HttpCaller | AbortSignal;

/** How long an answer may be silent after its client has left, until its lock is given up. Milliseconds. */
export const silenceMs = 10_000;

/** The time for a slow reader, and for a callback that has not answered yet. Both may well be at work. Milliseconds. */
export const patienceMs = 300_000;

const disconnected = new Error('the response has closed before the lock was granted');

/** Whether a wait has ended because its response has closed. */
export const isDisconnect = (error: unknown): boolean =>
  error instanceof CancelledError && error.cause === disconnected;

/** `wait` gets a signal that aborts with `given`, and when the caller leaves. */
export function whileConnected<T>(
  caller: Caller,
  given: AbortSignal | undefined,
  wait: (signal: AbortSignal) => Promise<T>,
): Promise<T> {
  const [stop, forgetGiven] = controllerFollowing(given);
  const forgetCaller = whenDisconnected(caller, () => stop.abort(disconnected));
  return Promise.try(wait, stop.signal).finally(forgetGiven).finally(forgetCaller);
}

/**
 * Calls `left` when the response closes, or at once if it has, and possibly again. Returns a function that removes the
 * callback. The request of Node.js would not do, nor its `signal`: it closes as soon as its body is read.
 */
export function whenDisconnected(caller: Caller, left: () => void): () => void {
  if (isAbortSignal(caller)) return onceAborted(caller, left);
  const { response, outlastsAnswer = false } = caller;
  // With HTTP/2, `writableEnded` is also true after a disconnect.
  const closed = (): void => (outlastsAnswer && response.finished ? undefined : left());
  // The client may have left during a hook.
  if (isClosed(caller)) closed();
  const forget = closingParts(caller).map((part) => onceAborted(closeSignals.getOrInsertComputed(part, watch), closed));
  return () => {
    for (const each of forget) each();
  };
}

function closingParts(caller: HttpCaller): readonly EventEmitter[] {
  const { response, socket } = caller;
  const stream = streamOf(caller);
  // With HTTP/2, the response to HEAD does not close before it is ended.
  if (stream !== undefined) return [stream];
  // The response to a pipelined request has no socket until the earlier ones are sent, and some runtimes never close it.
  return response.socket === null && socket !== undefined ? [response, socket] : [response];
}

/** All waits share one listener on each part, because Node.js warns of more than ten. */
const closeSignals = new WeakMap<EventEmitter, AbortSignal>();

function onceAborted(signal: AbortSignal, aborted: () => void): () => void {
  if (!signal.aborted) return whenAborted(signal, aborted);
  aborted();
  return () => undefined;
}

function watch(part: EventEmitter): AbortSignal {
  const controller = new AbortController();
  listenForClose(part, () => controller.abort());
  return controller.signal;
}

/** Raises the limit for listeners too: `pipeline` alone comes close to it, and Node.js would warn of a leak. */
export function listenForClose(part: EventEmitter, listener: () => void): void {
  const limit = part.getMaxListeners();
  if (limit > 0) part.setMaxListeners(limit + 1);
  part.on('close', listener);
}
