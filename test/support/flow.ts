import type { Socket } from 'node:net';
import { RandomStream } from '../../src/testing/random-stream.ts';

/** Faults in one direction of a connection. */
export interface FlowConditions {
  readonly isHeld: boolean;
  readonly delayMs: number;
  readonly jitterMs: number;
  /** The capacity of a slow network; undefined if it is unlimited. */
  readonly bytesPerSecond?: number | undefined;
  /** If more bytes are queued, the sender is no longer read, as on a slow network. Default 1 MiB. */
  readonly bufferBytes?: number | undefined;
}

/** Figures that all flows of a proxy add to. `TcpProxy` explains them. */
export interface Traffic {
  affected: number;
  underwayBytesMax: number;
}

type Item = { readonly dueAt: number; readonly what: Buffer | 'end' | 'gone' };

/** One direction of a connection. All bytes arrive in order, but they may be delayed. */
export class Flow {
  readonly #from: Socket;
  readonly #to: Socket;
  readonly #conditions: () => FlowConditions;
  readonly #traffic: Traffic;
  #queue: Item[] = [];
  #queuedBytes = 0;
  readonly #jitter = new RandomStream(1, 'jitter');
  #lastDueAt = 0;
  #timer: NodeJS.Timeout | undefined;

  /** Call `pump` when `conditions` has changed. */
  constructor(
    ends: { readonly from: Socket; readonly to: Socket },
    conditions: () => FlowConditions,
    traffic: Traffic,
  ) {
    this.#from = ends.from;
    this.#to = ends.to;
    this.#conditions = conditions;
    this.#traffic = traffic;
    this.#from.on('data', (bytes: Buffer) => this.#take(bytes));
    this.#from.on('end', () => this.#take('end'));
    // The end of a connection is delayed like its bytes, because a cut network does not report it.
    this.#from.on('close', () => this.#take('gone'));
    this.#to.on('drain', () => this.pump());
  }

  /** Sends the bytes that are due. */
  pump(): void {
    clearTimeout(this.#timer);
    for (let item = this.#queue[0]; item !== undefined; item = this.#queue[0]) {
      if (this.#conditions().isHeld || this.#to.writableNeedDrain) return;
      const waitMs = item.dueAt - performance.now();
      if (waitMs > 0) {
        this.#timer = setTimeout(() => this.pump(), waitMs);
        return;
      }
      this.#queue.shift();
      this.#pass(item.what);
    }
  }

  stop(): void {
    clearTimeout(this.#timer);
    this.#queue = [];
  }

  get #isFull(): boolean {
    return this.#queuedBytes > (this.#conditions().bufferBytes ?? 1_048_576);
  }

  #take(what: Item['what']): void {
    const { isHeld, delayMs, jitterMs, bytesPerSecond } = this.#conditions();
    const delay = delayMs + this.#jitter.between(-jitterMs, jitterMs);
    if (bytesPerSecond !== undefined) this.#lastDueAt += (what.length / bytesPerSecond) * 1_000;
    this.#lastDueAt = Math.max(this.#lastDueAt, performance.now() + Math.max(0, delay));
    this.#queue.push({ dueAt: this.#lastDueAt, what });
    if (typeof what !== 'string') {
      this.#queuedBytes += what.length;
      if (isHeld || delayMs > 0) this.#traffic.affected += what.length;
      this.#traffic.underwayBytesMax = Math.max(this.#traffic.underwayBytesMax, this.#queuedBytes);
      if (this.#isFull) this.#from.pause();
    }
    this.pump();
  }

  #pass(what: Item['what']): void {
    if (what === 'end') {
      this.#to.end();
      return;
    }
    if (what === 'gone') {
      if (this.#from.errored) this.#to.resetAndDestroy();
      else this.#to.destroySoon();
      return;
    }
    this.#queuedBytes -= what.length;
    if (!this.#isFull && this.#from.isPaused()) this.#from.resume();
    if (!this.#to.destroyed) this.#to.write(what);
  }
}
