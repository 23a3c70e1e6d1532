import type { ServerResponse } from 'node:http';
import { checkWorkResult } from '../api/locks/index.ts';
import { codeOf, errorsIn } from '../platform/index.ts';
import { type HttpCaller, whenDisconnected } from './disconnect.ts';
import { intercepted } from './intercepted.ts';
import { latch } from './lazy-result.ts';
import { neutralError, neutralized } from './neutral-error.ts';
import { replaceAnswerIf } from './replaced-answer.ts';
import type { RequestLock } from './request-lock.ts';
import { afterHandler, chosenStatus } from './route-lock.ts';
import { WatchedResponse } from './watched-response.ts';

type Next = (error?: unknown) => void;

interface Route extends HttpCaller {
  readonly response: ServerResponse & { sendFile?: (...args: never) => unknown };
  readonly next: Next;
}

/** Calls a handler of Express, and releases its lock when its work has ended. Errors of the handler go to `next`. */
export async function runHandler(handler: (next: Next) => unknown, lock: RequestLock, route: Route): Promise<void> {
  const { response, next } = route;
  let isPassedOn = false;
  let writeError: Error | undefined;
  const watched = new WatchedResponse(route, lock);
  watchFiles(response, watched);
  const failure = (): Error | undefined => {
    const loss = isPassedOn ? undefined : lock.loss;
    return loss && neutralError(loss);
  };
  replaceAnswerIf(response, failure, (error) => {
    writeError = error;
    watched.noteAnswer();
  });
  const release = async (): Promise<void> => {
    await watched.outlastSources();
    await lock.release();
  };

  const passOn: Next = (value) => {
    isPassedOn = true;
    watched.noteAnswer();
    const { loss } = lock;
    const isSuccess = !value || value === 'route' || value === 'router';
    // Later handlers would report a success.
    if (loss !== undefined && isSuccess && !response.headersSent) next(neutralError(loss));
    else if (loss !== undefined && errorsIn(value).includes(loss)) next(neutralError(loss, 500, value));
    else next(neutralized(value, chosenStatus(value, response.statusCode)));
  };

  try {
    checkWorkResult(await handler(passOn), 'a handler');
  } catch (error) {
    await release();
    // The client has its answer, and the loss is logged. Express would close the connection.
    if (writeError !== undefined && error === writeError) return;
    return passOn(afterHandler(error) || new Error('the handler has thrown a value that is not an error'));
  }
  await answered(watched, route);
  await release();
}

/**
 * After a disconnect, Express can drop a file without any output, and without calling `next`. That counts as an answer that has
 * begun. Any other failure of `sendFile` is left to its callback, which may go on working.
 */
function watchFiles(response: Route['response'], watched: WatchedResponse): void {
  if (response.sendFile === undefined) return;
  const watching =
    (callback: CallableFunction) =>
    (...args: readonly unknown[]): void => {
      const result: unknown = Reflect.apply(callback, undefined, args);
      if (codeOf(args[0]) === 'ECONNABORTED') void Promise.resolve(result).finally(() => watched.noteOutput());
    };
  response.sendFile = intercepted(response.sendFile, (args) =>
    args.some((arg) => typeof arg === 'function')
      ? args.map((arg) => (typeof arg === 'function' ? watching(arg) : arg))
      : watched.noteOutput(),
  );
}

async function answered(watched: WatchedResponse, route: Route): Promise<void> {
  if (watched.isAnswered) return;
  const left = latch();
  const forget = whenDisconnected(route, left.open);
  await Promise.race([watched.over, left.opened]);
  forget();
  await watched.outliveClient();
}
