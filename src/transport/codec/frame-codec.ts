import type { Message } from '../../../raft/index.ts';
import type { Packet, Value } from '../transport.ts';
import { isList } from './message-fields.ts';
import { type CodecBounds, type Decoded, decodeValue, encodeValue } from './msgpack.ts';
import { messageToValue, valueToMessage } from './raft-messages.ts';

/** The classes of streams between two nodes. Messages of one class never wait for those of another. */
export type StreamClass = 'control' | 'append' | 'snapshot' | 'forward';

export const streamClasses: readonly StreamClass[] = ['append', 'snapshot', 'forward', 'control'];

/** A stream class and a direction. Replies use the stream that the other side opened. */
export interface Route {
  readonly streamClass: StreamClass;
  readonly isReply: boolean;
  /** See `Packet`. */
  readonly prefersBulk?: true;
  readonly followsOthers?: true;
}

const control: Route = { streamClass: 'control', isReply: false };
const controlReply: Route = { streamClass: 'control', isReply: true };

/** One object per kind of message, so that equal routes are identical objects. */
const messageRoutes: Readonly<Record<Message['kind'], Route>> = {
  'pre-vote': control,
  'pre-vote-reply': controlReply,
  vote: control,
  'vote-reply': controlReply,
  append: { streamClass: 'append', isReply: false },
  'append-reply': { streamClass: 'append', isReply: true },
  heartbeat: control,
  'heartbeat-reply': controlReply,
  'timeout-now': control,
  'read-request': control,
  'read-reply': controlReply,
};
const bodyRoutes = {
  snapshot: [
    { streamClass: 'snapshot', isReply: false },
    { streamClass: 'snapshot', isReply: true },
  ],
  forward: [
    { streamClass: 'forward', isReply: false },
    { streamClass: 'forward', isReply: true },
  ],
} as const satisfies Record<'snapshot' | 'forward', readonly [Route, Route]>;
const bulkForward: Route = { streamClass: 'forward', isReply: false, prefersBulk: true };
const followingForward: Route = { ...bulkForward, followsOthers: true };

export function routeOf(packet: Packet): Route {
  if (packet.kind === 'raft') return messageRoutes[packet.message.kind];
  if (packet.kind === 'forward' && packet.prefersBulk === true && !packet.isReply) {
    return packet.followsOthers === true ? followingForward : bulkForward;
  }
  return bodyRoutes[packet.kind][packet.isReply ? 1 : 0];
}

/** Groups `packets` by route. The order within each group is preserved. */
export function byRoute(packets: readonly Packet[]): ReadonlyMap<Route, readonly Packet[]> {
  const groups = new Map<Route, Packet[]>();
  for (const packet of packets) {
    const route = routeOf(packet);
    const group = groups.get(route);
    if (group === undefined) groups.set(route, [packet]);
    else group.push(packet);
  }
  return groups;
}

/** One gRPC message. */
export interface Frame {
  readonly bytes: Buffer;
  /** True if the frame contains only heartbeats, or only replies to them. A newer one then makes it obsolete. */
  readonly isHeartbeat: boolean;
}

/**
 * Encodes packets of one route into as few gRPC messages as possible, each with at most `bytesMax`. A single packet
 * that is larger is dropped and counted in `oversized`.
 */
export function encodeFrames(
  packets: readonly Packet[],
  bytesMax: number,
): { readonly frames: readonly Frame[]; readonly oversized: number } {
  const bytes = encodeValue(packets.map(packetToValue));
  if (bytes.length <= bytesMax) return { frames: [{ bytes, isHeartbeat: packets.every(isBeat) }], oversized: 0 };
  if (packets.length === 1) return { frames: [], oversized: 1 };
  const half = Math.ceil(packets.length / 2);
  const front = encodeFrames(packets.slice(0, half), bytesMax);
  const back = encodeFrames(packets.slice(half), bytesMax);
  return { frames: [...front.frames, ...back.frames], oversized: front.oversized + back.oversized };
}

/** Decodes a gRPC message that arrived on `route`. One invalid packet makes the whole message invalid. Never throws. */
export function decodeFrame(bytes: Uint8Array, route: Route, bounds: CodecBounds): Decoded<readonly Packet[]> {
  const decoded = decodeValue(bytes, bounds);
  if (!decoded.ok) return decoded;
  if (!isList(decoded.value)) return { ok: false, bad: 'a frame is not an array' };
  const packets: Packet[] = [];
  for (const value of decoded.value) {
    const packet = valueToPacket(value, route);
    if (!packet.ok) return packet;
    packets.push(packet.value);
  }
  return { ok: true, value: packets };
}

const packetToValue = (packet: Packet): Value =>
  packet.kind === 'raft' ? messageToValue(packet.message) : packet.body;

function valueToPacket(value: Value, route: Route): Decoded<Packet> {
  const { streamClass, isReply } = route;
  if (streamClass === 'snapshot' || streamClass === 'forward') {
    return { ok: true, value: { kind: streamClass, isReply, body: value } };
  }
  const message = valueToMessage(value);
  if (!message.ok) return message;
  const due = messageRoutes[message.value.kind];
  if (due.streamClass !== streamClass || due.isReply !== isReply) {
    return { ok: false, bad: `a ${message.value.kind} on the ${streamClass} stream of the wrong direction or class` };
  }
  return { ok: true, value: { kind: 'raft', message: message.value } };
}

const isBeat = (packet: Packet): boolean =>
  packet.kind === 'raft' && (packet.message.kind === 'heartbeat' || packet.message.kind === 'heartbeat-reply');
