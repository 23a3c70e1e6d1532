import { whenDisconnected } from '../disconnect.ts';
import { followWebStream, notReadInTime, stopUnlessRead, type WebStreamResult } from '../lazy-result.ts';
import type { RequestLock } from '../request-lock.ts';
import { cutOff } from '../unfinished-work.ts';
import { WebReader } from '../web-reader.ts';

/**
 * How long a reader may leave the next chunk unasked for, in milliseconds. A pipe that a middleware has dropped, or a server
 * whose client has left unnoticed, never asks again and tells nobody. A shorter time would cut off slow clients.
 */
const stalledMs = 60_000;

/** A server asks for the next chunk when it has sent the last. So with one large chunk, a slow client would look stalled. */
const sliceBytesMax = 64 * 1_024;

/** Follows the body of a response, and releases the lock when its work has ended. */
export function holdForBody(source: ReadableStream, lock: RequestLock, request: Request): WebStreamResult {
  let stall: NodeJS.Timeout | undefined;
  let isOver = false;
  const warnOfReader = (): void => lock.warn('nobody reads the body of the response: giving up the lock');
  const giveUp = (): void => {
    warnOfReader();
    body.stop(notReadInTime());
  };
  const onRead = (isWaiting: boolean): void => {
    clearTimeout(stall);
    if (!isWaiting && !isOver) stall = setTimeout(giveUp, stalledMs).unref();
  };
  const body = followWebStream(new WebReader(source, sliceBytesMax), onRead);
  onRead(false);
  // A server does not always cancel a body whose client has left, above all if it left before the handler returned.
  const forgetClient = whenDisconnected(request.signal, () => body.stop(new Error('the client has left')));
  const forgetReader = stopUnlessRead(body, warnOfReader);

  void Promise.race([body.ended, body.cancelling]).then(async () => {
    isOver = true;
    clearTimeout(stall);
    forgetClient();
    forgetReader();
    await lock.outlast(body.ended);
    if (!body.isComplete()) lock.doubt(cutOff);
    await lock.release();
  });
  return body;
}
