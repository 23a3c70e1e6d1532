import type { ServerResponse } from 'node:http';
import { type HttpCaller, silenceMs } from './disconnect.ts';
import { intercepted, interceptGetter } from './intercepted.ts';
import { latch } from './lazy-result.ts';
import { closeWithConnection, isDestroyedWithConnection, repeatClose } from './missed-close.ts';
import type { RequestLock } from './request-lock.ts';
import { WatchedUpload } from './watched-upload.ts';

/**
 * Watches a response of Node.js, to know when its handler has answered. The end of the connection does not show that: the
 * client may leave earlier.
 */
export class WatchedResponse {
  readonly #raw: ServerResponse;
  readonly #lock: RequestLock;
  readonly #upload: WatchedUpload;
  readonly #over = latch();
  #isAnswered = false;
  /** Whether the handler has written or piped to the response. After a disconnect, `headersSent` does not show that. */
  #hasOutput = false;
  #isOutlivingClient = false;
  #silence: NodeJS.Timeout | undefined;

  constructor(caller: HttpCaller & { readonly response: ServerResponse }, lock: RequestLock) {
    const raw = caller.response;
    this.#raw = raw;
    this.#lock = lock;
    closeWithConnection(caller);
    repeatClose(caller);
    this.#upload = new WatchedUpload(caller, () => this.#restartSilence());
    raw.end = intercepted(raw.end, () => this.noteAnswer());
    raw.write = intercepted(raw.write, () => this.noteOutput());
    raw.writeHead = intercepted(raw.writeHead, () => this.noteOutput());
    raw.on('pipe', () => this.noteOutput());
    // `pipeline` also destroys a response, possibly while its source still works. So that is no answer. Node.js destroys
    // that of a pipelined request whose client has left, which is not even output.
    raw.destroy = intercepted(raw.destroy, ([error]) =>
      isDestroyedWithConnection(caller, error) ? undefined : this.noteOutput(),
    );
    // For a closed response, `pipeline` reads this property and fails. Only the stack tells it from a callback that still works.
    interceptGetter(raw, 'closed', (isClosed) => {
      if ((isClosed === true || raw.destroyed) && /\bpipelineImpl\b/.test(String(new Error().stack))) this.noteOutput();
    });
  }

  get isAnswered(): boolean {
    return this.#isAnswered;
  }

  /** Resolves when the handler has answered, or is given up. */
  get over(): Promise<void> {
    return this.#over.opened;
  }

  noteAnswer(): undefined {
    this.#isAnswered = true;
    this.#over.open();
  }

  noteOutput(): undefined {
    this.#hasOutput = true;
    this.#restartSilence();
  }

  /**
   * The client has left, and the handler works until it answers. But one that has begun to write often never ends the
   * response, as with `pipe`, and one that waits for the end of an upload never gets it. Without a limit, every client could
   * then keep the lock for ever.
   */
  async outliveClient(): Promise<void> {
    this.#isOutlivingClient = true;
    this.#restartSilence();
    await this.#over.opened;
    this.#isOutlivingClient = false;
    clearTimeout(this.#silence);
  }

  #restartSilence(): void {
    if (!this.#isOutlivingClient) return;
    clearTimeout(this.#silence);
    this.#silence = setTimeout(() => this.#giveUpIfStuck(), silenceMs).unref();
  }

  #giveUpIfStuck(): void {
    const hasBegun = this.#hasOutput || this.#raw.headersSent;
    if (!hasBegun && !this.#upload.isCutOff) return;
    const why = `the client has left during the ${hasBegun ? 'answer' : 'upload'}, and the response was not ended`;
    this.#lock.doubt(why);
    this.#over.open();
    this.#lock.warn(`${why}: giving up the lock`);
  }
}
