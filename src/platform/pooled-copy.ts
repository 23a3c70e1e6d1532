const poolBytes = 16 * 1024;

/** Larger data get memory of their own, so at most an eighth of a pool stays unused. */
const pooledBytesMax = poolBytes / 8;

let pool = new ArrayBuffer(0);
let usedBytes = 0;

/**
 * Copies the payload of a log entry. Small ones share an `ArrayBuffer`, because each takes long to allocate and to
 * collect. The pool of `Buffer` does not suit them: an entry would keep unrelated data alive until the log is compacted.
 */
export function pooledCopy(bytes: Uint8Array): Uint8Array {
  if (bytes.length > pooledBytesMax) return new Uint8Array(bytes);
  if (usedBytes + bytes.length > pool.byteLength) {
    pool = new ArrayBuffer(poolBytes);
    usedBytes = 0;
  }
  const copy = new Uint8Array(pool, usedBytes, bytes.length);
  usedBytes += bytes.length;
  copy.set(bytes);
  return copy;
}
