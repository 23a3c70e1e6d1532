import { afterEffect, checkWorkResult } from '../../api/locks/index.ts';
import { wrongType } from '../../errors.ts';
import { isAbortOf } from '../../platform/index.ts';
import { chosenStatus, neutralized } from '../refusals/neutral-error.ts';
import { isResponse } from '../results/lazy-result.ts';
import { headOf } from '../results/response-head.ts';
import type { RequestLock } from '../routes/request-lock.ts';
import { holdForBody } from './body.ts';

/** Calls a handler of the Fetch standard, and releases its lock when the body of its response has ended. `failure` answers a loss. */
export async function runHandler(
  handler: () => unknown,
  lock: RequestLock,
  request: Request,
  failure: () => Response,
): Promise<Response> {
  let response: Response;
  let head: ResponseInit;
  try {
    response = checkResponse(checkWorkResult(await handler(), 'a handler'));
    // Bun derives the content type from the body, but only until that has been read as a stream.
    head = headOf(response);
    if (response.bodyUsed || response.body?.locked === true)
      throw wrongType('the body of this Response has a reader already: return a new Response for each request');
  } catch (error) {
    lock.fail(error);
    const loss = await lock.release();
    if (loss === undefined) throw neutralized(afterEffect(error), chosenStatus(error));
    // Frameworks turn some thrown values into a success, as Next.js does for `redirect`.
    if (error !== loss && !isAbortOf(lock.handle.signal, error))
      lock.log('error', 'a handler has thrown after the loss of its lock', error);
    return failure();
  }
  if (response.body === null) return (await lock.release()) === undefined ? response : failure();

  const body = holdForBody(response.body, lock, request);
  const isLost = lock.loss !== undefined;
  // Frameworks drop the body of an answer to HEAD, and do not cancel it.
  if (!isLost && request.method !== 'HEAD') return new Response(body.value, head);
  body.stop();
  return isLost ? failure() : new Response(null, head);
}

function checkResponse(value: unknown): Response {
  if (isResponse(value)) return value;
  throw wrongType(`a handler under withLock must return a Response, not ${value === null ? 'null' : typeof value}`);
}
