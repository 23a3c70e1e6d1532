import { whenDisconnected } from '../connection/disconnect.ts';
import { stalledMs } from '../connection/stalled-client.ts';
import { followWebStream, type LazyResult, stopUnlessRead, stopUnread } from '../results/lazy-result.ts';
import { WebReader } from '../results/web-reader.ts';
import type { RequestLock } from '../routes/request-lock.ts';
import { cutOff } from '../routes/unfinished-work.ts';

/** Follows the body of a response, and releases the lock when its work has ended. */
export function holdForBody(source: ReadableStream, lock: RequestLock, request: Request): LazyResult<ReadableStream> {
  let stall: NodeJS.Timeout | undefined;
  let [isOver, isWaiting, largestBytes] = [false, false, -1];
  const warnOfReader = (): void => lock.warn('nobody reads the body of the response: giving up the lock');
  // A pipe that a middleware has dropped, or a server whose client is stalled, never asks again and tells nobody.
  const onRead = (bytes?: number): void => {
    isWaiting = bytes === undefined;
    if (bytes === undefined || isOver) return;
    // The largest chunk counts, because a server can take the next one before it has sent that.
    if (bytes <= largestBytes) return void stall?.refresh();
    largestBytes = bytes;
    clearTimeout(stall);
    stall = setTimeout(() => isWaiting || stopUnread(body, warnOfReader), stalledMs(bytes)).unref();
  };
  const reader = new WebReader(source);
  const body = followWebStream(reader, onRead);
  // Reading can start work, which needs the lock and a receiver.
  if (lock.loss === undefined && request.method !== 'HEAD' && !request.signal.aborted) reader.readAhead();
  onRead(0);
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
