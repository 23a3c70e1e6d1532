import type { Message } from '../../raft/index.ts';
import { type CodecBounds, type Decoded, decodeValue, encodeValue } from '../../src/transport/codec/msgpack.ts';
import { messageToValue, valueToMessage } from '../../src/transport/codec/raft-messages.ts';

/** The bytes of one Raft message, as they are within a frame. */
export const encodeMessage = (message: Message): Buffer => encodeValue(messageToValue(message));

export function decodeMessage(bytes: Uint8Array, bounds?: CodecBounds): Decoded<Message> {
  const decoded = decodeValue(bytes, bounds);
  return decoded.ok ? valueToMessage(decoded.value) : decoded;
}
