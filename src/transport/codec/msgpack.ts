import { Packr, RESET_BUFFER_MODE } from 'msgpackr';
import { messageOf, readMsgpack } from '../../platform/index.ts';
import { defaultTransportLimits, type TransportLimits } from '../limits.ts';
import type { Value } from '../transport.ts';
import type { Decoded } from './message-fields.ts';

export type { Decoded };

/** The part of `TransportLimits` that decoders need. */
export type CodecBounds = Pick<TransportLimits, 'messageBytesMax' | 'elementsMax' | 'depthMax'>;

// msgpackr's records are off, because with them a message would affect how the next one is decoded.
const packr = new Packr({ useRecords: false, variableMapSize: true });

/**
 * Encodes `value`. The result is not modified later, but it may share a larger buffer, so copy what you keep for long.
 * -0 becomes 0. UTF-8 has no lone surrogates, so they become U+FFFD: refuse them where a user gives the text.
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
  try {
    return { ok: true, value: readMsgpack(bytes, bounds) };
  } catch (error) {
    return { ok: false, bad: `malformed message: ${messageOf(error)}` };
  }
}
