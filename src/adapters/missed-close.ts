// Handlers and streams learn of a disconnect from the event `close`. One that misses it can wait for ever, and so would its lock.

import { EventEmitter } from 'node:events';
import { codeOf } from '../platform/index.ts';
import { type HttpCaller, whenDisconnected } from './disconnect.ts';

/** A request can pass through several locked handlers. */
const closedHere = new WeakSet<object>();

/**
 * Deno and Node.js 26.0 never close the response to a pipelined request that still waits for its socket. This closes it with
 * the connection, unless the runtime does.
 */
export function closeWithConnection({ request, response }: HttpCaller): void {
  // Adapters for serverless functions have no real socket.
  if (response.socket !== null || !(request.socket instanceof EventEmitter)) return;
  const destroy = response.destroy.bind(response);
  const forget = whenDisconnected({ request, response }, () => {
    if (response.socket !== null || response.closed || closedHere.has(response)) return;
    closedHere.add(response);
    destroy();
    process.nextTick(() => {
      if (response.closed) return;
      const emitter: EventEmitter = response;
      emitter.emit('close');
      // Only the runtime can mark it as closed, so a `pipeline` that begins later would wait for the event.
      callLateListeners(response);
    });
  });
  response.once('close', forget);
}

/**
 * When a connection ends, Node.js calls `destroy` once on each response that still waits for its socket, with a new error.
 * The returned function tells that call from those of the handler. Pass it the error of each call.
 */
export function runtimeDestroyCheck({ request, response }: HttpCaller): (error: unknown) => boolean {
  // `closeWithConnection` can come first: the socket is destroyed, a handler begins, and only then the socket closes.
  let isExpected = !response.destroyed || closedHere.has(response);
  return (error) => {
    const isDropped = response.socket === null && request.socket?.destroyed === true;
    if (!isExpected || !isDropped || codeOf(error) !== 'ECONNRESET' || error === request.errored) return false;
    isExpected = false;
    return true;
  };
}

/** If the client has left during the wait for the lock, listeners for `close` that are added from now on are called at once. */
export function repeatClose({ request, response }: HttpCaller): void {
  if (request.socket?.destroyed !== true) return;
  // A request whose body was read has closed for that reason.
  for (const part of request.readableEnded ? [response] : [request, response]) callLateListeners(part);
}

function callLateListeners(part: EventEmitter): void {
  let closes = 0;
  part.on('close', () => (closes += 1));
  part.on('newListener', (event: unknown, listener: () => void) => {
    if (event !== 'close') return;
    const closesBefore = closes;
    process.nextTick(() => {
      if (closes > closesBefore || !part.listeners('close').includes(listener)) return;
      part.off('close', listener);
      listener.call(part);
    });
  });
}
