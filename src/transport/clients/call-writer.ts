import type { FrameSink } from '../streams/outbox.ts';

/** With this many unfinished writes, the other side counts as slow. Streams of Node.js have the same limit. */
const unfinishedMax = 16;

/** Writes to a call of gRPC without a stream of Node.js around it. */
export abstract class CallWriter implements FrameSink {
  #unfinished = 0;
  #isEnded = false;

  protected abstract send(bytes: Buffer, done: () => void): void;
  /** Ends this side of the call. Called once, when all writes have finished. */
  protected abstract finish(): void;

  get writableNeedDrain(): boolean {
    return this.#unfinished >= unfinishedMax;
  }

  write(bytes: Buffer, done?: () => void): void {
    if (this.#isEnded) return;
    this.#unfinished += 1;
    this.send(bytes, () => {
      this.#unfinished -= 1;
      if (this.#isEnded && this.#unfinished === 0) this.finish();
      done?.();
    });
  }

  end(): void {
    if (this.#isEnded) return;
    this.#isEnded = true;
    if (this.#unfinished === 0) this.finish();
  }
}
