import type { Socket } from 'node:net';
import { type ChannelCredentials, type ChannelOptions, Client } from '@grpc/grpc-js';
import type { Clock } from '../../platform/index.ts';

export interface SocketWatch {
  readonly clock: Clock;
  /** Called after the TCP connect, and again after the TLS handshake or at once if there is none. */
  readonly progressed?: (() => void) | undefined;
}

/**
 * How long a connection may stay open after its client was closed, in milliseconds. A node that works finishes its TLS
 * handshake meanwhile, or it would report that as failed.
 */
const lingerMs = 2_000;

/**
 * A client whose connections end after `close`. gRPC itself leaves one open that is still in its handshake, and that keeps
 * the process running for as long as the other side hangs.
 */
export class ClosingClient extends Client {
  readonly #clock: Clock;
  readonly #sockets = new Set<Socket>();
  #isClosed = false;

  constructor(target: string, credentials: ChannelCredentials, options: ChannelOptions, watch: SocketWatch) {
    super(target, credentials, options);
    this.#clock = watch.clock;
    watchSockets(credentials, {
      connected: (socket) => {
        this.#add(socket);
        watch.progressed?.();
      },
      secured: () => watch.progressed?.(),
    });
  }

  override close(): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    super.close();
    for (const socket of this.#sockets) this.#abandon(socket);
  }

  #add(socket: Socket): void {
    if (this.#isClosed) return this.#abandon(socket);
    this.#sockets.add(socket);
    socket.once('close', () => this.#sockets.delete(socket));
  }

  #abandon(socket: Socket): void {
    const timer = this.#clock.after(lingerMs, () => socket.destroy());
    socket.unref().once('close', () => timer.cancel());
  }
}

interface SocketEvents {
  connected(socket: Socket): void;
  secured(): void;
}

/**
 * Reports the sockets that gRPC connects with these credentials, to which it has no public access. If a later version
 * connects differently, nothing is reported, and a test fails.
 */
function watchSockets(credentials: ChannelCredentials, events: SocketEvents): void {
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
