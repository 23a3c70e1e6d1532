import type { Socket } from 'node:net';
import { type ChannelCredentials, type ChannelOptions, Client } from '@grpc/grpc-js';
import type { Clock } from '../../platform/index.ts';
import { guardDenoSession, isDeno } from './deno-http2.ts';
import { watchSessions, watchSockets } from './grpc-internals.ts';

export interface SocketWatch {
  readonly clock: Clock;
  /** Called after the TCP connect, and again after the TLS handshake or at once without one. */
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

/** Lets a connection end by itself for a short time, in which it does not keep the process running. */
export function abandon(socket: Socket, clock: Clock): void {
  if (socket.destroyed) return;
  const timer = clock.after(lingerMs, () => socket.destroy());
  socket.unref().once('close', () => timer.cancel());
}
