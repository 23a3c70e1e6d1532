import { whenDisconnected } from '../connection/disconnect.ts';
import { sliceBytesMax, stalledMs } from '../connection/stalled-client.ts';
import { followWebStream, notReadInTime, stopUnlessRead, type WebStreamResult } from '../results/lazy-result.ts';
import { WebReader } from '../results/web-reader.ts';
import type { RequestLock } from '../routes/request-lock.ts';
import { cutOff } from '../routes/unfinished-work.ts';

/** Follows the body of a response, and releases the lock when its work has ended. */
export function holdForBody(source: ReadableStream, lock: RequestLock, request: Request): WebStreamResult {
  let stall: NodeJS.Timeout | undefined;
  let isOver = false;
  const warnOfReader = (): void => lock.warn('nobody reads the body of the response: giving up the lock');
  const giveUp = (): void => {
    warnOfReader();
    body.stop(notReadInTime());
  };
  // A pipe that a middleware has dropped, or a server whose client is stalled, never asks again and tells nobody.
  const onRead = (isWaiting: boolean): void => {
    clearTimeout(stall);
    if (!isWaiting && !isOver) stall = setTimeout(giveUp, stalledMs).unref();
  };
  const reader = new WebReader(source, sliceBytesMax);
  const body = followWebStream(reader, onRead);
  // Reading can start work, which needs the lock and a receiver.
  if (lock.loss === undefined && request.method !== 'HEAD' && !request.signal.aborted) reader.readAhead();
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
