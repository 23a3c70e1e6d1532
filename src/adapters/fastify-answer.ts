import { finished } from 'node:stream/promises';
import type { FastifyReply } from 'fastify';
import { followResult, isNodeStream, type LazyResult, latch } from './lazy-result.ts';

/** How long a raw answer must be silent after its client has left, until its work counts as ended. Milliseconds. */
const silenceMs = 10_000;

/**
 * Watches the answer to a request, to know when the work of its handler has ended. The end of the connection does not show
 * that: the client may leave earlier.
 */
export class WatchedAnswer {
  readonly #reply: FastifyReply;
  /** Opens at `reply.send` or `reply.raw.end`. */
  readonly #sending = latch();
  readonly #lazy: LazyResult[] = [];
  /** Of the socket, which may have served earlier requests. */
  readonly #bytesBefore: number | undefined;
  #isSending = false;
  /** Whether the handler has written or piped to `reply.raw`. After a disconnect, `headersSent` does not show that. */
  #hasUsedRaw = false;
  #isOutlivingClient = false;
  #silence: NodeJS.Timeout | undefined;
  #ended: Promise<void> | undefined;

  /** `vet` gets each payload of `reply.send`, and returns what is sent. */
  constructor(reply: FastifyReply, vet: (payload: unknown) => unknown) {
    this.#reply = reply;
    this.#bytesBefore = this.#bytes;
    const { raw } = reply;
    reply.send = intercepted(reply.send, ([payload]) => {
      const sent = vet(this.#follow(payload));
      this.#noteSending();
      return [sent];
    });
    raw.end = intercepted(raw.end, () => this.#noteSending());
    raw.write = intercepted(raw.write, () => this.#noteRawUse());
    raw.writeHead = intercepted(raw.writeHead, () => this.#noteRawUse());
    raw.on('pipe', () => this.#noteRawUse());
    // biome-ignore lint/suspicious/noThenProperty: after a disconnect, Fastify's own resolves at once or never, by version.
    reply.then = (fulfilled, rejected) => void this.#end().then(fulfilled, rejected);
  }

  /** Whether it is too late to answer with an error. */
  get hasBegun(): boolean {
    return this.#isSending || this.#reply.sent || this.#reply.raw.headersSent;
  }

  /** Calls the handler. Resolves when its work has ended, with the payload that Fastify must still send. */
  async run(handler: () => unknown): Promise<unknown> {
    try {
      const result = handler();
      const value = await result;
      const lazy = this.#reply.sent ? undefined : followResult(value);
      if (lazy !== undefined) {
        this.#lazy.push(lazy);
        void this.#reply.send(lazy.value);
        return undefined;
      }
      // For an async handler that has neither returned nor sent anything, Fastify sends an empty answer after this.
      if (result === undefined || this.#reply.sent || (value === undefined && this.hasBegun)) await this.#end();
      return value;
    } finally {
      if (this.#lazy.length > 0) await this.#end();
    }
  }

  get #bytes(): number | undefined {
    return this.#reply.request.raw.socket?.bytesWritten;
  }

  #follow(payload: unknown): unknown {
    if (this.#lazy.some(({ value }) => value === payload)) return payload;
    const lazy = followResult(payload);
    if (lazy === undefined) return payload;
    this.#lazy.push(lazy);
    return lazy.value;
  }

  #noteSending(): undefined {
    this.#isSending = true;
    this.#sending.open();
  }

  #noteRawUse(): undefined {
    this.#hasUsedRaw = true;
    if (this.#isOutlivingClient) this.#restartSilence();
  }

  #restartSilence(): void {
    const giveUp = (): void => {
      this.#reply.log.warn('the client has left and reply.raw.end() was not called: releasing the lock');
      this.#sending.open();
    };
    clearTimeout(this.#silence);
    this.#silence = setTimeout(giveUp, silenceMs).unref();
  }

  #end(): Promise<void> {
    this.#ended ??= this.#awaitEnd();
    return this.#ended;
  }

  async #awaitEnd(): Promise<void> {
    const { raw } = this.#reply;
    if (!raw.writableEnded) await finished(raw).catch(() => undefined);
    if (!this.#isSending && !raw.writableEnded) await this.#outliveClient();
    for (const lazy of this.#lazy) {
      // For HEAD and the status 204, Fastify reads a stream to its end after the answer. Any other has no reader any more.
      const isDraining = raw.writableEnded && isNodeStream(lazy.value) && lazy.value.readableFlowing === true;
      if (!isDraining) lazy.stop();
      await lazy.ended;
    }
  }

  /**
   * The client has left, and the handler works until it answers. But one that has begun a raw answer often never ends it, as
   * with `pipe`. Without a limit, every client could then keep the lock for ever.
   */
  async #outliveClient(): Promise<void> {
    const { raw, sent } = this.#reply;
    this.#isOutlivingClient = true;
    if (this.#hasUsedRaw || raw.headersSent || (sent && this.#bytes !== this.#bytesBefore)) this.#restartSilence();
    await this.#sending.opened;
    this.#isOutlivingClient = false;
    clearTimeout(this.#silence);
  }
}

/** `before` can return other arguments for the call. */
const intercepted = <F extends (...args: never) => unknown>(
  method: F,
  before: (args: readonly unknown[]) => readonly unknown[] | undefined,
): F => new Proxy(method, { apply: (target, receiver, args) => Reflect.apply(target, receiver, before(args) ?? args) });
