/** The native side of an HTTP/2 session in Deno, which wraps the library nghttp2. */
interface NativeSession {
  receive(bytes: Uint8Array): void;
  /** An empty chunk means that there is nothing to send. */
  getOutgoingChunk(): Uint8Array;
  destroy(...reason: readonly unknown[]): void;
}

const noBytes = new Uint8Array(0);

export const isDeno: boolean = 'deno' in process.versions;

/**
 * Keeps Deno from sending on a session, or freeing it, while nghttp2 is working on it. Deno 2.9.10 would do this
 * (https://github.com/denoland/deno/issues/36788):
 *
 * 1. nghttp2 reads a GOAWAY frame, and calls JavaScript.
 * 2. That closes the session, and Deno frees its memory.
 * 3. nghttp2 goes on with the freed memory, so the process may crash.
 *
 * Deno sends the frames that were held back after the read, unless their stream was reset meanwhile. Call this before the
 * first read. It does nothing if a later version is built differently.
 */
export function guardDenoSession(session: object): void {
  const native = nativeOf(session);
  if (native === undefined) return;
  const { receive, getOutgoingChunk, destroy } = native;
  let depth = 0;
  const inLibrary = <Result>(call: () => Result): Result => {
    depth += 1;
    try {
      return call();
    } finally {
      depth -= 1;
    }
  };
  native.receive = (bytes) => inLibrary(() => receive.call(native, bytes));
  native.getOutgoingChunk = () => (depth > 0 ? noBytes : inLibrary(() => getOutgoingChunk.call(native)));
  native.destroy = (...reason) => {
    if (depth > 0) queueMicrotask(() => destroy.call(native, ...reason));
    else destroy.call(native, ...reason);
  };
}

function nativeOf(session: object): NativeSession | undefined {
  const key = Object.getOwnPropertySymbols(session).find(({ description }) => description === 'kHandle');
  const native: unknown = key === undefined ? undefined : Reflect.get(session, key);
  return isNativeSession(native) ? native : undefined;
}

const isNativeSession = (value: unknown): value is NativeSession =>
  ['receive', 'getOutgoingChunk', 'destroy'].every((name) => typeof Reflect.get(Object(value), name) === 'function');
