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
    raw.write = intercepted(raw.write, () => void this.#silence?.refresh());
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
    const { raw, log } = this.#reply;
    const giveUp = (): void => {
      log.warn('the client has left and reply.raw.end() was not called: releasing the lock');
      this.#sending.open();
    };
    const hasWritten = raw.headersSent || (this.#reply.sent && this.#bytes !== this.#bytesBefore);
    if (hasWritten) this.#silence = setTimeout(giveUp, silenceMs).unref();
    await this.#sending.opened;
    clearTimeout(this.#silence);
    this.#silence = undefined;
  }
}

/** `before` can return other arguments for the call. */
const intercepted = <F extends (...args: never) => unknown>(
  method: F,
  before: (args: readonly unknown[]) => readonly unknown[] | undefined,
): F => new Proxy(method, { apply: (target, receiver, args) => Reflect.apply(target, receiver, before(args) ?? args) });
