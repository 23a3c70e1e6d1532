import type { ServerResponse } from 'node:http';
import { finished } from 'node:stream/promises';
import { getCallSites } from 'node:util';
import { type HttpCaller, hasLeft, silenceMs } from './disconnect.ts';
import { intercepted, interceptGetter } from './intercepted.ts';
import { latch } from './lazy-result.ts';
import { closeWithConnection, isDestroyedWithConnection, repeatClose } from './missed-close.ts';
import type { RequestLock } from './request-lock.ts';
import { SourceEnd } from './source-end.ts';
import { cutOff } from './unfinished-work.ts';
import { WatchedUpload } from './watched-upload.ts';

/**
 * Watches a response of Node.js, to know when its handler has answered. The end of the connection does not show that: the
 * client may leave earlier.
 */
export class WatchedResponse {
  readonly #caller: HttpCaller;
  readonly #raw: ServerResponse;
  readonly #lock: RequestLock;
  readonly #upload: WatchedUpload;
  readonly #over = latch();
  /** What was piped to the response before the answer. Later streams are those of the framework, or of the next handler. */
  readonly #sources: SourceEnd[] = [];
  #isAnswered = false;
  /** Whether the handler has written or piped to the response. After a disconnect, `headersSent` does not show that. */
  #hasOutput = false;
  #hasPipeline = false;
  /** Whether a source may have been in the middle of its output when the handler answered. */
  #wasCutOff = false;
  #isOutlivingClient = false;
  #silence: NodeJS.Timeout | undefined;

  constructor(caller: HttpCaller & { readonly response: ServerResponse }, lock: RequestLock) {
    const raw = caller.response;
    this.#caller = caller;
    this.#raw = raw;
    this.#lock = lock;
    closeWithConnection(caller);
    repeatClose(caller);
    this.#upload = new WatchedUpload(caller, () => this.#restartSilence());
    // Writes can come from a source that cannot be seen, as with `pipeTo`.
    raw.end = intercepted(raw.end, () => this.#noteAnswer(this.#isOutputCutOff));
    raw.write = intercepted(raw.write, () => this.noteOutput());
    raw.writeHead = intercepted(raw.writeHead, () => this.noteOutput());
    raw.on('pipe', (source) => {
      if (!this.#isAnswered) this.#sources.push(new SourceEnd(source));
      this.noteOutput();
    });
    // `pipeline` also destroys a response, possibly while its source still works. So that is no answer. Node.js destroys
    // that of a pipelined request whose client has left, which is not even output.
    raw.destroy = intercepted(raw.destroy, ([error]) =>
      isDestroyedWithConnection(caller, error) ? undefined : this.noteOutput(),
    );
    // `pipeline` emits no `pipe` for a web stream, an iterable or a closed response. But it always reads this property, and
    // only the stack tells it from a callback that looks whether its client has left.
    interceptGetter(raw, 'closed', () => {
      if (this.#isAnswered || !getCallSites().some(({ functionName }) => functionName === 'pipelineImpl')) return;
      this.#hasPipeline = true;
      this.noteOutput();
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
    this.#noteAnswer(this.#isOutputUnfinished);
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

  /** Call this before the lock ends. If work may go on behind the output of the handler, the hold will end as a loss. */
  async outlastSources(): Promise<void> {
    const sources = this.#sources;
    const isCutOff = this.#isAnswered ? this.#wasCutOff : this.#hasOutput;
    // After a disconnect, the handler can end when its `pipeline` has only asked the source to stop.
    const stopping = sources.filter(({ stream }) => stream.destroyed && stream.closed === false);
    if (stopping.length > 0)
      await this.#lock.outlast(Promise.allSettled(stopping.map(({ stream }) => finished(stream))));
    const hasUnknownSource = isCutOff && sources.every(({ hasEnded }) => hasEnded);
    if (hasUnknownSource || sources.some(({ isComplete }) => !isComplete)) this.#lock.doubt(cutOff);
    for (const source of sources) source.forget();
  }

  /** For a handler that answers without ending the response: whether something may still be producing its output. */
  get #isOutputUnfinished(): boolean {
    return this.#hasPipeline || this.#isOutputCutOff;
  }

  get #isOutputCutOff(): boolean {
    return this.#hasOutput && hasLeft(this.#caller);
  }

  #noteAnswer(isCutOff: boolean): undefined {
    if (this.#isAnswered) return;
    this.#isAnswered = true;
    this.#wasCutOff = isCutOff;
    this.#over.open();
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
    this.#lock.doubt({ reason: 'closed', text: why });
    this.#over.open();
    this.#lock.warn(`${why}: giving up the lock`);
  }
}
