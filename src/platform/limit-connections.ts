import type { Server, Socket } from 'node:net';
import type { Clock } from './clock.ts';
import { DescriptorReserve, waitingConnectionsMin } from './descriptor-reserve.ts';

const connectionsMax = 100;

/**
 * Closes the oldest connection of an HTTP server if it has too many, or if the process is short of file descriptors. The
 * oldest one is most likely idle, and must not keep out new ones.
 */
export function limitConnections(server: Server, clock: Clock): void {
  const sockets = new Set<Socket>();
  const reserve = new DescriptorReserve({ clock, connections: () => sockets.size });
  server.on('connection', (socket) => {
    sockets.add(socket);
    socket.once('close', () => sockets.delete(socket));
    const isShort = sockets.size > waitingConnectionsMin && reserve.shortfall('half') > 0;
    if (sockets.size <= connectionsMax && !isShort) return;
    const [oldest = socket] = sockets;
    sockets.delete(oldest);
    oldest.destroy();
  });
}
