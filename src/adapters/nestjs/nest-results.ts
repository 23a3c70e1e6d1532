import { Writable } from 'node:stream';
import { finished } from 'node:stream/promises';
import { types } from 'node:util';
import { StreamableFile } from '@nestjs/common';
import { isObservable, lastValueFrom, Observable, type Subscriber, type Subscription } from 'rxjs';
import { checkWork, checkWorkResult } from '../../api/locks/index.ts';
import { bindContext } from '../../platform/index.ts';
import { chosenStatus, neutralized } from '../refusals/neutral-error.ts';
import { followResult, isNodeStream, isResponse, type LazyResult } from '../results/lazy-result.ts';

export interface NestResult extends LazyResult {
  /**
   * For a result that can withhold its end until the release, which may still find that the lock was lost. Ends it, with the
   * error if there is one. False if no reader is left.
   */
  conclude?(error: unknown): boolean;
}

/** Throws a TypeError for a synchronous generator method. Only an async generator is a lazy result. */
export function checkMethod(method: unknown, name: string): void {
  if (!types.isAsyncFunction(method)) checkWork(method, `the method ${name}`);
}

/**
 * Follows the result of a method if it is lazy. `again` takes the lock anew for a further subscription to an Observable,
 * which repeats its work. `onThrow` gets the error of an Observable or generator, before it has ended.
 */
export function followNestResult(
  value: unknown,
  again: (source: Observable<unknown>) => Promise<unknown>,
  onThrow: (error: unknown) => void,
): NestResult | undefined {
  if (isObservable(value)) return followObservable(value, again, onThrow);
  if (value instanceof StreamableFile) {
    const stream = followResult(value.getStream());
    return stream && { ...stream, value };
  }
  // Reading the answer of `fetch` starts no work, and many callers only look at its status.
  return isResponse(value) && value.type !== 'default' ? undefined : followResult(value, onThrow);
}

/** Does the work of a lazy result that nobody will read, as that of a scheduled method. Resolves with its last value. */
export async function consume(result: unknown): Promise<unknown> {
  if (isObservable(result)) return lastValueFrom(result, { defaultValue: undefined });
  const source = result instanceof StreamableFile ? result.getStream() : isResponse(result) ? result.body : result;
  if (isNodeStream(source)) await finished(source.readableFlowing === null ? source.resume() : source);
  // As `pipe` returns it.
  else if (source instanceof Writable) await finished(source);
  else if (isAsyncIterable(source)) for await (const _chunk of source);
  else checkWorkResult(source, 'a scheduled method');
  return result;
}

const isAsyncIterable = (value: unknown): value is AsyncIterable<unknown> => Symbol.asyncIterator in Object(value);

function followObservable(
  source: Observable<unknown>,
  again: (source: Observable<unknown>) => Promise<unknown>,
  onThrow: (error: unknown) => void,
): NestResult {
  const { promise: ended, resolve: end } = Promise.withResolvers<void>();
  /** The subscriber that runs under this hold. */
  let first: Subscriber<unknown> | undefined;
  let isStopped = false;
  // Unsubscribing does not stop a promise within the source.
  let isComplete = false;
  const subscribe = bindContext(
    (subscriber: Subscriber<unknown>): Subscription =>
      source.subscribe({
        next: (each) => subscriber.next(each),
        error: (error) => {
          isComplete = true;
          onThrow(error);
          // For server-sent events, Nest sends the message to the HTTP caller.
          subscriber.error(neutralized(error, chosenStatus(error)));
        },
        complete: () => {
          isComplete = true;
          end();
        },
      }),
  );
  const value = new Observable<unknown>((subscriber) => {
    if (first !== undefined || isStopped) return subscribeLater(again(source), subscriber);
    first = subscriber;
    if (!subscriber.closed) subscriber.add(subscribe(subscriber));
    subscriber.add(end);
  });
  const hasReader = (): boolean => first?.closed === false;
  const stop = (error?: Error): void => {
    isStopped = true;
    first?.error(error);
    end();
  };
  const conclude = (error: unknown): boolean => {
    if (!hasReader()) return false;
    if (error === undefined) first?.complete();
    else first?.error(error);
    return true;
  };
  return { value, ended, cancelling: ended, isComplete: () => isComplete, hasReader, stop, conclude };
}

function subscribeLater(locked: Promise<unknown>, subscriber: Subscriber<unknown>): void {
  // For a subscriber that has left, this does no work, and releases the lock.
  locked.then(
    (result) => isObservable(result) && result.subscribe(subscriber),
    (error: unknown) => subscriber.error(error),
  );
}
