import type { ServerResponse } from 'node:http';
import { afterEffect, checkWorkResult } from '../../api/locks/index.ts';
import { errorsIn, fieldOf } from '../../platform/index.ts';
import type { HttpCaller } from '../connection/disconnect.ts';
import { chosenStatus, neutralError, neutralized } from '../refusals/neutral-error.ts';
import type { RequestLock } from '../routes/request-lock.ts';
import { WatchedResponse } from '../routes/watched-response.ts';
import { replaceAnswerIf } from './replaced-answer.ts';

type Next = (error?: unknown) => void;

interface Route extends HttpCaller {
  readonly response: ServerResponse;
  readonly next: Next;
}

/** Calls a handler of Express, and releases its lock when its work has ended. Errors of the handler go to `next`. */
export async function runHandler(handler: (next: Next) => unknown, lock: RequestLock, route: Route): Promise<void> {
  const { response, next } = route;
  let isPassedOn = false;
  let writeError: Error | undefined;
  const watched = new WatchedResponse(route, lock, nameOf(route));
  const failure = (): Error | undefined => {
    const loss = isPassedOn ? undefined : lock.loss;
    return loss && neutralError(loss);
  };
  replaceAnswerIf(response, failure, (error) => {
    writeError = error;
    watched.noteAnswer();
  });

  const passOn: Next = (value) => {
    isPassedOn = true;
    watched.noteAnswer();
    const { loss } = lock;
    const isSuccess = !value || value === 'route' || value === 'router';
    if (!isSuccess) lock.fail(value);
    // Later handlers would report a success.
    if (loss !== undefined && isSuccess && !response.headersSent) next(neutralError(loss));
    else if (loss !== undefined && errorsIn(value).includes(loss)) next(neutralError(loss, 500, value));
    else next(neutralized(value, chosenStatus(value, response.statusCode)));
  };

  try {
    checkWorkResult(await watched.call(() => handler(passOn)), 'a handler');
  } catch (error) {
    lock.fail(error);
    await watched.conclude();
    await lock.release();
    // The client has its answer, and the loss is logged. Express would close the connection.
    if (writeError !== undefined && error === writeError) return;
    return passOn(afterEffect(error) || new Error('the handler has thrown a value that is not an error'));
  }
  await watched.awaitAnswer();
  await watched.conclude();
  await lock.release();
}

/** A handler of `app.use` has no route, and the query of its URL could be secret. */
function nameOf({ request }: Route): string {
  const path = fieldOf(fieldOf(request, 'route'), 'path') ?? request.url?.split('?')[0];
  return `${request.method} ${fieldOf(request, 'baseUrl') ?? ''}${path}`;
}
