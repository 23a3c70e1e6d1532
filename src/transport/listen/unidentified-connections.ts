import type { Socket } from 'node:net';
import type { Clock, Timer } from '../../platform/index.ts';

export interface UnidentifiedConnectionsOptions {
  readonly clock: Clock;
  /** The most that such a connection may send. gRPC reads whole messages, which may be much larger. */
  readonly bytesMax: number;
  /** A connection was closed, because it has sent more. */
  readonly closed: (socket: Socket) => void;
}

/** How often the received bytes are checked, in milliseconds. */
const pollMs = 25;

/**
 * Tracks connections whose peer has not sent its handshake yet. It limits the bytes that they may send, and closes them
 * first when there are too many connections.
 */
export class UnidentifiedConnections {
  readonly #options: UnidentifiedConnectionsOptions;
  /** The oldest first. */
  readonly #sockets = new Set<Socket>();
  #timer: Timer | undefined;

  constructor(options: UnidentifiedConnectionsOptions) {
    this.#options = options;
  }

  get size(): number {
    return this.#sockets.size;
  }

  add(socket: Socket): void {
    this.#sockets.add(socket);
    this.#timer ??= this.#options.clock.after(pollMs, () => this.#poll());
  }

  /** The connection has ended, or its other side is known. */
  delete(socket: Socket): void {
    this.#sockets.delete(socket);
  }

  /** Returns the connection that was closed. */
  closeOldest(): Socket | undefined {
    const [oldest] = this.#sockets;
    if (oldest === undefined) return undefined;
    this.#sockets.delete(oldest);
    return oldest.destroy();
  }

  close(): void {
    this.#timer?.cancel();
    this.#sockets.clear();
  }

  #poll(): void {
    this.#timer = undefined;
    for (const socket of this.#sockets) {
      if (socket.bytesRead <= this.#options.bytesMax) continue;
      this.#sockets.delete(socket);
      socket.destroy();
      this.#options.closed(socket);
    }
    if (this.#sockets.size > 0) this.#timer = this.#options.clock.after(pollMs, () => this.#poll());
  }
}
