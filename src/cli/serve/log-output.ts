import { destination } from 'pino';

/**
 * Maximum number of buffered bytes if the reader of standard output is slow. Further log lines are dropped, so that the
 * node is not affected.
 */
const bytesMax = 4 * 1024 * 1024;

/** Standard output for log lines. The node continues if their reader ends or the disk is full. */
export class LogOutput {
  readonly stream: ReturnType<typeof destination> = destination({ fd: 1, sync: false, maxLength: bytesMax });
  #isLost = false;

  constructor() {
    this.stream.on('error', () => {
      this.#isLost = true;
      // pino also calls `flushSync` when the process exits. On a full disk or a closed terminal it would retry without
      // end.
      this.stream.flushSync = () => undefined;
    });
  }

  /** Resolves when the last lines are written, or when writing has failed. */
  async end(): Promise<void> {
    if (this.#isLost) return;
    await new Promise<void>((resolve) => {
      this.stream.once('close', resolve);
      this.stream.once('error', () => resolve());
      this.stream.end();
    });
  }
}
