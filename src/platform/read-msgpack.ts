export interface MsgpackBounds {
  readonly elementsMax: number;
  readonly depthMax: number;
}

export type MsgpackValue = undefined | null | boolean | number | string | Uint8Array | readonly MsgpackValue[];

/** For stored data, whose size is limited when they are written. The depth protects the stack. */
const storedBounds: MsgpackBounds = { elementsMax: Number.POSITIVE_INFINITY, depthMax: 16 };

/**
 * Decodes exactly one MessagePack value that consists of nil, booleans, numbers, strings, binary data and arrays. Throws for
 * anything else, such as a map or a 64-bit integer, and never quotes the data. No part of the result refers to `bytes`, and a
 * string that is kept does not keep its whole message in memory.
 *
 * Each string is exactly the one that was encoded. That is why msgpackr only writes: without its optional accelerator, it drops
 * a byte-order mark at the start of a long string, so two nodes could read different names from the same entry.
 */
export function readMsgpack(bytes: Uint8Array, bounds: MsgpackBounds = storedBounds): MsgpackValue {
  return reader.read(bytes, bounds);
}

/** Despite its name, `ignoreBOM` keeps a leading U+FEFF. */
const utf8 = new TextDecoder('utf-8', { ignoreBOM: true });

/** Up to this length, a loop over ASCII is faster than a call of the decoder. */
const shortBytesMax = 40;

const float = new DataView(new ArrayBuffer(8));

const noBytes = new Uint8Array(0);

class MsgpackReader {
  #bytes: Uint8Array = noBytes;
  #bounds = storedBounds;
  #at = 0;
  /** Binary values are views of it, because each `ArrayBuffer` takes long to allocate. */
  #copy: Uint8Array | undefined;
  /** The outermost value, and the elements of all arrays that have begun. */
  #elements = 1;

  read(bytes: Uint8Array, bounds: MsgpackBounds): MsgpackValue {
    this.#bytes = bytes;
    this.#bounds = bounds;
    this.#at = 0;
    this.#elements = 1;
    try {
      const value = this.#value(0);
      if (this.#at !== bytes.length) throw new Error('bytes after the end');
      return value;
    } finally {
      this.#bytes = noBytes;
      this.#copy = undefined;
    }
  }

  /** `depth` is the number of arrays around the value. */
  #value(depth: number): MsgpackValue {
    const tag = this.#byte();
    if (tag <= 0x7f) return tag;
    if (tag >= 0xe0) return tag - 0x100;
    if (tag >= 0xa0 && tag <= 0xbf) return this.#text(tag - 0xa0);
    if (tag >= 0x90 && tag <= 0x9f) return this.#array(tag - 0x90, depth);
    switch (tag) {
      case 0xc0:
        return null;
      case 0xc2:
        return false;
      case 0xc3:
        return true;
      case 0xc4:
        return this.#binary(this.#byte());
      case 0xc5:
        return this.#binary(this.#unsigned(2));
      case 0xc6:
        return this.#binary(this.#unsigned(4));
      case 0xcb:
        float.setUint32(0, this.#unsigned(4));
        float.setUint32(4, this.#unsigned(4));
        return float.getFloat64(0);
      case 0xcc:
        return this.#byte();
      case 0xcd:
        return this.#unsigned(2);
      case 0xce:
        return this.#unsigned(4);
      case 0xd0:
        return (this.#byte() << 24) >> 24;
      case 0xd1:
        return (this.#unsigned(2) << 16) >> 16;
      case 0xd2:
        return this.#unsigned(4) | 0;
      case 0xd4:
        // The only extension in use: type 0 with a single zero byte.
        if (this.#unsigned(2) === 0) return undefined;
        throw new Error('an extension');
      case 0xd9:
        return this.#text(this.#byte());
      case 0xda:
        return this.#text(this.#unsigned(2));
      case 0xdb:
        return this.#text(this.#unsigned(4));
      case 0xdc:
        return this.#array(this.#unsigned(2), depth);
      case 0xdd:
        return this.#array(this.#unsigned(4), depth);
      default:
        throw new Error(`an unsupported type (0x${tag.toString(16)})`);
    }
  }

  #array(count: number, depth: number): MsgpackValue[] {
    const { elementsMax, depthMax } = this.#bounds;
    this.#elements += count;
    // Each element has at least one byte, so a larger count is refused before any memory is taken for it.
    if (this.#elements > this.#bytes.length) throw new Error('ends early');
    if (this.#elements > elementsMax) throw new Error(`more than ${elementsMax} elements`);
    if (count > 0 && depth >= depthMax) throw new Error(`nested deeper than ${depthMax}`);
    const array = new Array<MsgpackValue>(count);
    for (let at = 0; at < count; at += 1) array[at] = this.#value(depth + 1);
    return array;
  }

  #text(length: number): string {
    const start = this.#skip(length);
    const ascii = length <= shortBytesMax ? asciiAt(this.#bytes, start, length) : undefined;
    return ascii ?? utf8.decode(new Uint8Array(this.#bytes.buffer, this.#bytes.byteOffset + start, length));
  }

  #binary(length: number): Uint8Array {
    const start = this.#skip(length);
    this.#copy ??= new Uint8Array(this.#bytes);
    return this.#copy.subarray(start, this.#at);
  }

  /** Returns where the skipped bytes begin. */
  #skip(length: number): number {
    const start = this.#at;
    if (length > this.#bytes.length - start) throw new Error('ends early');
    this.#at += length;
    return start;
  }

  #byte(): number {
    const byte = this.#bytes[this.#at];
    if (byte === undefined) throw new Error('ends early');
    this.#at += 1;
    return byte;
  }

  /** A big-endian number of so many bytes. */
  #unsigned(length: number): number {
    let value = 0;
    for (let at = this.#skip(length); at < this.#at; at += 1) value = value * 256 + (this.#bytes[at] ?? 0);
    return value;
  }
}

/**
 * All calls share one reader. A full garbage collection discards the optimized code of a class that has no instance at that
 * moment, and an idle node would then read its heartbeats with slow code.
 */
const reader = new MsgpackReader();

/** Undefined if a byte is not ASCII. */
function asciiAt(bytes: Uint8Array, start: number, length: number): string | undefined {
  const codes = new Array<number>(length);
  for (let at = 0; at < length; at += 1) {
    const code = bytes[start + at] ?? 0;
    if (code > 0x7f) return undefined;
    codes[at] = code;
  }
  return String.fromCharCode.apply(undefined, codes);
}
