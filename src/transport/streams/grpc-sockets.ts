import { EventEmitter } from 'node:events';
import type { Socket } from 'node:net';
import { type ChannelCredentials, type ChannelOptions, Client } from '@grpc/grpc-js';
import { type Clock, codeOf } from '../../platform/index.ts';
import { guardDenoSession, isDeno } from './deno-http2.ts';
import { handOver, watchSessions, watchSockets } from './grpc-internals.ts';

export interface SocketWatch {
  readonly clock: Clock;
  /** If gRPC connects by itself: called after the TCP connect, and again after the TLS handshake or at once without one. */
  readonly progressed?: (() => void) | undefined;
  /** The first answer on the `ready` connection is not HTTP/2. Called before the calls fail. */
  readonly otherProtocol?: (() => void) | undefined;
}

/**
 * How long a connection may stay open after its client was closed, in milliseconds. A node that works finishes its TLS
 * handshake meanwhile, or it would report that as failed.
 */
const lingerMs = 2_000;

/**
 * A client whose connections end after `close`. gRPC itself leaves one open that is still in its handshake, and that keeps
 * the process running for as long as the other side hangs.
 *
 * With a `ready` connection it uses that one, and makes no other. It must be as secure as the credentials demand.
 */
export class ClosingClient extends Client {
  readonly #clock: Clock;
  readonly #sockets = new Set<Socket>();
  #isClosed = false;

  constructor(
    target: string,
    credentials: ChannelCredentials,
    options: ChannelOptions,
    watch: SocketWatch,
    ready?: Socket,
  ) {
    super(target, credentials, options);
    this.#clock = watch.clock;
    const isWatched = watchSockets(credentials, ready, {
      connected: (socket) => {
        ready?.destroy();
        this.#add(socket);
        watch.progressed?.();
      },
      secured: () => watch.progressed?.(),
    });
    if (isDeno) watchSessions(this, 'Deno can crash when a connection closes', guardDenoSession);
    if (ready === undefined) return;
    this.#add(ready);
    if (isWatched) handOver(this, ready);
    else ready.destroy();
    if (watch.otherProtocol !== undefined) watchProtocol(this, watch.otherProtocol);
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

/** A server of HTTP/2 begins with its settings. gRPC reports any other beginning only as a missing connection. */
function watchProtocol(client: Client, otherProtocol: () => void): void {
  watchSessions(client, 'a port of another protocol is not named as such', (session) => {
    if (!(session instanceof EventEmitter)) return;
    const failed = (error: unknown): void => {
      if (codeOf(error) === 'ERR_HTTP2_ERROR') otherProtocol();
    };
    session.prependOnceListener('error', failed).once('remoteSettings', () => session.off('error', failed));
  });
}
