import type { Socket } from 'node:net';
import { codeOf } from '../platform/index.ts';
import { intercepted } from './intercepted.ts';

/** For each socket that was hijacked, its `bytesWritten` before the latest write. */
const bytesBeforeLastWrite = new WeakMap<Socket, number>();

/** A hijacked reply of Fastify can answer on the socket itself. Returns a function to call when the client has left. */
export function watchHijackedSocket(socket: Socket, noteOutput: () => undefined): () => void {
  // The socket may have served earlier requests.
  const bytesBefore = socket.bytesWritten;
  const noteBytes = (): undefined => void bytesBeforeLastWrite.set(socket, socket.bytesWritten);
  if (!bytesBeforeLastWrite.has(socket)) socket.write = intercepted(socket.write, noteBytes);
  noteBytes();
  return () => {
    // If a request is cut off or invalid, the last write is the server's own refusal.
    const isRefused = /^(HPE_|ERR_HTTP_REQUEST_TIMEOUT$)/.test(codeOf(socket.errored) ?? '');
    if ((isRefused ? bytesBeforeLastWrite.get(socket) : socket.bytesWritten) !== bytesBefore) noteOutput();
    socket.write = intercepted(socket.write, noteOutput);
    socket.end = intercepted(socket.end, noteOutput);
  };
}
