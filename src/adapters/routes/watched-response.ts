import type { ServerResponse } from 'node:http';
import { finished } from 'node:stream/promises';
import { fieldOf } from '../../platform/index.ts';
import { type HttpCaller, hasLeft, silenceMs, whenDisconnected } from '../connection/disconnect.ts';
import { intercepted } from '../connection/intercepted.ts';
import { closeWithConnection, repeatClose } from '../connection/missed-close.ts';
import { limitStall } from '../connection/stalled-client.ts';
import { SourceEnd } from '../results/source-end.ts';
import type { RequestLock } from './request-lock.ts';
import { cutOff, unansweredText } from './unfinished-work.ts';

/** In place of `silenceMs`, for a handler whose work is all in callbacks, and that has sent nothing yet. Milliseconds. */
const callbackSilenceMs = 60_000;

/**
 * The rule for handlers of Express and Fastify: the lock ends when the handler has settled and answered. After a disconnect,
 * a callback that still works looks like one that will never answer. So the answer then has a time limit.
 */
export class WatchedResponse {
  isAnswered = false;
  readonly #caller: HttpCaller;
  readonly #lock: RequestLock;
  readonly #route: string;
  /** Opens at the answer, or at its time limit. */
  readonly #over = Promise.withResolvers<void>();
  /** What was piped to the response before the answer. Later streams are those of the framework, or of the next handler. */
  readonly #sources: SourceEnd[] = [];
  readonly #forgetStall: () => void;
  #forgetClient: (() => void) | undefined;
  #silence: NodeJS.Timeout | undefined;
  #hasPromise = false;
  /** After a disconnect, `headersSent` does not show a write. */
  #hasOutput = false;
  #isOverdue = false;
  /** Whether the client had left during the output when the wait for the answer ended. */
  #wasCutOff: boolean | undefined;

  /** `route` names the handler in the log. */
  constructor(caller: HttpCaller & { readonly response: ServerResponse }, lock: RequestLock, route: string) {
    const raw = caller.response;
    this.#caller = caller;
    this.#lock = lock;
    this.#route = route;
    closeWithConnection(caller);
    repeatClose(caller);
    // `writableEnded` would not do, because middleware can defer the end.
    raw.end = intercepted(raw.end, () => this.noteAnswer());
    raw.write = intercepted(raw.write, () => this.#noteOutput());
    raw.writeHead = intercepted(raw.writeHead, () => this.#noteOutput());
    raw.on('pipe', (source) => {
      if (!this.isAnswered) this.#sources.push(new SourceEnd(source));
    });
    this.#forgetStall = limitStall(caller, (text) => lock.warn(`${route}: ${text}`));
  }

  /** Calls the handler. */
  call(handler: () => unknown): unknown {
    const result = handler();
    this.#hasPromise = typeof fieldOf(result, 'then') === 'function';
    return result;
  }

  noteAnswer(): undefined {
    this.isAnswered = true;
    this.#stopWaiting();
  }

  /** For a handler that has settled. Resolves when it has answered, or its client has left and its time is up. */
  awaitAnswer(): Promise<void> {
    if (!this.isAnswered) this.#forgetClient ??= whenDisconnected(this.#caller, () => this.#noteClose());
    return this.#over.promise;
  }

  /** Call this before the lock ends. If work may go on, the hold will end as a loss. */
  async conclude(): Promise<void> {
    this.#forgetStall();
    this.#stopWaiting();
    if (this.#isOverdue && !this.isAnswered) {
      this.#lock.doubt({ reason: 'closed', text: 'its client has left, and its handler has not answered in time' });
      this.#lock.warn(unansweredText(this.#route, this.#limitMs));
    }
    const sources = this.#sources;
    // After a disconnect, the handler can end when its `pipeline` has only asked the source to stop.
    const stopping = sources.filter(({ stream }) => stream.destroyed && stream.closed === false);
    if (stopping.length > 0)
      await this.#lock.outlast(Promise.allSettled(stopping.map(({ stream }) => finished(stream))));
    // Writes can come from a source that emits no `pipe`, such as a web stream.
    const hasUnknownSource = this.#wasCutOff && sources.every(({ hasEnded }) => hasEnded);
    if (hasUnknownSource || sources.some(({ isComplete }) => !isComplete)) this.#lock.doubt(cutOff);
    for (const source of sources) source.forget();
  }

  get #limitMs(): number {
    return this.#hasPromise || this.#hasOutput || this.#caller.response.headersSent ? silenceMs : callbackSilenceMs;
  }

  #noteClose(): void {
    // Middleware can have ended the response without its property `end`.
    if (this.#caller.response.finished) this.noteAnswer();
    else if (this.#silence === undefined) this.#restartSilence();
  }

  #noteOutput(): undefined {
    this.#hasOutput = true;
    if (this.#silence !== undefined) this.#restartSilence();
  }

  #restartSilence(): void {
    clearTimeout(this.#silence);
    this.#silence = setTimeout(() => {
      this.#isOverdue = true;
      this.#stopWaiting();
    }, this.#limitMs).unref();
  }

  #stopWaiting(): void {
    this.#wasCutOff ??= this.#hasOutput && hasLeft(this.#caller);
    this.#forgetClient?.();
    clearTimeout(this.#silence);
    this.#silence = undefined;
    this.#over.resolve();
  }
}
