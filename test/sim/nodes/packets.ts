import { type Decoded, decodeValue, encodeValue } from '../../../src/transport/codec/msgpack.ts';
import type { Packet } from '../../../src/transport/index.ts';
import { decodeMessage, encodeMessage } from '../../transport/single-message.ts';

/** The stream on which a packet is sent. Packets on one stream keep their order. */
export const streamOf = (packet: Packet | undefined): string =>
  packet?.kind === 'raft' ? (packet.message.kind.startsWith('append') ? 'append' : 'control') : (packet?.kind ?? '');

/** Encodes and decodes a packet, as on a real network. */
export function throughCodec(packet: Packet): Packet {
  if (packet.kind === 'raft') return { kind: 'raft', message: arrived(decodeMessage(encodeMessage(packet.message))) };
  return { ...packet, body: arrived(decodeValue(encodeValue(packet.body))) };
}

function arrived<T>(decoded: Decoded<T>): T {
  if (!decoded.ok) throw new Error(`a packet does not survive its journey: ${decoded.bad}`);
  return decoded.value;
}
