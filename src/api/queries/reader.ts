import { CancelledError } from '../../errors.ts';
import { rethrow, whenAborted } from '../../platform/index.ts';
import { checkSignal } from '../arguments.ts';

/** Where a `Reader` gets its values from. */
export interface ReaderSource<T> {
  /** Resolves to the next value. A rejection ends the reader with that error. */
  next(): Promise<T>;
  /** The reader has ended. */
  close(): void;
}

const done: IteratorReturnResult<undefined> = { done: true, value: undefined };

/**
 * An async iterator that also ends by an AbortSignal. Its steps run one after another, as those of an async generator do;
 * unlike there, `return` ends a pending step. After an error, which is thrown once, the iterator is done.
 */
export class Reader<T> implements AsyncIterableIterator<T, undefined>, AsyncDisposable {
  readonly #source: ReaderSource<T>;
  readonly #forgetSignal: (() => void) | undefined;
  #last: Promise<unknown> = Promise.resolve();
  #isOver = false;
  /** The error that the next step throws. */
  #failure: { readonly error: unknown } | undefined;
  #endStep: (() => void) | undefined;

  /** Throws a TypeError for a wrong signal. `what` is read, for the message of the `CancelledError`. */
  constructor(source: ReaderSource<T>, what: string, signal: AbortSignal | undefined) {
    this.#source = source;
    checkSignal(signal);
    if (signal === undefined) return;
    const abort = (): void =>
      this.#end({ error: new CancelledError(`the signal of ${what} aborted`, { cause: signal.reason }) });
    if (signal.aborted) abort();
    else this.#forgetSignal = whenAborted(signal, abort);
  }

  next(): Promise<IteratorResult<T, undefined>> {
    const step = this.#last.then(() => this.#step());
    this.#last = step.catch(() => undefined);
    return step.catch(rethrow);
  }

  async return(): Promise<IteratorReturnResult<undefined>> {
    this.#failure = undefined;
    this.#end(undefined);
    return done;
  }

  [Symbol.asyncIterator](): this {
    return this;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.return();
  }

  async #step(): Promise<IteratorResult<T, undefined>> {
    const result = this.#isOver ? undefined : await this.#read();
    const failure = this.#failure;
    this.#failure = undefined;
    if (failure !== undefined) throw failure.error;
    return result === undefined || this.#isOver ? done : result;
  }

  /** Resolves to undefined if the reader ends first. */
  #read(): Promise<IteratorYieldResult<T> | undefined> {
    return new Promise((resolve) => {
      this.#endStep = () => resolve(undefined);
      this.#source.next().then(
        (value) => resolve({ done: false, value }),
        (error: unknown) => this.#end({ error }),
      );
    });
  }

  #end(failure: { readonly error: unknown } | undefined): void {
    if (this.#isOver) return;
    this.#isOver = true;
    this.#failure = failure;
    this.#source.close();
    this.#forgetSignal?.();
    this.#endStep?.();
  }
}
