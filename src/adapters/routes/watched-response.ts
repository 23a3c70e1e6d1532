import type { ServerResponse } from 'node:http';
import { finished } from 'node:stream/promises';
import { fieldOf } from '../../platform/index.ts';
import { type ClientWatch, watchClient } from '../connection/client-watch.ts';
import {
  type HttpCaller,
  hasLeft,
  patienceMs,
  silenceMs,
  streamOf,
  whenDisconnected,
} from '../connection/disconnect.ts';
import { intercepted } from '../connection/intercepted.ts';
import { closeWithConnection, repeatClose } from '../connection/missed-close.ts';
import { SourceEnd } from '../results/source-end.ts';
import type { RequestLock } from './request-lock.ts';
import { cutOff, unansweredText } from './unfinished-work.ts';

/** The least time for a handler that has returned no promise, and has sent nothing yet. Milliseconds. */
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
  readonly #client: ClientWatch;
  #forgetClient: (() => void) | undefined;
  #silence: NodeJS.Timeout | undefined;
  /** The time for the first output after a disconnect. */
  #firstOutputMs = silenceMs;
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
    this.#client = watchClient(caller, (text) => lock.warn(`${route}: ${text}`));
  }

  /** Calls the handler. */
  call(handler: () => unknown): unknown {
    const result = handler();
    if (typeof fieldOf(result, 'then') !== 'function') this.#firstOutputMs = callbackSilenceMs;
    return result;
  }

  noteAnswer(): undefined {
    this.isAnswered = true;
    this.#stopWaiting();
  }

  /** For a handler that has settled. Resolves when it has answered, or its client has left and its time is up. */
  awaitAnswer(): Promise<void> {
    this.#client.noteSettled();
    if (!this.isAnswered) this.#forgetClient ??= this.#awaitClose();
    return this.#over.promise;
  }

  /** Call this before the lock ends. If work may go on, the hold will end as a loss. */
  async conclude(): Promise<void> {
    this.#client.end();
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
    return this.#hasOutput || this.#caller.response.headersSent ? silenceMs : this.#firstOutputMs;
  }

  /** A handler that settles while its client is there cannot have skipped its answer, so a callback is at work. */
  #awaitClose(): () => void {
    const { request, response } = this.#caller;
    const [hasCallback, stream] = [!hasLeft(this.#caller), streamOf(this.#caller)];
    const hasArrived = stream?.state.remoteClose === 1;
    return whenDisconnected(this.#caller, () => {
      // The callback may wait for the rest of an upload. With HTTP/2, `complete` is true after any disconnect.
      const isComplete = stream === undefined ? request.complete : hasArrived || request.readableEnded;
      if (hasCallback && isComplete) this.#firstOutputMs = patienceMs;
      // Middleware can have ended the response without its property `end`.
      if (response.finished) this.noteAnswer();
      else if (this.#silence === undefined) this.#restartSilence();
    });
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
