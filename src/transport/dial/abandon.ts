import type { Socket } from 'node:net';
import type { Clock } from '../../platform/index.ts';

/**
 * How long an abandoned connection may stay open, in milliseconds. A node that works finishes its TLS handshake meanwhile, or it
 * would report that as failed.
 */
const lingerMs = 2_000;

/** Lets a connection end by itself for a short time, in which it does not keep the process running. */
export function abandon(socket: Socket, clock: Clock): void {
  if (socket.destroyed) return;
  const timer = clock.after(lingerMs, () => socket.destroy());
  socket.unref().once('close', () => timer.cancel());
}
