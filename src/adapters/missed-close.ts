// Handlers and streams learn of a disconnect from the event `close`. One that misses it can wait for ever, and so would its lock.

import { EventEmitter } from 'node:events';
import { codeOf } from '../platform/index.ts';
import { type HttpCaller, whenDisconnected } from './disconnect.ts';

/** A request can pass through several locked handlers. */
const closedHere = new WeakSet<object>();

/** The response whose `destroy` this file is calling just now. */
const destroyingHere = new WeakSet<object>();

/** For each socket with pipelined requests, whether it is emitting `close` just now. */
const emitsClose = new WeakMap<object, boolean>();

/**
 * Deno and Node.js 26.0 never close the response to a pipelined request that still waits for its socket. This closes it with
 * the connection, unless the runtime does.
 */
export function closeWithConnection({ request, response }: HttpCaller): void {
  // Adapters for serverless functions have no real socket.
  if (response.socket !== null || !(request.socket instanceof EventEmitter)) return;
  watchClose(request.socket);
  const forget = whenDisconnected({ request, response }, () => {
    if (response.socket !== null || response.closed || closedHere.has(response)) return;
    closedHere.add(response);
    destroyingHere.add(response);
    response.destroy();
    destroyingHere.delete(response);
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
 * Whether a call of `response.destroy` with this error only follows the end of the connection, and so says nothing about the
 * handler. It is either that of `closeWithConnection`, or that of Node.js, which passes a new error while the socket emits `close`.
 */
export const isDestroyedWithConnection = ({ request, response }: HttpCaller, error: unknown): boolean =>
  destroyingHere.has(response) ||
  (response.socket === null &&
    emitsClose.get(request.socket) === true &&
    codeOf(error) === 'ECONNRESET' &&
    error !== request.errored &&
    error !== request.socket.errored);

function watchClose(socket: EventEmitter): void {
  if (emitsClose.has(socket)) return;
  emitsClose.set(socket, false);
  socket.prependOnceListener('close', () => {
    emitsClose.set(socket, true);
    process.nextTick(() => emitsClose.set(socket, false));
  });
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
