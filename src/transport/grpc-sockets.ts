import type { Socket } from 'node:net';
import type { ChannelCredentials } from '@grpc/grpc-js';

/** The steps of a connection that gRPC makes. */
export interface SocketEvents {
  connected(socket: Socket): void;
  /** The TLS handshake is complete. Without TLS, it follows `connected` at once. */
  secured(): void;
}

/**
 * Reports the sockets that gRPC connects with these credentials. gRPC has no public access to them, and never closes one
 * whose handshake gets no answer. If a later version connects differently, nothing is reported, and a test fails.
 */
export function watchSockets(credentials: ChannelCredentials, events: SocketEvents): void {
  if (typeof credentials._createSecureConnector !== 'function') return;
  const createConnector = credentials._createSecureConnector.bind(credentials);
  credentials._createSecureConnector = (...target) => {
    const connector = createConnector(...target);
    const secure = connector.connect.bind(connector);
    connector.connect = async (socket) => {
      events.connected(socket);
      const result = await secure(socket);
      events.secured();
      return result;
    };
    return connector;
  };
}
