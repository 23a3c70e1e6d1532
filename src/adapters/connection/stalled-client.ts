// A client that does not read would keep the lock of its handler.

import { Socket } from 'node:net';
import { fieldOf } from '../../platform/index.ts';
import { type HttpCaller, patienceMs, streamOf } from './disconnect.ts';
import { outputOf } from './output.ts';

/** How long a client may take for these waiting bytes. Only whole writes show progress, so it gets their time at 30 kB/s too. */
export const stalledMs = (bytes: number): number => patienceMs + Math.floor(bytes / 30);

const checkMs = 1_000;

/** Cuts the answer off if its client takes none of it for `stalledMs`. Clear the timer to end the watch. */
export function limitStall(caller: HttpCaller, warn: (text: string) => void): NodeJS.Timeout | undefined {
  const { response, socket } = caller;
  // Adapters for serverless functions have no real socket, and those of Deno can hide both progress and a cut.
  const sink = streamOf(caller) ?? (socket instanceof Socket && !('deno' in process.versions) ? socket : undefined);
  if (sink === undefined) return undefined;
  const output = outputOf(caller);
  let [stepsBefore, bytesBefore, idleMs, isAsking] = [0, 0, 0, false];
  const timer = setInterval(() => {
    if (sink.destroyed || response.writableFinished) return clearInterval(timer);
    const bytes = response.writableCorked ? 0 : response.writableLength;
    // A pipelined response keeps its data until the earlier ones are sent, so their progress counts.
    const steps = output.steps + (response.socket === null ? Number(socket?.bytesWritten) - sink.writableLength : 0);
    const isStalled = bytesBefore > 0 && bytes >= bytesBefore && steps === stepsBefore;
    idleMs = isStalled ? idleMs + checkMs : 0;
    [stepsBefore, bytesBefore] = [steps, bytes];
    if (!isAsking && sink.writable && sink.writableLength > 0) {
      isAsking = true;
      // This sends nothing, and calls back when all earlier writes are taken.
      sink.write('', () => ([isAsking, output.steps] = [false, output.steps + 1]));
    }
    if (idleMs < stalledMs(Math.max(bytes, sink.writableLength))) return;
    clearInterval(timer);
    const text = `a connection has taken no data for ${patienceMs / 1_000} s under a lock`;
    cut(caller, new Error(text));
    warn(`${text}: ${sink.destroyed ? 'ending it' : 'it stays open, because a cut answer would look complete'}`);
  }, checkMs).unref();
  return timer;
}

/** The client must notice the cut. Without HTTP/2, chunks or a length, an answer looks complete when its connection ends. */
function cut(caller: HttpCaller, error: Error): void {
  const { response, socket } = caller;
  if (streamOf(caller) !== undefined) return void streamOf(caller)?.destroy(error);
  const hasLength = outputOf(caller).hasLength || response.hasHeader('content-length');
  if (hasLength || fieldOf(response, 'chunkedEncoding') === true) return void socket?.destroy();
  try {
    socket?.resetAndDestroy();
  } catch {
    // TLS and Unix sockets have no reset.
  }
}
