import { Socket } from 'node:net';
import { finished } from 'node:stream/promises';
import type { FastifyReply } from 'fastify';
import { checkWorkResult } from '../api/locks/index.ts';
import { codeOf } from '../platform/index.ts';
import { type HttpCaller, hasLeft, whenDisconnected } from './disconnect.ts';
import { watchHijackedSocket } from './hijacked-socket.ts';
import { intercepted } from './intercepted.ts';
import { followResult, isNodeStream, type LazyResult, latch } from './lazy-result.ts';
import type { RequestLock } from './request-lock.ts';
import { cutOff } from './unfinished-work.ts';
import { WatchedResponse } from './watched-response.ts';

/** A request of Fastify that has its lock. */
export interface LockedRequest {
  readonly reply: FastifyReply;
  readonly caller: HttpCaller & { readonly response: FastifyReply['raw'] };
  readonly lock: RequestLock;
}

/** Watches the answer to a request, to know when the work of its handler has ended. */
export class WatchedAnswer {
  readonly #reply: FastifyReply;
  readonly #caller: HttpCaller;
  readonly #lock: RequestLock;
  /** It counts as answered at `reply.send` or `reply.raw.end`. */
  readonly #raw: WatchedResponse;
  readonly #lazy: LazyResult[] = [];
  readonly #closed = latch();
  #isHijacked = false;
  /** Whether Fastify has answered in place of the handler, after its `handlerTimeout`. */
  #isTimedOut = false;
  #ended: Promise<void> | undefined;

  /** `vet` gets each payload of `reply.send`, and returns what is sent. */
  constructor({ reply, caller, lock }: LockedRequest, vet: (payload: unknown) => unknown) {
    this.#reply = reply;
    this.#caller = caller;
    this.#lock = lock;
    this.#raw = new WatchedResponse(caller, lock);
    const forget = whenDisconnected(caller, this.#closed.open);
    void this.#closed.opened.then(forget);
    reply.hijack = intercepted(reply.hijack, () => this.#noteHijack());
    reply.send = intercepted(reply.send, ([payload]) => {
      if (codeOf(payload) === 'FST_ERR_HANDLER_TIMEOUT') this.#isTimedOut = true;
      const sent = vet(this.#follow(payload));
      this.#raw.noteAnswer();
      return [sent];
    });
    // biome-ignore lint/suspicious/noThenProperty: after a disconnect, Fastify's own resolves at once or never, by version.
    reply.then = (fulfilled, rejected) => void this.#awaitCallback().then(fulfilled, rejected);
  }

  /** Whether it is too late to answer with an error. */
  get hasBegun(): boolean {
    return this.#raw.isAnswered || this.#isSent || this.#reply.raw.headersSent;
  }

  /** Calls the handler. Resolves when its work has ended, with the payload that Fastify must still send. */
  async run(handler: () => unknown): Promise<unknown> {
    try {
      const result = handler();
      const value = checkWorkResult(await result, 'a handler');
      const lazy = this.#isSent ? undefined : followResult(value, () => hasLeft(this.#caller));
      if (lazy !== undefined) {
        this.#lazy.push(lazy);
        void this.#reply.send(lazy.value);
        return undefined;
      }
      // For an async handler that has neither returned nor sent anything, Fastify sends an empty answer after this.
      if (result === undefined) await this.#awaitCallback();
      else if (this.#isSent || (value === undefined && this.hasBegun)) await this.#end();
      return value;
    } finally {
      if (this.#lazy.length > 0) await this.#end();
      await this.#raw.outlastSources();
    }
  }

  /** Like `reply.sent`, but without `writableEnded`: see `hasLeft`. */
  get #isSent(): boolean {
    return this.#isHijacked || this.#reply.raw.finished;
  }

  #follow(payload: unknown): unknown {
    if (this.#lazy.some(({ value }) => value === payload)) return payload;
    const lazy = followResult(payload, () => hasLeft(this.#caller));
    if (lazy === undefined) return payload;
    this.#lazy.push(lazy);
    return lazy.value;
  }

  /** For a handler that has left its answer to a callback. */
  async #awaitCallback(): Promise<void> {
    await this.#end();
    if (this.#isTimedOut)
      this.#lock.doubt({
        reason: 'overdue',
        text: 'its handler has not answered within the handlerTimeout of Fastify',
      });
  }

  #end(): Promise<void> {
    this.#ended ??= this.#awaitEnd();
    return this.#ended;
  }

  async #awaitEnd(): Promise<void> {
    const { raw } = this.#reply;
    if (!raw.finished) await Promise.race([finished(raw).catch(() => undefined), this.#closed.opened]);
    if (!this.#raw.isAnswered && !raw.finished) await this.#raw.outliveClient();
    for (const lazy of this.#lazy) {
      // For HEAD and the status 204, Fastify reads a stream to its end after the answer. Any other has no reader any more.
      const isDraining = raw.finished && isNodeStream(lazy.value) && lazy.value.readableFlowing === true;
      if (!isDraining) lazy.stop();
      await this.#lock.outlast(lazy.ended);
      lazy.stop();
      if (!lazy.isComplete()) this.#lock.doubt(cutOff);
    }
  }

  #noteHijack(): undefined {
    const { socket, request } = this.#caller;
    if (!this.#isHijacked && request.httpVersionMajor === 1 && socket instanceof Socket) {
      const noteDisconnect = watchHijackedSocket(socket, () => this.#raw.noteOutput());
      const ifLeft = (): void => (hasLeft(this.#caller) ? noteDisconnect() : undefined);
      if (socket.destroyed) ifLeft();
      else void this.#closed.opened.then(ifLeft);
    }
    this.#isHijacked = true;
  }
}
