// A client that does not read would keep the lock of its handler.

import { Socket } from 'node:net';
import type { Writable } from 'node:stream';
import { types } from 'node:util';
import { fieldOf } from '../../platform/index.ts';
import { type HttpCaller, streamOf } from './disconnect.ts';
import { intercepted } from './intercepted.ts';

/** How long a client may take nothing of an answer, in milliseconds. */
export const stalledMs = 60_000;

/** Where only whole chunks show progress, larger ones are sent in slices. Otherwise a slow client would look stalled. */
export const sliceBytesMax: number = 64 * 1_024;

const checkMs = 1_000;

/** Ends the connection if it has data to take, and takes nothing for `stalledMs`. Returns a function that ends the watch. */
export function limitStall(caller: HttpCaller, warn: (text: string) => void): () => void {
  const stream = streamOf(caller);
  const sink = stream ?? caller.socket;
  // Adapters for serverless functions have no real socket.
  if (sink === undefined || (stream === undefined && !(sink instanceof Socket))) return () => undefined;
  const progress = stream === undefined ? () => bytesTaken(sink) : slicesTaken.getOrInsertComputed(stream, countSlices);
  let [before, idleMs] = [Number.NaN, 0];
  const timer = setInterval(() => {
    if (sink.destroyed) return clearInterval(timer);
    const now = progress();
    // A pipelined response keeps its data to itself.
    const hasData = !caller.response.writableCorked && sink.writableLength + caller.response.writableLength > 0;
    idleMs = now === before && hasData ? idleMs + checkMs : 0;
    before = now;
    if (idleMs < stalledMs) return;
    const text = `a connection has taken no data for ${stalledMs / 1_000} s under a lock: ending it`;
    warn(text);
    // Without an error, a client of HTTP/2 would take the answer for complete.
    sink.destroy(stream && new Error(text));
  }, checkMs).unref();
  return () => clearInterval(timer);
}

/**
 * What the system has accepted, also of a write that is under way. Only the handle of the socket knows that, which with TLS is
 * the parent. NaN in a runtime without such handles, which so never looks stalled.
 */
function bytesTaken(socket: Writable): number {
  const handle = fieldOf(socket, '_handle');
  const plain = fieldOf(handle, '_parent') ?? handle;
  return Number(fieldOf(plain, 'bytesWritten')) - Number(fieldOf(plain, 'writeQueueSize'));
}

/** A request can hold several locks. */
const slicesTaken = new WeakMap<Writable, () => number>();

/** A stream of HTTP/2 shares its socket, and shows progress only by beginning its next write. So its writes must be small. */
function countSlices(stream: Writable): () => number {
  let count = 0;
  const counted = (): undefined => {
    count += 1;
  };
  const writev = stream._writev && intercepted(stream._writev, counted);
  stream._write = intercepted(stream._write, counted);
  // It would join the slices again.
  Object.defineProperty(stream, '_writev', { get: () => (stream.writableLength > 4 * sliceBytesMax ? null : writev) });
  const write = stream.write.bind(stream);
  stream.write = intercepted(write, ([chunk, ...rest]) => {
    if (!(typeof chunk === 'string' || types.isUint8Array(chunk)) || chunk.length <= sliceBytesMax) return;
    const encoding = rest.filter((each) => typeof each === 'string').find(Buffer.isEncoding);
    let bytes = typeof chunk === 'string' ? Buffer.from(chunk, encoding) : chunk;
    for (; bytes.length > sliceBytesMax; bytes = bytes.subarray(sliceBytesMax)) write(bytes.subarray(0, sliceBytesMax));
    return [bytes, ...rest];
  });
  return () => count;
}
