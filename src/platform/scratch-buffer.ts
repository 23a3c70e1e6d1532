/** For larger data, a `DataView` of their own costs little compared with decoding them. */
const scratch = new Uint8Array(4 * 1024);

/**
 * Copies small data to the start of a buffer that the next call overwrites; undefined if they are too large. msgpackr
 * attaches a `DataView` to each buffer that it reads, which takes longer than decoding a short message.
 */
export function inScratchBuffer(bytes: Uint8Array): Uint8Array | undefined {
  if (bytes.length > scratch.length) return undefined;
  scratch.set(bytes);
  return scratch;
}
