import type { Writable } from 'node:stream';
import type { Clock } from '../../platform/index.ts';
import type { FlowWindow } from '../streams/flow-window.ts';

type Written = (error?: Error | null) => void;

interface Waiting {
  readonly bytes: Buffer;
  readonly done: Written | undefined;
}

/** The receiver confirms data as soon as it has this much. It is less than the smallest window. */
export const confirmedBytes: number = 8 * 1024;

/** Data that were written within a millisecond and are not confirmed yet. Positions count from the first byte. */
interface Batch {
  end: number;
  readonly sentAt: number;
  readonly arrivedBefore: number;
}

/**
 * Writes to a socket, and keeps the amount of data on its way below a window that fits the link. TCP alone would fill the
 * buffers of a slow link, where heartbeats on other connections would have to wait.
 */
export class PacedWriter {
  readonly #socket: Writable;
  readonly #clock: Clock;
  readonly #window: FlowWindow | undefined;
  readonly #unblocked: () => void;
  #queue: Waiting[] = [];
  /** Total bytes that were written, and that the receiver has confirmed. */
  #written = 0;
  #arrived = 0;
  #batches: Batch[] = [];
  #measuredAt = Number.NEGATIVE_INFINITY;
  #isEnding = false;

  /**
   * Without a window, everything is written at once. `unblocked` is called after each time that `isBlocked` was true, and
   * never within `write`.
   */
  constructor(socket: Writable, clock: Clock, window: FlowWindow | undefined, unblocked: () => void) {
    this.#socket = socket;
    this.#clock = clock;
    this.#window = window;
    this.#unblocked = unblocked;
    // This event covers all writers of the socket. The callback of a write does not: others may have written after it.
    socket.on('drain', () => this.#report());
  }

  /** Whether data wait, so that the caller should hold back more. */
  get isBlocked(): boolean {
    return this.#queue.length > 0 || this.#socket.writableNeedDrain;
  }

  /** An empty message and its answer have taken this long. */
  measured(roundTripMs: number): void {
    this.#window?.measured(roundTripMs, 0);
  }

  /** `done` is called when the operating system has taken the data. After the end, data are dropped. */
  write(bytes: Buffer, done?: Written): void {
    if (this.#socket.writableEnded) return;
    if (this.#queue.length === 0 && bytes.length <= this.#room()) return this.#send(bytes, done);
    this.#queue.push({ bytes, done });
    this.#sendWaiting();
  }

  /** Ends the connection after the data that were written. */
  end(): void {
    this.#isEnding = true;
    if (this.#queue.length === 0) this.#socket.end();
  }

  /** The receiver has got `bytes` more. Returns false if that is more than was sent. */
  arrived(bytes: number): boolean {
    if (this.#arrived + bytes > this.#written) return false;
    this.#arrived += bytes;
    this.#measure();
    this.#sendWaiting();
    this.#report();
    return true;
  }

  #room(): number {
    return this.#window === undefined ? Number.POSITIVE_INFINITY : this.#window.bytes - (this.#written - this.#arrived);
  }

  #report(): void {
    if (!this.isBlocked) this.#unblocked();
  }

  /** If data wait, more than `confirmedBytes` are unconfirmed, so a confirmation follows and calls this again. */
  #sendWaiting(): void {
    for (let next = this.#queue[0]; next !== undefined && this.#room() >= confirmedBytes; next = this.#queue[0]) {
      const { bytes, done } = next;
      const room = this.#room();
      if (bytes.length <= room) {
        this.#queue.shift();
        this.#send(bytes, done);
      } else {
        this.#queue[0] = { bytes: bytes.subarray(room), done };
        this.#send(bytes.subarray(0, room), undefined);
      }
      if (this.#isEnding && this.#queue.length === 0) this.#socket.end();
    }
  }

  #send(bytes: Buffer, done: Written | undefined): void {
    this.#written += bytes.length;
    if (this.#window !== undefined) this.#note(this.#clock.now());
    this.#socket.write(bytes, done);
  }

  #note(now: number): void {
    const last = this.#batches.at(-1);
    if (last !== undefined && now - last.sentAt < 1) last.end = this.#written;
    else this.#batches.push({ end: this.#written, sentAt: now, arrivedBefore: this.#arrived });
  }

  /** The receiver confirms at once when enough data have arrived. So the last confirmed byte has just arrived. */
  #measure(): void {
    const at = this.#batches.findIndex(({ end }) => end >= this.#arrived);
    const batch = this.#batches[at];
    if (batch === undefined) return;
    this.#batches.splice(0, at);
    // Measurements that overlap would count the same data twice.
    if (batch.sentAt < this.#measuredAt) return;
    this.#measuredAt = this.#clock.now();
    // When the batch was sent, almost `confirmedBytes` may have arrived that were not confirmed.
    const bytes = Math.max(0, this.#arrived - batch.arrivedBefore - confirmedBytes);
    this.#window?.measured(this.#measuredAt - batch.sentAt, bytes);
  }
}
