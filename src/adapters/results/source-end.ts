import { ReadStream } from 'node:fs';
import type { Readable } from 'node:stream';

/** Records whether a stream of Node.js ends. It listens for that, because the streams of some packages lack `readableEnded`. */
export class SourceEnd {
  readonly stream: Readable;
  hasEnded: boolean;

  constructor(stream: Readable) {
    this.stream = stream;
    this.hasEnded = stream.readableEnded === true;
    stream.on('end', this.noteEnd);
  }

  /**
   * Whether no work can be left behind the stream: it has ended, or is a file. An error shows nothing, because a `pipeline`
   * destroys its source with the error of any other stream.
   */
  get isComplete(): boolean {
    return this.hasEnded || this.stream instanceof ReadStream;
  }

  /** Stops listening. One stream can feed many responses. */
  forget(): void {
    this.stream.removeListener('end', this.noteEnd);
  }

  readonly noteEnd = (): void => {
    this.hasEnded = true;
  };
}
