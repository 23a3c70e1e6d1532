import { setImmediate } from 'node:timers/promises';
import { types } from 'node:util';

/** For `readAhead`: a source that never waits would block the turn. */
const aheadChunksMax = 16_384;

/** What a paused client keeps in memory. Finished text and JSON get more: they are byte streams, except on Bun. */
const aheadBytesMax = (isBytes: boolean): number => (isBytes || 'bun' in process.versions ? 16 : 1) * 1_024 * 1_024;

/** Reads a web stream, and knows whether it has ended by itself. `cancel` does not stop a running `start` or `pull`. */
export class WebReader {
  /** Resolves when the source has closed by itself. An error shows nothing, because it may be that of a later stage. */
  readonly completed: Promise<void>;
  isComplete = false;
  readonly #reader: ReadableStreamDefaultReader;
  readonly #isBytes: boolean;
  readonly #ahead: Promise<IteratorResult<unknown>>[] = [];
  #readingAhead: Promise<void> | undefined;
  #isCancelled = false;
  #cancelled: Promise<void> | undefined;

  /** The source must have no reader. */
  constructor(source: ReadableStream) {
    this.#isBytes = isByteStream(source);
    this.#reader = source.getReader();
    this.completed = new Promise((resolve) => {
      const noteEnd = (): void => {
        this.isComplete = !this.#isCancelled;
        if (this.isComplete) resolve();
      };
      this.#reader.closed.then(noteEnd, () => undefined);
    });
  }

  read(): Promise<IteratorResult<unknown>> {
    return this.#ahead.shift() ?? this.#reader.read();
  }

  /** Reads for one whole turn of the event loop, so that a finished source can close. */
  readAhead(chunksMax: number = aheadChunksMax): void {
    this.#readingAhead ??= this.#readAhead(chunksMax);
  }

  cancel(): Promise<void> {
    // A second call would resolve before the source has finished the first.
    this.#cancelled ??= this.#cancel();
    return this.#cancelled;
  }

  async #readAhead(chunksMax: number): Promise<void> {
    const turn = setImmediate().then(() => setImmediate(undefined));
    for (let chunks = 0, bytes = 0; chunks < chunksMax && bytes < aheadBytesMax(this.#isBytes); chunks += 1) {
      const next = this.#reader.read();
      this.#ahead.push(next);
      const step = await Promise.race([next.catch(() => undefined), turn]);
      if (step === undefined || step.done) return;
      bytes += sizeOf(step.value);
    }
    await Promise.race([this.completed, turn]);
  }

  async #cancel(): Promise<void> {
    // A body of plain text or JSON has no work behind it. It is a byte stream, which closes when its one chunk is taken.
    if (this.#isBytes) this.readAhead(1);
    if (this.#readingAhead !== undefined) await this.#readingAhead;
    this.#isCancelled = true;
    await this.#reader.cancel();
  }
}

/** Some servers also take text as a chunk. */
export const sizeOf = (chunk: unknown): number =>
  types.isUint8Array(chunk) || typeof chunk === 'string' ? chunk.length : 0;

/** Only a byte stream has this kind of reader. */
function isByteStream(source: ReadableStream): boolean {
  try {
    source.getReader({ mode: 'byob' }).releaseLock();
    return true;
  } catch {
    return false;
  }
}
