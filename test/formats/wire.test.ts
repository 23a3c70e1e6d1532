import { describe, expect, it } from 'vitest';
import { type Configuration, decodeConfiguration, encodeConfiguration, type Message } from '../../raft/index.ts';
import { type Claims, claimsIn, claimsText } from '../../src/api/partitions/claims.ts';
import { partitionsMax } from '../../src/commands/index.ts';
import {
  type ClientMessage,
  clientTuple,
  parseClientMessage,
  parseServerMessage,
  type ServerMessage,
  serverTuple,
} from '../../src/protocol/index.ts';
import { decodeCompact, encodeCompact } from '../../src/transport/bulk/compact-frames.ts';
import { type FrameKind, FrameReader, frameOf } from '../../src/transport/bulk/frames.ts';
import { decodeFrame, encodeFrames } from '../../src/transport/codec/frame-codec.ts';
import * as greeting from '../../src/transport/codec/handshake.ts';
import { decodeValue, encodeValue } from '../../src/transport/codec/msgpack.ts';
import type { ClientHello, Hello, Refused, ServerHello, Value } from '../../src/transport/index.ts';
import { defaultTransportLimits } from '../../src/transport/limits.ts';
import { decodeMessage, encodeMessage } from '../transport/single-message.ts';
import { wireSamples } from './golden.ts';
import { lastRelease } from './last-release.ts';

/** How this version writes and reads one kind of sample. */
interface Codec {
  readonly write: (value: never) => Uint8Array;
  readonly read: (bytes: Uint8Array, expected: never) => unknown;
}

const helloIn = (found: greeting.HandshakeMessage<unknown>): unknown => (found.kind === 'hello' ? found.hello : found);

const valueIn = (bytes: Uint8Array): Value => {
  const decoded = decodeValue(bytes);
  if (!decoded.ok) throw new Error(decoded.bad);
  return decoded.value;
};

const bodies = (streamClass: 'forward' | 'snapshot', isReply: boolean): Codec => ({
  write: (body: Value) => {
    const [frame] = encodeFrames([{ kind: streamClass, isReply, body }], defaultTransportLimits.messageBytesMax).frames;
    return frame?.bytes ?? new Uint8Array();
  },
  read: (bytes) => {
    const decoded = decodeFrame(bytes, { streamClass, isReply }, defaultTransportLimits);
    return decoded.ok ? decoded.value.map((packet) => packet.kind !== 'raft' && packet.body)[0] : decoded;
  },
});

interface BulkFrame {
  readonly kind: FrameKind;
  readonly body: Uint8Array;
}

function bulkFrameIn(bytes: Uint8Array): BulkFrame {
  const frames: BulkFrame[] = [];
  const mistake = new FrameReader(bytes.length).read(Buffer.from(bytes), (kind, body) => {
    frames.push({ kind, body: new Uint8Array(body) });
  });
  const [frame] = frames;
  if (frame === undefined || frames.length > 1) throw new Error(mistake ?? `${frames.length} frames, expected one`);
  return frame;
}

const codecs: Readonly<Record<string, Codec>> = {
  'peer-hello': {
    write: (hello: Hello) => greeting.encodePeerHello(hello),
    read: (bytes) => helloIn(greeting.decodePeerHello(bytes)),
  },
  'client-hello': {
    write: (hello: ClientHello) => greeting.encodeClientHello(hello),
    read: (bytes) => helloIn(greeting.decodeClientHello(bytes)),
  },
  'server-hello': {
    write: (hello: ServerHello) => greeting.encodeServerHello(hello),
    read: (bytes) => helloIn(greeting.decodeServerHello(bytes)),
  },
  refusal: {
    write: (refused: Refused) => greeting.encodeRefusal(refused),
    read: (bytes) => {
      const found = greeting.decodePeerHello(bytes);
      return found.kind === 'refused' ? found.refused : found;
    },
  },
  raft: {
    write: (message: Message) => encodeMessage(message),
    read: (bytes) => {
      const decoded = decodeMessage(bytes);
      return decoded.ok ? decoded.value : decoded;
    },
  },
  configuration: {
    write: (configuration: Configuration) => encodeConfiguration(configuration),
    read: (bytes) => decodeConfiguration(bytes),
  },
  client: {
    write: (message: ClientMessage) => encodeValue(clientTuple(message)),
    read: (bytes) => parseClientMessage(valueIn(bytes)),
  },
  server: {
    write: (message: ServerMessage) => encodeValue(serverTuple(message)),
    read: (bytes) => parseServerMessage(valueIn(bytes)),
  },
  bulk: { write: ({ kind, body }: BulkFrame) => frameOf(kind, body), read: bulkFrameIn },
  'bulk-compact': {
    write: (message: Message) => encodeCompact(message, defaultTransportLimits.messageBytesMax) ?? new Uint8Array(),
    // The connection says who sends, and in which direction.
    read: (bytes, { kind, from, to }: Message) => {
      const frame = bulkFrameIn(bytes);
      const decoded = decodeCompact(Buffer.from(frame.body), { peer: from, self: to }, kind === 'append-reply');
      return frame.kind === 'compact' && decoded.ok ? decoded.value : decoded;
    },
  },
  claims: {
    write: (claims: Claims) => Buffer.from(claimsText(claims)),
    read: (bytes) => claimsIn(Buffer.from(bytes).toString(), partitionsMax),
  },
  forward: bodies('forward', false),
  'forward-reply': bodies('forward', true),
  snapshot: bodies('snapshot', false),
  'snapshot-reply': bodies('snapshot', true),
};

/** The samples have `blocked` as the `failed` as which it travels. */
function inCurrentTerms(value: unknown): unknown {
  const { kind, id, failure } = Object(value);
  return kind === 'failed' && id === 2 ** 53 - 2 ? { kind: 'blocked', failure } : value;
}

describe('a message of the last release', () => {
  const samples = wireSamples(lastRelease);

  it.each([...new Set(samples.map(({ kind }) => kind))])('is decoded, and encoded identically: %s', (kind) => {
    const codec = codecs[kind];
    if (codec === undefined) throw new Error(`nothing reads samples of kind ${kind}`);

    for (const { value: recorded, bytes } of samples.filter((sample) => sample.kind === kind)) {
      const value = inCurrentTerms(recorded);
      expect(codec.read(bytes, value as never)).toEqual(value);
      expect(Buffer.from(codec.write(value as never)).toString('hex')).toBe(bytes.toString('hex'));
    }
  });
});
