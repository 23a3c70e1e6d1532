import { errorMonitor } from 'node:events';
import { ReadStream } from 'node:fs';
import type { Readable } from 'node:stream';
import { codeOf } from '../platform/index.ts';

/** The codes of the errors with which Node.js destroys a stream whose reader has stopped. */
const readerCodes: readonly unknown[] = ['ERR_STREAM_PREMATURE_CLOSE', 'ABORT_ERR'];

/** Records how a stream of Node.js ends. It listens to events, because the streams of some packages lack `readableEnded`. */
export class SourceEnd {
  readonly stream: Readable;
  readonly #isCutOff: () => boolean;
  #hasEnded: boolean;
  #hasFailed = false;

  /** `isCutOff`: whether the stream has lost its reader. An error after that is not its own. */
  constructor(stream: Readable, isCutOff: () => boolean) {
    this.stream = stream;
    this.#isCutOff = isCutOff;
    this.#hasEnded = stream.readableEnded === true;
    stream.on('end', this.#noteEnd);
    stream.on(errorMonitor, this.#noteError);
  }

  get hasEnded(): boolean {
    return this.#hasEnded;
  }

  /** Whether no work can be left behind the stream: it has ended, has failed by itself, or is a file. */
  get isComplete(): boolean {
    return this.#hasEnded || this.#hasFailed || this.stream instanceof ReadStream;
  }

  /** Stops listening. One stream can feed many responses. */
  forget(): void {
    this.stream.removeListener('end', this.#noteEnd);
    this.stream.removeListener(errorMonitor, this.#noteError);
  }

  readonly #noteEnd = (): void => {
    this.#hasEnded = true;
  };

  readonly #noteError = (error: unknown): void => {
    if (!this.#isCutOff() && !readerCodes.includes(codeOf(error))) this.#hasFailed = true;
  };
}
