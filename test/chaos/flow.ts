import type { Socket } from 'node:net';

/** Faults in one direction of a link. They can change at any time. */
export interface LinkConditions {
  isHeld: boolean;
  delayMs: number;
  jitterMs: number;
  /** The capacity of a slow network; undefined if it is unlimited. */
  bytesPerSecond?: number | undefined;
}

type Item = { readonly dueAt: number; readonly what: Buffer | 'end' | 'gone' };

/** If more bytes are queued, the sender is no longer read, as on a slow network. */
const queuedBytesMax = 1_048_576;

/** One direction of a connection. All bytes arrive in order, but they may be delayed. */
export class Flow {
  readonly #from: Socket;
  readonly #to: Socket;
  readonly #conditions: LinkConditions;
  readonly #onAffected: (bytes: number) => void;
  #queue: Item[] = [];
  #queuedBytes = 0;
  #lastDueAt = 0;
  #timer: NodeJS.Timeout | undefined;

  /** `onAffected` is called with the number of bytes that were held back or delayed. */
  constructor(
    ends: { readonly from: Socket; readonly to: Socket },
    conditions: LinkConditions,
    onAffected: (bytes: number) => void,
  ) {
    this.#from = ends.from;
    this.#to = ends.to;
    this.#conditions = conditions;
    this.#onAffected = onAffected;
    this.#from.on('data', (bytes) => this.#take(bytes));
    this.#from.on('end', () => this.#take('end'));
    // The end of a connection is delayed like its bytes, because a cut network does not report it.
    this.#from.on('close', () => this.#take('gone'));
    this.#to.on('drain', () => this.pump());
  }

  /** Sends the bytes that are due. */
  pump(): void {
    clearTimeout(this.#timer);
    for (let item = this.#queue[0]; item !== undefined; item = this.#queue[0]) {
      if (this.#conditions.isHeld || this.#to.writableNeedDrain) return;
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

  #take(what: Item['what']): void {
    const { isHeld, delayMs, jitterMs, bytesPerSecond } = this.#conditions;
    const delay = delayMs + (Math.random() * 2 - 1) * jitterMs;
    if (bytesPerSecond !== undefined) this.#lastDueAt += (what.length / bytesPerSecond) * 1_000;
    this.#lastDueAt = Math.max(this.#lastDueAt, performance.now() + Math.max(0, delay));
    this.#queue.push({ dueAt: this.#lastDueAt, what });
    if (typeof what !== 'string') {
      this.#queuedBytes += what.length;
      if (isHeld || delayMs > 0) this.#onAffected(what.length);
      if (this.#queuedBytes > queuedBytesMax) this.#from.pause();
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
    if (this.#queuedBytes <= queuedBytesMax && this.#from.isPaused()) this.#from.resume();
    if (!this.#to.destroyed) this.#to.write(what);
  }
}
