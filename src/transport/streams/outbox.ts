import type { Frame } from '../codec/frame-codec.ts';
import type { Packet } from '../transport.ts';

/** Where an outbox writes. A stream of Node.js is one. */
export interface FrameSink {
  readonly writableNeedDrain: boolean;
  write(bytes: Buffer, done: (error?: Error | null) => void): unknown;
  /** Writes the packet in a cheaper encoding than that of frames. Returns false if there is none for it. */
  writeCompact?(packet: Packet): boolean;
  end(): unknown;
}

export interface OutboxLimits {
  readonly bytesMax: number;
  readonly messagesMax: number;
}

/**
 * Maximum amount of data that the stream has accepted and not yet written to the socket. Further frames wait in this queue,
 * where obsolete heartbeats can be removed.
 */
const underwayBytesMax = 1024 * 1024;

/**
 * The bounded queue of one stream. Nothing is sent before `open`, which is called after the handshake. `drained` is
 * called when a slow reader has caught up: once after each time that `isClear` was false.
 */
export class Outbox {
  #stream: FrameSink | undefined;
  readonly #limits: OutboxLimits;
  readonly #drained: (() => void) | undefined;
  #queue: Frame[] = [];
  #queuedBytes = 0;
  #underwayBytes = 0;
  #isBehind = false;
  #state: 'held' | 'open' | 'ending' | 'closed' = 'held';

  constructor(limits: OutboxLimits, drained?: () => void) {
    this.#limits = limits;
    this.#drained = drained;
  }

  /** False while frames wait for the reader. */
  get isClear(): boolean {
    return this.#queue.length === 0 && this.#canWrite();
  }

  /** Starts to send frames to `stream`, beginning with those that were offered earlier. */
  open(stream: FrameSink): void {
    if (this.#state !== 'held') return;
    this.#stream = stream;
    this.#state = 'open';
    this.flush();
  }

  /** Sends the packet at once, if nothing waits and the stream has a compact form for it. If not, use `offer`. */
  offerCompact(packet: Packet): boolean {
    return this.#state === 'open' && this.isClear && this.#stream?.writeCompact?.(packet) === true;
  }

  /** Returns false if the frame was dropped because the queue is full or the stream is closed. */
  offer(frame: Frame): boolean {
    if (this.#state === 'ending' || this.#state === 'closed') return false;
    if (this.isClear) {
      this.#write(frame);
      this.#isBehind ||= !this.#canWrite();
      return true;
    }
    // Only the newest heartbeat matters, so that a reader need not process old ones after a stall.
    if (frame.isHeartbeat) this.#dropHeartbeats();
    const isFull =
      this.#queue.length >= this.#limits.messagesMax || this.#queuedBytes + frame.bytes.length > this.#limits.bytesMax;
    if (isFull) return false;
    this.#queue.push(frame);
    this.#queuedBytes += frame.bytes.length;
    this.#isBehind = true;
    return true;
  }

  /** Sends frames that wait, as far as the stream accepts them. Needed if another user of the stream has made room. */
  flush(): void {
    if (this.#state === 'held' || this.#state === 'closed') return;
    let written = 0;
    for (const frame of this.#queue) {
      if (!this.#canWrite()) break;
      written += 1;
      this.#queuedBytes -= frame.bytes.length;
      this.#write(frame);
    }
    if (written > 0) this.#queue = this.#queue.slice(written);
    if (this.#queue.length > 0) return;
    if (this.#state === 'ending') {
      this.#state = 'closed';
      this.#stream?.end();
    } else if (this.#isBehind && this.#canWrite()) {
      this.#isBehind = false;
      this.#drained?.();
    }
  }

  /** Ends the stream after sending all accepted frames. If `open` was not called yet, they are discarded. */
  end(): void {
    if (this.#state === 'ending' || this.#state === 'closed') return;
    if (this.#state === 'held') return this.close();
    this.#state = 'ending';
    this.flush();
  }

  /** Discards all frames and stops writing. The owner must end the stream. */
  close(): void {
    this.#state = 'closed';
    this.#stream = undefined;
    this.#queue = [];
    this.#queuedBytes = 0;
  }

  #canWrite(): boolean {
    return this.#stream !== undefined && this.#underwayBytes < underwayBytesMax && !this.#stream.writableNeedDrain;
  }

  #write(frame: Frame): void {
    const size = frame.bytes.length;
    this.#underwayBytes += size;
    this.#stream?.write(frame.bytes, (error) => {
      this.#underwayBytes -= size;
      if (error === undefined || error === null) this.flush();
    });
  }

  #dropHeartbeats(): void {
    const kept = this.#queue.filter((frame) => !frame.isHeartbeat);
    for (const frame of this.#queue) if (frame.isHeartbeat) this.#queuedBytes -= frame.bytes.length;
    this.#queue = kept;
  }
}
