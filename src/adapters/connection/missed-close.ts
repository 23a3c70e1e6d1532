// Handlers and streams learn of a disconnect from the event `close`. One that misses it can wait for ever, and so would its lock.

import { EventEmitter } from 'node:events';
import { type HttpCaller, hasLeft, listenForClose, whenDisconnected } from './disconnect.ts';

/** A request can pass through several locked handlers. */
const closedHere = new WeakSet<object>();

/**
 * Deno and Node.js 26.0 never close the response to a pipelined request that still waits for its socket. This closes it with
 * the connection, unless the runtime does.
 */
export function closeWithConnection(caller: HttpCaller): void {
  const { response, socket } = caller;
  // Adapters for serverless functions have no real socket.
  if (response.socket !== null || !(socket instanceof EventEmitter)) return;
  const forget = whenDisconnected(caller, () => {
    if (response.socket !== null || response.closed || closedHere.has(response)) return;
    closedHere.add(response);
    response.destroy();
    process.nextTick(() => {
      if (response.closed) return;
      const emitter: EventEmitter = response;
      emitter.emit('close');
      // Only the runtime can mark it as closed, so a `pipeline` that begins later would wait for the event.
      callLateListeners(response);
    });
  });
  listenForClose(response, forget);
}

/** Once the client has left, as during the wait for the lock, listeners for `close` that come too late are called at once. */
export function repeatClose(caller: HttpCaller): void {
  const { request, response, socket } = caller;
  const forget = whenDisconnected(caller, () => {
    if (!hasLeft(caller)) return;
    callLateListeners(response);
    // A request whose body was read has closed for that reason.
    if (!request.readableEnded) callLateListeners(request);
    if (request.httpVersionMajor === 1 && socket instanceof EventEmitter) callLateListeners(socket);
  });
  listenForClose(response, forget);
}

const callsLateListeners = new WeakSet<EventEmitter>();

function callLateListeners(part: EventEmitter): void {
  if (callsLateListeners.has(part)) return;
  callsLateListeners.add(part);
  let closes = 0;
  listenForClose(part, () => (closes += 1));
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
