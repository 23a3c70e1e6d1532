import { setImmediate } from 'node:timers/promises';
import { types } from 'node:util';

const nothing = (): void => undefined;

/** Reads a web stream, and knows whether it has ended by itself. `cancel` does not stop a running `start` or `pull`. */
export class WebReader {
  readonly #source: ReadableStream;
  readonly #sliceBytesMax: number;
  #reader: ReadableStreamDefaultReader;
  /** What is left of a chunk that is handed out in slices. */
  #rest: Uint8Array | undefined;
  #isReading = false;
  #isCancelled = false;
  #isComplete = false;
  #cancelled: Promise<void> | undefined;

  /** The source must have no reader. */
  constructor(source: ReadableStream, sliceBytesMax: number = Number.POSITIVE_INFINITY) {
    this.#source = source;
    this.#sliceBytesMax = sliceBytesMax;
    this.#reader = this.#open();
  }

  /** Whether the source has closed. An error shows nothing, because it may be that of a later stage. */
  get isComplete(): boolean {
    return this.#isComplete;
  }

  async read(): Promise<IteratorResult<unknown>> {
    const step = this.#rest === undefined ? await this.#readChunk() : { value: this.#rest };
    const { value } = step;
    this.#rest = undefined;
    if (!types.isUint8Array(value) || value.length <= this.#sliceBytesMax) return step;
    this.#rest = value.subarray(this.#sliceBytesMax);
    return { value: value.subarray(0, this.#sliceBytesMax) };
  }

  cancel(): Promise<void> {
    // A second call would resolve before the source has finished the first.
    this.#cancelled ??= this.#cancel();
    return this.#cancelled;
  }

  async #readChunk(): Promise<IteratorResult<unknown>> {
    this.#isReading = true;
    try {
      const { done, value } = await this.#reader.read();
      return done ? { done, value } : { value };
    } finally {
      this.#isReading = false;
    }
  }

  async #cancel(): Promise<void> {
    // A body of plain text or JSON has no work behind it. It is a byte stream, which closes when its one chunk is taken.
    if (!this.#isComplete && !this.#isReading && this.#isByteStream()) {
      this.#reader.read().catch(nothing);
      await Promise.race([this.#reader.closed.catch(nothing), setImmediate()]);
    }
    this.#isCancelled = true;
    await this.#reader.cancel();
  }

  /** Only a byte stream has this kind of reader. */
  #isByteStream(): boolean {
    this.#reader.releaseLock();
    try {
      this.#source.getReader({ mode: 'byob' }).releaseLock();
      return true;
    } catch {
      return false;
    } finally {
      this.#reader = this.#open();
    }
  }

  #open(): ReadableStreamDefaultReader {
    const reader = this.#source.getReader();
    reader.closed.then(() => this.#noteEnd(), nothing);
    return reader;
  }

  #noteEnd(): void {
    if (!this.#isCancelled) this.#isComplete = true;
  }
}
