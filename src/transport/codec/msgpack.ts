import { Packr, RESET_BUFFER_MODE } from 'msgpackr';
import { inScratchBuffer } from '../../platform/index.ts';
import { defaultTransportLimits, type TransportLimits } from '../limits.ts';
import type { Value } from '../transport.ts';
import type { Decoded } from './message-reader.ts';
import { validateMsgpack } from './validate-msgpack.ts';

export type { Decoded };

/** The part of `TransportLimits` that decoders need. */
export type CodecBounds = Pick<TransportLimits, 'messageBytesMax' | 'elementsMax' | 'depthMax'>;

// msgpackr's records are off, because with them a message would affect how the next one is decoded.
const format = { useRecords: false, variableMapSize: true, mapsAsObjects: true };
const packr = new Packr(format);
const copyingPackr = new Packr({ ...format, copyBuffers: true });

/**
 * Encodes `value`. The result is not modified later, but it may share a larger buffer, so copy what you keep for long.
 * Lone surrogates in strings are not preserved, and -0 becomes 0.
 *
 * The bytes are copied, so that msgpackr can reuse its buffer. Otherwise it fills one after the other, each of several MiB
 * once it has seen a large message. They reach the old generation, and after 64 MiB of them, V8 collects the whole heap
 * almost without interruption.
 */
export const encodeValue = (value: Value): Buffer => Buffer.from(packr.pack(value, RESET_BUFFER_MODE));

/** The inverse of `encodeValue`. Binary values share no memory with `bytes`. Never throws. */
export function decodeValue(bytes: Uint8Array, bounds: CodecBounds = defaultTransportLimits): Decoded<Value> {
  if (bytes.length > bounds.messageBytesMax) {
    return { ok: false, bad: `${bytes.length} bytes, at most ${bounds.messageBytesMax} are allowed` };
  }
  const wrong = validateMsgpack(bytes, bounds);
  if (wrong !== undefined) return { ok: false, bad: `malformed message: ${wrong}` };
  // The bytes may be part of a network buffer. A copy neither keeps that buffer in memory nor changes when it is
  // reused.
  const scratch = inScratchBuffer(bytes);
  try {
    const value: Value = scratch ? copyingPackr.unpack(scratch, bytes.length) : packr.unpack(new Uint8Array(bytes));
    return { ok: true, value };
  } catch (error) {
    // `validateMsgpack` accepts only what the decoder can read. If they ever disagree, the message is refused and the
    // node continues.
    return { ok: false, bad: `malformed message: ${String(error)}` };
  }
}
