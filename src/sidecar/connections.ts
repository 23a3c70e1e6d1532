import type { Duplex } from 'node:stream';
import { type Clock, DescriptorReserve, waitingConnectionsMin } from '../platform/index.ts';
import { holdsMax } from './holds.ts';

export const connectionsMax: number = 2 * holdsMax;

/**
 * The connections of callers. A renewal or release must always get in, so a new connection is never refused. If there are too many,
 * or file descriptors are short, it takes the place of the one that has gone longest without a request. Only a connection that
 * waits for a lock is never closed, and there is always room beside those.
 */
export class Connections {
  /** Those that wait for no lock, in the order of their last use. */
  readonly #closable = new Set<Duplex>();
  /** The waits of each other one. There are several if a caller sends requests without awaiting their answers. */
  readonly #waits = new Map<Duplex, Set<AbortController>>();
  readonly #reserve: DescriptorReserve;

  constructor(clock: Clock) {
    this.#reserve = new DescriptorReserve({ clock, connections: () => this.#count });
  }

  add(socket: Duplex): void {
    this.#closable.add(socket);
    socket.once('close', () => {
      const waits = this.#waits.get(socket) ?? [];
      this.#closable.delete(socket);
      this.#waits.delete(socket);
      for (const wait of waits) wait.abort();
    });
    const isShort = this.#closable.size > waitingConnectionsMin && this.#reserve.shortfall('quarter') > 0;
    if (isShort || this.#count > connectionsMax) this.#closeOldest();
  }

  /** A request has arrived. */
  use(socket: Duplex): void {
    if (this.#closable.delete(socket)) this.#closable.add(socket);
  }

  /** Returns a controller that is aborted when the connection closes, or undefined if file descriptors are short. */
  beginWait(socket: Duplex): AbortController | undefined {
    // Waiting callers never get the reserve. Other connections may use it, because they can be closed.
    if (this.#reserve.shortfall('whole') > this.#closable.size) return undefined;
    const wait = new AbortController();
    if (socket.destroyed) wait.abort();
    else this.#waits.getOrInsertComputed(socket, () => new Set()).add(wait);
    this.#closable.delete(socket);
    return wait;
  }

  endWait(socket: Duplex, wait: AbortController): void {
    const waits = this.#waits.get(socket);
    if (waits?.delete(wait) !== true || waits.size > 0) return;
    this.#waits.delete(socket);
    this.#closable.add(socket);
  }

  get #count(): number {
    return this.#closable.size + this.#waits.size;
  }

  #closeOldest(): void {
    const [oldest] = this.#closable;
    if (oldest === undefined) return;
    this.#closable.delete(oldest);
    oldest.destroy();
  }
}
