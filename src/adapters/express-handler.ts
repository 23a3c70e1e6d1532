import type { IncomingMessage, OutgoingHttpHeaders, ServerResponse } from 'node:http';
import type { Readable } from 'node:stream';
import { finished } from 'node:stream/promises';
import { afterEffect } from '../api/locks/index.ts';
import { codeOf } from '../platform/index.ts';
import { whenDisconnected } from './disconnect.ts';
import { latch } from './lazy-result.ts';
import { closeWithConnection, isDestroyedWithConnection, repeatClose } from './missed-close.ts';
import { neutralError, neutralized } from './neutral-error.ts';
import { chosenStatus } from './route-lock.ts';
import { intercepted, WatchedResponse } from './watched-response.ts';
import { neutralAnswer, type RequestLock } from './wrapped-handler.ts';

type Next = (error?: unknown) => void;

interface Route {
  readonly request: IncomingMessage;
  readonly response: ServerResponse & { sendFile?: (...args: never) => unknown };
  readonly next: Next;
}

/** Calls a handler of Express, and releases its lock when its work has ended. It never rejects. */
export async function runHandler(handler: (next: Next) => unknown, lock: RequestLock, route: Route): Promise<void> {
  const { response, next } = route;
  let isPassedOn = false;
  closeWithConnection(route);
  repeatClose(route);
  const watched = new WatchedResponse(response, () =>
    lock.warn('the client has left and the response was not ended: releasing the lock'),
  );
  // `pipeline` also destroys a response, possibly while its source still works. So that is no answer. Node.js destroys
  // that of a pipelined request whose client has left, which is not even output.
  response.destroy = intercepted(response.destroy, ([error]) =>
    isDestroyedWithConnection(route, error) ? undefined : watched.noteOutput(),
  );
  watchFiles(response, watched);
  replaceAnswerIf(response, () => !isPassedOn && lock.loss !== undefined, watched);
  const sources = new Set<Readable>();
  response.on('pipe', (source) => sources.add(source));
  const release = async (): Promise<void> => {
    // After a disconnect, the handler can end when its `pipeline` has only asked the source to stop.
    const stopping = [...sources].filter(({ destroyed, closed }) => destroyed && !closed);
    if (stopping.length > 0) await lock.outlast(Promise.allSettled(stopping.map((source) => finished(source))));
    await lock.release();
  };

  const passOn: Next = (value) => {
    isPassedOn = true;
    watched.noteAnswer();
    const { loss } = lock;
    const isSuccess = !value || value === 'route' || value === 'router';
    // Later handlers would report a success.
    if (loss !== undefined && (value === loss || (isSuccess && !response.headersSent))) next(neutralError(loss));
    else next(neutralized(value, chosenStatus(value, response.statusCode)));
  };

  try {
    await handler(passOn);
  } catch (error) {
    await release();
    return passOn(afterEffect(error) || new Error('the handler has thrown a value that is not an error'));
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

/**
 * Answers with 500 if `isLost` holds at the first output of the handler, and then drops its output. An error handler cannot
 * give that answer, because it would share the response with a handler that goes on writing.
 */
function replaceAnswerIf(response: ServerResponse, isLost: () => boolean, watched: WatchedResponse): void {
  const headersBefore = response.getHeaders();
  const { end, write, writeHead } = response;
  const { status, headers, text } = neutralAnswer(500);
  let state: 'open' | 'begun' | 'replaced' = response.headersSent ? 'begun' : 'open';

  const isReplaced = (): boolean => {
    if (state !== 'open') return state === 'replaced';
    state = isLost() ? 'replaced' : 'begun';
    if (state === 'begun') return false;
    resetHead(response, status, { ...headersBefore, ...headers });
    Reflect.apply(end, response, [text]);
    watched.noteAnswer();
    return true;
  };
  const unlessReplaced = <F extends (...args: never) => unknown>(method: F, result: unknown): F =>
    new Proxy(method, {
      apply: (target, receiver, args: readonly unknown[]) => {
        if (!isReplaced()) return Reflect.apply(target, receiver, args);
        const callback = args.at(-1);
        if (typeof callback === 'function') process.nextTick(callback);
        return result;
      },
    });

  response.end = unlessReplaced(end, response);
  response.write = unlessReplaced(write, true);
  response.writeHead = new Proxy(writeHead, {
    apply: (target, receiver, args) => {
      if (!isReplaced()) return Reflect.apply(target, receiver, args);
      // The `end` of the replacement calls this too, and does so later if a middleware delays it.
      return response.headersSent ? response : Reflect.apply(target, receiver, [status]);
    },
  });
}

function resetHead(response: ServerResponse, status: number, headers: OutgoingHttpHeaders): void {
  for (const name of response.getHeaderNames()) response.removeHeader(name);
  for (const [name, value] of Object.entries(headers)) if (value !== undefined) response.setHeader(name, value);
  response.statusCode = status;
  response.statusMessage = '';
}
