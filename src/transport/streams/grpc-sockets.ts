import type { Socket } from 'node:net';
import { type ChannelCredentials, type ChannelOptions, Client } from '@grpc/grpc-js';
import type { Clock } from '../../platform/index.ts';
import { abandon } from '../dial/abandon.ts';
import { guardDenoSession, isDeno } from './deno-http2.ts';
import { watchSessions, watchSockets } from './grpc-internals.ts';

/**
 * A client whose connections end after `close`. gRPC itself leaves one open that is still in its handshake, and that keeps
 * the process running for as long as the other side hangs.
 */
export class ClosingClient extends Client {
  readonly #clock: Clock;
  readonly #sockets = new Set<Socket>();
  #isClosed = false;

  constructor(target: string, credentials: ChannelCredentials, options: ChannelOptions, clock: Clock) {
    super(target, credentials, options);
    this.#clock = clock;
    watchSockets(credentials, (socket) => this.#add(socket));
    if (isDeno) watchSessions(this, guardDenoSession);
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
