import { BaseExceptionFilter } from '@nestjs/core';
import { type LockHandle, lockErrorIn } from '../../api/locks/index.ts';
import type { LockLostError } from '../../errors.ts';
import { type ClientWatch, watchClient } from '../connection/client-watch.ts';
import { whileConnected } from '../connection/disconnect.ts';
import { repeatClose } from '../connection/missed-close.ts';
import { neutralError, neutralized } from '../refusals/neutral-error.ts';
import { refusalStatusOf } from '../refusals/refusal.ts';
import { type LazyResult, stopUnlessRead } from '../results/lazy-result.ts';
import type { RouteWait } from '../routes/route-lock.ts';
import { cutOff, endsInTime, giveUp, isGivenUp, notStoppedText, stuckStream } from '../routes/unfinished-work.ts';
import { currentLock, runUnder } from './current-lock.ts';
import { currentCaller } from './http-callers.ts';
import { followNestResult, type NestResult } from './nest-results.ts';
import type { HoldfastRuntime } from './runtime.ts';

/** A call of a method with `@WithLock`. */
export interface LockedCall extends RouteWait {
  readonly runtime: HoldfastRuntime;
  readonly nameOf: () => string;
}

/**
 * Runs `method` under the lock, and settles like `use`. A lazy result is handed to the caller at once, because its work needs
 * a reader. It keeps the lock until it has ended.
 */
export function callUnderLock(call: LockedCall, method: () => unknown): Promise<unknown> {
  const { runtime, nameOf, options } = call;
  const isNested = currentLock()?.isHeld === true;
  const waits = isNested ? runtime.nestedWaits : runtime.waits;
  const requester = currentCaller();
  // Under another lock, work has begun.
  const caller = call.cancelOnDisconnect && !isNested ? requester : undefined;
  const settled = new Promise<unknown>((resolve, reject) => {
    let hasBegun = false;
    let handedOut: NestResult | undefined;
    let isLossKnown = false;
    let client: ClientWatch | undefined;
    const work = async (handle: LockHandle): Promise<unknown> => {
      hasBegun = true;
      // Work that a request leaves running after its answer does not wait for the client.
      if (requester?.response.finished === false)
        client = watchClient(requester, (text) => runtime.logger.warn(`${text} (${JSON.stringify(handle.name)})`));
      const value = await method();
      client?.noteSettled();
      const again = (source: unknown): Promise<unknown> =>
        callUnderLock({ ...call, nameOf: () => handle.name }, () => source);
      const lazy = followNestResult(value, again, (error) => handle.abortWork({ error }));
      if (lazy === undefined) return value;
      // Its work must not begin without the lock. `use` rejects with the loss.
      if (handle.loss !== undefined) {
        lazy.stop();
        return await outlast(lazy, handle, runtime);
      }
      handedOut = lazy;
      // The code that sends the result must hear of a client that has left already.
      if (requester !== undefined) repeatClose(requester);
      resolve(lazy.value);
      void runtime.keep(
        'lazyResults',
        used.catch(() => undefined),
      );
      isLossKnown = (await holdFor(lazy, handle, runtime)) || isGivenUp(handle);
      return undefined;
    };
    const use = (given: AbortSignal | undefined): Promise<unknown> =>
      waits.run(given, async (signal) =>
        runtime.provider
          .createLock(nameOf())
          .use({ ...options, signal }, (handle) => runUnder(handle, () => work(handle).finally(() => client?.end()))),
      );
    const used = caller === undefined ? use(options.signal) : whileConnected(caller, options.signal, use);
    const succeed = (value: unknown): void => {
      resolve(value);
      handedOut?.conclude?.(undefined);
    };
    used.then(succeed, (error: unknown) => {
      if (handedOut === undefined) return reject(hasBegun ? error : withStatus(error, isNested));
      if (isLossKnown || handedOut.conclude?.(neutralized(error)) === true) return;
      runtime.logger.error(error, 'a lock was lost before the result of its method had ended');
    });
  });
  return runtime.keep('calls', settled);
}

/** Resolves when the result has ended: with true if the result itself tells its reader of a loss. */
async function holdFor(lazy: LazyResult, handle: LockHandle, runtime: HoldfastRuntime): Promise<boolean> {
  let isTold = false;
  const onLost = (loss: LockLostError): void => {
    isTold = lazy.hasReader() && lazy.ignoresErrors?.() !== true;
    // Nest can send the message of an error in a stream to the HTTP caller.
    lazy.stop(neutralError(loss));
  };
  handle.on('lost', onLost);
  const text = `nobody reads the result of a method with @WithLock, so its lock ${JSON.stringify(handle.name)} ends`;
  const forgetReader = stopUnlessRead(lazy, () => runtime.logger.warn(text));
  await Promise.race([lazy.ended, lazy.cancelling]);
  forgetReader();
  handle.off('lost', onLost);
  await outlast(lazy, handle, runtime);
  return isTold;
}

/** Waits for a result that has ended or was asked to. If its work may go on, the hold ends as a loss. */
async function outlast(lazy: LazyResult, handle: LockHandle, { logger }: HoldfastRuntime): Promise<void> {
  const hasStopped = await endsInTime(lazy.ended);
  if (!hasStopped) logger.warn(`${notStoppedText} ${JSON.stringify(handle.name)}`);
  if (!lazy.isComplete()) giveUp(handle, hasStopped ? cutOff : stuckStream);
}

/** Newer versions of Nest send only the text of the status for an error with `expose: false`. Older ones send the message. */
const hidesMessages = 'getHttpErrorMessage' in BaseExceptionFilter.prototype;

/** Lets Nest answer a request that did not get its lock with 503 or 400. For other errors it says no more than 500. */
function withStatus(thrown: unknown, isNested: boolean): unknown {
  const error = lockErrorIn(thrown);
  if (error === undefined) return thrown;
  const status = refusalStatusOf(error);
  // The name of an inner lock comes from the application, not from the request.
  if (status === 500 || (isNested && status === 400)) return thrown;
  return hidesMessages && thrown === error
    ? Object.assign(error, { status, statusCode: status, expose: false })
    : neutralError(error, status, thrown);
}
