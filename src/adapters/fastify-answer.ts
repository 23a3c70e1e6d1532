import { finished } from 'node:stream/promises';
import type { FastifyReply } from 'fastify';
import { followResult, isNodeStream, type LazyResult } from './lazy-result.ts';
import { closeWithConnection } from './missed-close.ts';
import { intercepted, WatchedResponse } from './watched-response.ts';

/** Watches the answer to a request, to know when the work of its handler has ended. */
export class WatchedAnswer {
  readonly #reply: FastifyReply;
  /** It counts as answered at `reply.send` or `reply.raw.end`. */
  readonly #raw: WatchedResponse;
  readonly #lazy: LazyResult[] = [];
  /** Of the socket, which may have served earlier requests. */
  readonly #bytesBefore: number | undefined;
  #ended: Promise<void> | undefined;

  /** `vet` gets each payload of `reply.send`, and returns what is sent. */
  constructor(reply: FastifyReply, vet: (payload: unknown) => unknown) {
    this.#reply = reply;
    this.#bytesBefore = this.#bytes;
    closeWithConnection({ request: reply.request.raw, response: reply.raw });
    this.#raw = new WatchedResponse(reply.raw, () =>
      reply.log.warn('the client has left and reply.raw.end() was not called: releasing the lock'),
    );
    reply.send = intercepted(reply.send, ([payload]) => {
      const sent = vet(this.#follow(payload));
      this.#raw.noteAnswer();
      return [sent];
    });
    // biome-ignore lint/suspicious/noThenProperty: after a disconnect, Fastify's own resolves at once or never, by version.
    reply.then = (fulfilled, rejected) => void this.#end().then(fulfilled, rejected);
  }

  /** Whether it is too late to answer with an error. */
  get hasBegun(): boolean {
    return this.#raw.isAnswered || this.#reply.sent || this.#reply.raw.headersSent;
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

  #end(): Promise<void> {
    this.#ended ??= this.#awaitEnd();
    return this.#ended;
  }

  async #awaitEnd(): Promise<void> {
    const { raw } = this.#reply;
    if (!raw.writableEnded) await finished(raw).catch(() => undefined);
    if (!this.#raw.isAnswered && !raw.writableEnded) await this.#outliveClient();
    for (const lazy of this.#lazy) {
      // For HEAD and the status 204, Fastify reads a stream to its end after the answer. Any other has no reader any more.
      const isDraining = raw.writableEnded && isNodeStream(lazy.value) && lazy.value.readableFlowing === true;
      if (!isDraining) lazy.stop();
      await lazy.ended;
    }
  }

  #outliveClient(): Promise<void> {
    // A hijacked reply can also write to its socket.
    if (this.#reply.sent && this.#bytes !== this.#bytesBefore) this.#raw.noteOutput();
    return this.#raw.outliveClient();
  }
}
