import type { Socket } from 'node:net';
import { type ChannelCredentials, type ChannelOptions, Client } from '@grpc/grpc-js';
import type { Clock } from '../../platform/index.ts';
import { abandon } from '../dial/abandon.ts';
import { guardDenoSession, isDeno } from './deno-http2.ts';
import { watchSessions, watchSockets } from './grpc-internals.ts';

export interface SocketWatch {
  readonly clock: Clock;
  /** Called after the TCP connect, and again after the TLS handshake or at once without one. */
  readonly progressed?: (() => void) | undefined;
}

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
    if (isDeno) watchSessions(this, 'Deno can crash when a connection closes', guardDenoSession);
  }

  override close(): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    super.close();
    for (const socket of this.#sockets) abandon(socket, this.#clock);
  }

  #add(socket: Socket): void {
    if (this.#isClosed) return abandon(socket, this.#clock);
    this.#sockets.add(socket);
    socket.once('close', () => this.#sockets.delete(socket));
  }
}
