import type { OutgoingHttpHeaders, ServerResponse } from 'node:http';
import { inPlaceOf } from '../connection/intercepted.ts';
import { neutralAnswer } from '../refusals/refusal.ts';

/**
 * Answers with 500 if `failure` returns an error at the first output of a handler of Express. Its writes then fail with that
 * error. An error handler cannot give that answer, because it would share the response with a handler that goes on writing.
 */
export function replaceAnswerIf(
  response: ServerResponse,
  failure: () => Error | undefined,
  onReplaced: (error: Error) => void,
): void {
  const headersBefore = response.getHeaders();
  const { end, write, writeHead } = response;
  const { status, headers, body } = neutralAnswer(500);
  let isOpen = !response.headersSent;
  let error: Error | undefined;

  const isReplaced = (): boolean => {
    if (!isOpen) return error !== undefined;
    isOpen = false;
    error = failure();
    if (error === undefined) return false;
    resetHead(response, status, { ...headersBefore, ...headers });
    Reflect.apply(end, response, [body]);
    // Otherwise a `pipeline`, whether it runs or begins later, takes the end of this answer for its own and waits for ever.
    Object.defineProperty(response, 'writableErrored', { value: error, configurable: true });
    response.on('error', () => undefined).emit('error', error);
    onReplaced(error);
    return true;
  };
  const unlessReplaced = <F extends (...args: never) => unknown>(
    method: F,
    refuse: (args: readonly unknown[]) => unknown,
  ): F =>
    inPlaceOf(method, function (...args) {
      return isReplaced() ? refuse(args) : Reflect.apply(method, this, args);
    });
  const refuseOutput = (args: readonly unknown[]): ServerResponse => {
    const callback = args.at(-1);
    if (typeof callback === 'function') process.nextTick(callback, error);
    return response;
  };

  response.end = unlessReplaced(end, refuseOutput);
  response.write = unlessReplaced(write, (args) => {
    refuseOutput(args);
    // As Node.js does for a write after the end.
    process.nextTick(() => response.emit('error', error));
    return false;
  });
  // The `end` of the replacement calls this too, and does so later if a middleware delays it.
  response.writeHead = unlessReplaced(writeHead, () =>
    response.headersSent ? response : Reflect.apply(writeHead, response, [status]),
  );
}

function resetHead(response: ServerResponse, status: number, headers: OutgoingHttpHeaders): void {
  for (const name of response.getHeaderNames()) response.removeHeader(name);
  for (const [name, value] of Object.entries(headers)) if (value !== undefined) response.setHeader(name, value);
  response.statusCode = status;
  response.statusMessage = '';
}
