import type { StreamClass } from '../codec/frame-codec.ts';

/**
 * The first byte of a bulk connection: no frame is so long that the first byte of its length is not 0. HTTP/2 begins with
 * a letter, and TLS with 0x16.
 */
export const bulkByte: number = 0;

/** The body of `ping` and `alive` frames. Its bits offer to read `compact` and `forward` frames, as every release does that is let in. */
export const capabilities: Buffer = Buffer.of(0b11);

/** The classes of messages that move to a bulk connection when it opens. */
export type BulkClass = Extract<StreamClass, 'append' | 'snapshot'>;

export const bulkClasses: readonly BulkClass[] = ['append', 'snapshot'];

export const isBulk = (streamClass: StreamClass): streamClass is BulkClass =>
  streamClass === 'append' || streamClass === 'snapshot';

/** A bulk connection also carries some forwarded requests. Their gRPC stream stays open for the others, and for replies. */
export type CarriedClass = BulkClass | 'forward';

export type FrameKind =
  /** Must be answered with `alive`. */
  | 'ping'
  | 'alive'
  /** Four bytes: how much more data have arrived. */
  | 'arrived'
  /** The feature levels of the sender. They come before its introduction. */
  | 'levels'
  /** An introduction or a refusal, as in `handshake.ts`. */
  | 'greeting'
  /** An append or its reply, as in `compact-frames.ts`. */
  | 'compact'
  | CarriedClass;

/** The number of a kind is its place. */
const kinds: readonly FrameKind[] = [
  'ping',
  'alive',
  'arrived',
  'levels',
  'greeting',
  'append',
  'snapshot',
  'compact',
  'forward',
];

/** The length of the body in 4 bytes, and the kind in one. */
export const headerBytes: number = 5;

/**
 * A frame that arrives in parts gets at least this much memory, and at most twice what has arrived. The announced length
 * does not count, because an unidentified peer can announce anything.
 */
const partBytesMin = 1_024;

const nothing: Buffer = Buffer.alloc(0);

export function headerOf(kind: FrameKind, bodyBytes: number): Buffer {
  const header = Buffer.allocUnsafe(headerBytes);
  header.writeUInt32BE(bodyBytes, 0);
  header[4] = kinds.indexOf(kind);
  return header;
}

/** A header, and room for a body of which the caller must set every byte. */
export function allocateFrame(kind: FrameKind, bodyBytes: number): Buffer {
  const frame = Buffer.allocUnsafe(headerBytes + bodyBytes);
  frame.writeUInt32BE(bodyBytes, 0);
  frame[4] = kinds.indexOf(kind);
  return frame;
}

/** Header and body in one buffer. */
export function frameOf(kind: FrameKind, body: Uint8Array = nothing): Buffer {
  const frame = allocateFrame(kind, body.length);
  frame.set(body, headerBytes);
  return frame;
}

/** Splits received data into frames. */
export class FrameReader {
  /** The maximum size of a body. */
  bytesMax: number;
  /** Begins with the frame that is not complete yet. Later bytes are unused. */
  #part: Buffer = nothing;
  #partBytes = 0;

  constructor(bytesMax: number) {
    this.bytesMax = bytesMax;
  }

  /**
   * Calls `take` for each complete frame, whose body is valid only during the call. Returns a description of the mistake
   * if the data are invalid; otherwise undefined.
   */
  read(data: Buffer, take: (kind: FrameKind, body: Buffer) => void): string | undefined {
    const bytes = this.#partBytes === 0 ? data : this.#append(data);
    let at = 0;
    while (bytes.length - at >= headerBytes) {
      const length = bytes.readUInt32BE(at);
      const code = bytes[at + 4] ?? 0;
      const kind = kinds[code];
      if (kind === undefined) return `a frame of the unknown kind ${code}`;
      if (length > this.bytesMax) return `a frame of ${length} bytes, at most ${this.bytesMax} are allowed`;
      const end = at + headerBytes + length;
      if (end > bytes.length) break;
      take(kind, bytes.subarray(at + headerBytes, end));
      at = end;
    }
    this.#keep(bytes, at);
    return undefined;
  }

  /** Returns the part with `data` behind it. */
  #append(data: Buffer): Buffer {
    const length = this.#partBytes + data.length;
    if (length > this.#part.length) {
      const larger = Buffer.allocUnsafeSlow(Math.max(length, 2 * this.#part.length));
      this.#part.copy(larger, 0, 0, this.#partBytes);
      this.#part = larger;
    }
    data.copy(this.#part, this.#partBytes);
    return this.#part.subarray(0, length);
  }

  #keep(bytes: Buffer, from: number): void {
    const wasPart = this.#partBytes > 0;
    this.#partBytes = bytes.length - from;
    if (this.#partBytes === 0) {
      this.#part = nothing;
      return;
    }
    if (wasPart && from === 0) return;
    const part = Buffer.allocUnsafeSlow(Math.max(2 * this.#partBytes, partBytesMin));
    bytes.copy(part, 0, from);
    this.#part = part;
  }
}
