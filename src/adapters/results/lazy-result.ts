import { Readable } from 'node:stream';
import { finished } from 'node:stream/promises';
import { types } from 'node:util';
import { bindContext, fieldOf } from '../../platform/index.ts';
import { headOf } from './response-head.ts';
import { SourceEnd } from './source-end.ts';
import { sizeOf, WebReader } from './web-reader.ts';

/** A result whose work happens while it is read, after the function that made it has returned. */
export interface LazyResult<Value = unknown> {
  /** What the reader gets in place of the result. */
  readonly value: Value;
  /** Resolves when the result has ended, in whatever way. */
  readonly ended: Promise<unknown>;
  /** Resolves when `stop`, or the reader of a web stream, has asked the work to end. */
  readonly cancelling: Promise<void>;
  /** Whether the work is known to have ended. What feeds a result that was cut off may go on. */
  isComplete(): boolean;
  hasReader(): boolean;
  /** Whether the reader would miss the error of `stop`, as one that only calls `pipe` does. */
  ignoresErrors?(): boolean;
  /** Asks the work to end. The reader gets the error. */
  stop(error?: Error): void;
}

/** How long a lazy result may be without a reader, in milliseconds. Nobody may ever read it, and its lock must end. */
const unreadMs = 5_000;

export function stopUnread(lazy: LazyResult, onUnread: () => void): void {
  onUnread();
  lazy.stop(new Error('this result was not read in time, and no longer has its lock'));
}

/** Calls `onUnread` and stops the result if it has no reader. Returns a function that ends the watch. */
export function stopUnlessRead(lazy: LazyResult, onUnread: () => void): () => void {
  const timer = setInterval(() => {
    if (lazy.hasReader()) return;
    clearInterval(timer);
    stopUnread(lazy, onUnread);
  }, unreadMs).unref();
  return () => clearInterval(timer);
}

/**
 * Follows a stream of Node.js, a web stream, a `Response` or an async generator. Undefined for anything else. `onThrow` gets the
 * error of a generator. A stream that fails counts as cut off instead.
 */
export function followResult(value: unknown, onThrow: (error: unknown) => void = nothing): LazyResult | undefined {
  if (isNodeStream(value)) return followNodeStream(value);
  if (isWebStream(value)) return followWebStream(new WebReader(value));
  if (isAsyncGenerator(value)) return followGenerator(value, onThrow);
  if (!isResponse(value) || value.bodyUsed || !isWebStream(value.body)) return undefined;
  const body = followWebStream(new WebReader(value.body));
  return { ...body, value: new Response(body.value, headOf(value)) };
}

/** Also true for the streams of packages such as `readable-stream`. */
export const isNodeStream = (value: unknown): value is Readable =>
  hasMethods(value, 'pipe', 'on') && 'readable' in value && value.readable === true;

export const isResponse = (value: unknown): value is Response =>
  Object.prototype.toString.call(value) === '[object Response]';

const isWebStream = (value: unknown): value is ReadableStream => value instanceof ReadableStream && !value.locked;

const isAsyncGenerator = (value: unknown): value is AsyncGenerator =>
  types.isGeneratorObject(value) && Symbol.asyncIterator in value;

const hasMethods = (value: unknown, ...names: readonly string[]): value is object =>
  names.every((name) => typeof fieldOf(value, name) === 'function');

const nothing = (): void => undefined;

function followNodeStream(stream: Readable): LazyResult {
  const { promise: ended, resolve: end } = Promise.withResolvers<void>();
  const cancelling = Promise.withResolvers<void>();
  const isOfNode: boolean = stream instanceof Readable;
  const source = new SourceEnd(stream);
  finished(stream, { writable: false }).then(source.noteEnd).then(end, end);
  const isListenedTo = (): boolean => ['data', 'readable'].some((to) => stream.listenerCount(to) > 0);
  const listenersBeforeReader = stream.listenerCount('error');
  return {
    value: stream,
    ended,
    cancelling: cancelling.promise,
    isComplete: () => source.isComplete,
    hasReader: () => !stream.destroyed && (stream.readableFlowing === true || isListenedTo()),
    ignoresErrors: () => stream.listenerCount('error') <= listenersBeforeReader,
    stop: (error) => {
      if (stream.readableEnded) return;
      cancelling.resolve();
      if (hasMethods(stream, 'destroy')) stream.destroy(error);
      // Streams of other packages do not all tell when they have closed.
      if (!isOfNode) end();
    },
  };
}

/** Reads from a source, in the async context in which it was made, and notices when the source has ended. */
class Reading {
  readonly #end = Promise.withResolvers<void>();
  readonly ended = this.#end.promise.then(() => (this.hasEnded = true));
  readonly cancelling = Promise.withResolvers<void>();
  readonly #next: () => Promise<IteratorResult<unknown>>;
  readonly #cancel: () => Promise<unknown>;
  #error: Error | undefined;
  #isCancelled = false;
  hasBegun = false;
  hasEnded = false;

  constructor(next: () => Promise<IteratorResult<unknown>>, cancel: () => Promise<unknown>) {
    this.#next = bindContext(next);
    this.#cancel = bindContext(cancel);
  }

  async next(): Promise<IteratorResult<unknown>> {
    this.hasBegun = true;
    try {
      if (this.#error !== undefined) throw this.#error;
      const step = await this.#next();
      if (this.#error !== undefined) throw this.#error;
      if (step.done === true) this.#endByItself();
      return step;
    } catch (error) {
      this.#endByItself();
      throw error;
    }
  }

  async cancel(): Promise<void> {
    this.#isCancelled = true;
    await this.#cancel().finally(this.#end.resolve);
  }

  stop(error: Error | undefined): void {
    this.#error ??= error;
    this.cancelling.resolve();
    this.cancel().catch(nothing);
  }

  /** After `cancel`, a read ends at once, while the source is still at work. */
  #endByItself(): void {
    if (!this.#isCancelled) this.#end.resolve();
  }
}

/** `onRead` is called when a read begins to wait for the source, and then with the size of its chunk. */
export function followWebStream(
  reader: WebReader,
  onRead: (bytes?: number) => void = nothing,
): LazyResult<ReadableStream> {
  const cancel = (): Promise<void> => {
    reading.cancelling.resolve();
    return reader.cancel();
  };
  const reading = new Reading(() => reader.read(), cancel);
  const pull = async (controller: ReadableStreamDefaultController): Promise<void> => {
    onRead();
    const step = await reading.next();
    onRead(sizeOf(step.value));
    if (step.done === true) controller.close();
    else controller.enqueue(step.value);
  };
  const value = new ReadableStream({ pull, cancel: () => reading.cancel() }, { highWaterMark: 0 });
  return {
    value,
    ended: Promise.race([reading.ended, reader.completed]),
    cancelling: reading.cancelling.promise,
    isComplete: () => reader.isComplete,
    hasReader: () => value.locked,
    stop: (error) => reading.stop(error),
  };
}

function followGenerator(source: AsyncGenerator, onThrow: (error: unknown) => void): LazyResult {
  let sent: unknown;
  const rethrow = (error: unknown): never => {
    onThrow(error);
    throw error;
  };
  const reading = new Reading(
    () => source.next(sent).catch(rethrow),
    () => source.return(undefined).catch(rethrow),
  );
  const value: AsyncIterableIterator<unknown> = {
    [Symbol.asyncIterator]: () => value,
    next: (given?: unknown) => {
      sent = given;
      return reading.next();
    },
    return: (result?: unknown) => reading.cancel().then(() => ({ done: true, value: result })),
    throw: (error?: unknown) => reading.cancel().then(() => Promise.reject(error)),
  };
  return {
    value,
    ended: reading.ended,
    cancelling: reading.cancelling.promise,
    // `return` resolves only when the generator has left its body.
    isComplete: () => reading.hasEnded,
    hasReader: () => reading.hasBegun,
    stop: (error) => reading.stop(error),
  };
}
