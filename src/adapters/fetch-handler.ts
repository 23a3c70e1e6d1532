import { afterEffect } from '../api/locks/index.ts';
import { wrongType } from '../errors.ts';
import { whenDisconnected } from './disconnect.ts';
import { followWebStream, isResponse, stopUnlessRead, type WebStreamResult } from './lazy-result.ts';
import { neutralized } from './neutral-error.ts';
import { chosenStatus } from './route-lock.ts';
import { neutralAnswer, type RequestLock } from './wrapped-handler.ts';

/** Calls a handler of the Fetch standard, and releases its lock when the body of its response has ended. */
export async function runHandler(handler: () => unknown, lock: RequestLock, request: Request): Promise<Response> {
  let response: Response;
  let head: ResponseInit;
  try {
    response = checkResponse(await handler());
    // Bun derives the content type from the body, but only until that has been read as a stream.
    head = { status: response.status, statusText: response.statusText, headers: response.headers };
    if (response.bodyUsed || response.body?.locked === true)
      throw wrongType('the body of this Response has a reader already: return a new Response for each request');
  } catch (error) {
    const loss = await lock.release();
    if (loss !== undefined && error === loss) return neutralResponse(500);
    throw neutralized(afterEffect(error), chosenStatus(error));
  }
  if (response.body === null) return (await lock.release()) === undefined ? response : neutralResponse(500);

  const body = followWebStream(response.body);
  void holdFor(body, lock, request).then(() => lock.release());
  const isLost = lock.loss !== undefined;
  // Frameworks drop the body of an answer to HEAD, and do not cancel it.
  if (!isLost && request.method !== 'HEAD') return new Response(body.value, head);
  body.stop();
  return isLost ? neutralResponse(500) : new Response(null, head);
}

export function neutralResponse(status: number): Response {
  const { text, ...head } = neutralAnswer(status);
  return new Response(text, head);
}

function checkResponse(value: unknown): Response {
  if (isResponse(value)) return value;
  throw wrongType(`a handler under withLock must return a Response, not ${value === null ? 'null' : typeof value}`);
}

/** Resolves when the work of the body has ended. */
async function holdFor(body: WebStreamResult, lock: RequestLock, request: Request): Promise<void> {
  // A server does not always cancel a body whose client has left, above all if it left before the handler returned.
  const forgetClient = whenDisconnected(request.signal, () => body.stop(new Error('the client has left')));
  const forgetReader = stopUnlessRead(body, () =>
    lock.warn('nobody reads the body of the response: releasing the lock'),
  );
  await Promise.race([body.ended, body.cancelling]);
  forgetClient();
  forgetReader();
  await lock.outlast(body.ended);
}
