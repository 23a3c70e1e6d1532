import { finished } from 'node:stream/promises';
import type { FastifyReply } from 'fastify';
import { checkWorkResult } from '../../api/locks/index.ts';
import { type HttpCaller, whenDisconnected } from '../connection/disconnect.ts';
import { intercepted } from '../connection/intercepted.ts';
import { followResult, isNodeStream, type LazyResult } from '../results/lazy-result.ts';
import type { RequestLock } from '../routes/request-lock.ts';
import { cutOff, endsInTime } from '../routes/unfinished-work.ts';
import { WatchedResponse } from '../routes/watched-response.ts';
import { isError } from './errors.ts';

/** A request of Fastify that has its lock. */
export interface LockedRequest {
  readonly reply: FastifyReply;
  readonly caller: HttpCaller & { readonly response: FastifyReply['raw'] };
  readonly lock: RequestLock;
}

/** Applies the rule of `WatchedResponse` to Fastify, whose handlers also answer with `reply.send` and with their result. */
export class WatchedAnswer {
  readonly #reply: FastifyReply;
  readonly #lock: RequestLock;
  readonly #raw: WatchedResponse;
  /** For each stream that was sent, the end of its work. */
  readonly #streams = new Map<unknown, Promise<void>>();
  readonly #closed = Promise.withResolvers<void>();
  #isHijacked = false;
  #isOver = false;
  #delivery: Promise<unknown> | undefined;

  /** `vet` gets each payload of `reply.send`, and returns what is sent. */
  constructor({ reply, caller, lock }: LockedRequest, vet: (payload: unknown) => unknown) {
    const { method, routeOptions } = reply.request;
    this.#reply = reply;
    this.#lock = lock;
    this.#raw = new WatchedResponse(caller, lock, `${method} ${routeOptions.url}`);
    void this.#closed.promise.then(whenDisconnected(caller, this.#closed.resolve));
    reply.hijack = intercepted(reply.hijack, () => {
      this.#isHijacked = true;
    });
    reply.send = intercepted(reply.send, ([payload]) => {
      const sent = vet(this.#follow(payload));
      this.#raw.noteAnswer();
      if (isError(payload)) lock.fail(payload);
      return [sent];
    });
    // An async handler that returns `reply` settles only with it.
    // biome-ignore lint/suspicious/noThenProperty: after a disconnect, Fastify's own resolves at once or never, by version.
    reply.then = (fulfilled, rejected) => void this.#awaitReply().then(fulfilled, rejected);
  }

  /** Whether it is too late to answer with an error. */
  get hasBegun(): boolean {
    return this.#raw.isAnswered || this.#isSent || this.#reply.raw.headersSent;
  }

  /** Calls the handler. Resolves when its work has ended, with the payload that Fastify must still send. */
  async run(handler: () => unknown): Promise<unknown> {
    try {
      const result = this.#raw.call(() => {
        const returned = handler();
        return returned === this.#reply ? undefined : returned;
      });
      const given = checkWorkResult(await result, 'a handler');
      const value = this.#isSent ? given : this.#follow(given);
      if (!this.#isSent && this.#streams.has(value)) return void this.#reply.send(value);
      if (isError(value)) throw value;
      // In these cases Fastify sends no result. For any other async handler without one, it sends an empty answer.
      if (result === undefined || this.#isSent || (value === undefined && this.hasBegun)) await this.#raw.awaitAnswer();
      return value;
    } catch (error) {
      this.#lock.fail(error);
      if (this.#streams.size === 0 || this.#isSent) throw error;
      // The stream is the answer, and Fastify takes no second one. But nothing may ever end that stream.
      const text = 'the handler has thrown behind its stream';
      this.#reply.log.error({ err: error }, text);
      if (await endsInTime(this.delivered())) return undefined;
      this.#reply.raw.destroy(new Error(text));
      // Before the close, `hijack` would keep `request.signal` from aborting.
      await this.delivered();
      return void this.#reply.hijack();
    } finally {
      this.#isOver = true;
      await Promise.all(this.#streams.values());
      await this.#raw.conclude();
    }
  }

  /** Resolves when the response has ended or closed. Hooks can defer that long after `reply.send`. */
  async delivered(): Promise<void> {
    const { raw } = this.#reply;
    if (raw.finished) return;
    this.#delivery ??= Promise.race([finished(raw).catch(() => undefined), this.#closed.promise]);
    await this.#delivery;
  }

  /** Like `reply.sent`, but without `writableEnded`: see `hasLeft`. */
  get #isSent(): boolean {
    return this.#isHijacked || this.#reply.raw.finished;
  }

  #follow(payload: unknown): unknown {
    const lazy = this.#isOver || this.#streams.has(payload) ? undefined : followResult(payload);
    if (lazy === undefined) return payload;
    const ended = this.#outlast(lazy).catch(() => this.#lock.doubt(cutOff));
    this.#streams.set(lazy.value, ended);
    return lazy.value;
  }

  async #outlast(lazy: LazyResult): Promise<void> {
    await this.delivered();
    // For HEAD and the status 204, some releases of Fastify read a stream to its end. Any other has no reader any more.
    const isDraining = this.#reply.raw.finished && isNodeStream(lazy.value) && lazy.value.readableFlowing === true;
    if (!isDraining) lazy.stop();
    await this.#lock.outlast(lazy.ended);
    lazy.stop();
    if (!lazy.isComplete()) this.#lock.doubt(cutOff);
  }

  async #awaitReply(): Promise<void> {
    await this.#raw.awaitAnswer();
    await this.delivered();
    await Promise.all(this.#streams.values());
  }
}
