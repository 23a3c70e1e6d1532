import type { Socket } from 'node:net';
import type { Clock } from '../../platform/index.ts';
import type { FlowWindow } from '../flow-window.ts';

type Written = (error?: Error | null) => void;

interface Waiting {
  readonly bytes: Buffer;
  readonly done: Written | undefined;
}

/** The receiver confirms data at the latest when it has this much. It is less than the smallest window. */
export const confirmedBytes: number = 32 * 1024;

/** A point in the data whose arrival is being measured. */
interface Mark {
  readonly position: number;
  readonly sentAt: number;
  readonly arrivedBefore: number;
}

/**
 * Writes to a socket, and keeps the amount of data on its way below a window that fits the link. TCP alone would fill the
 * buffers of a slow link, where heartbeats on other connections would have to wait.
 */
export class PacedWriter {
  readonly #socket: Socket;
  readonly #clock: Clock;
  readonly #window: FlowWindow | undefined;
  #queue: Waiting[] = [];
  /** Total bytes that were written, and that the receiver has confirmed. */
  #written = 0;
  #arrived = 0;
  #mark: Mark | undefined;
  #isEnding = false;

  /** Without a window, everything is written at once. */
  constructor(socket: Socket, clock: Clock, window: FlowWindow | undefined) {
    this.#window = window;
    this.#socket = socket;
    this.#clock = clock;
  }

  /** Whether data wait, so that the caller should hold back more. */
  get isBlocked(): boolean {
    return this.#queue.length > 0 || this.#socket.writableNeedDrain;
  }

  /** An empty message and its answer have taken this long. */
  measured(roundTripMs: number): void {
    this.#window?.measured(roundTripMs, 0);
  }

  /** `done` is called when the operating system has taken the data. */
  write(bytes: Buffer, done?: Written): void {
    if (this.#queue.length === 0 && bytes.length <= this.#room) return this.#send(bytes, done);
    this.#queue.push({ bytes, done });
    this.#sendWaiting();
  }

  /** Ends the connection after the data that were written. */
  end(): void {
    this.#isEnding = true;
    if (this.#queue.length === 0) this.#socket.end();
  }

  /** The receiver has got `bytes` more. */
  arrived(bytes: number): void {
    this.#arrived += bytes;
    const mark = this.#mark;
    if (mark !== undefined && this.#arrived >= mark.position) {
      this.#mark = undefined;
      this.#window?.measured(this.#clock.now() - mark.sentAt, this.#arrived - mark.arrivedBefore);
    }
    this.#sendWaiting();
  }

  get #room(): number {
    return this.#window === undefined ? Number.POSITIVE_INFINITY : this.#window.bytes - (this.#written - this.#arrived);
  }

  #sendWaiting(): void {
    for (let next = this.#queue[0]; next !== undefined && this.#room >= confirmedBytes; next = this.#queue[0]) {
      const { bytes, done } = next;
      const room = this.#room;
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
    const arrivedBefore = this.#arrived;
    this.#written += bytes.length;
    // The receiver confirms this position soon, because enough data follow.
    const position = this.#written - confirmedBytes;
    if (bytes.length >= 2 * confirmedBytes) this.#mark ??= { position, sentAt: this.#clock.now(), arrivedBefore };
    this.#socket.write(bytes, done);
  }
}
