import { describe, expect, it } from 'vitest';
import { type Configuration, decodeConfiguration, encodeConfiguration, type Message } from '../../raft/index.ts';
import {
  type ClientMessage,
  clientTuple,
  parseClientMessage,
  parseServerMessage,
  type ServerMessage,
  serverTuple,
} from '../../src/protocol/index.ts';
import { decodeValue, encodeValue } from '../../src/transport/codec.ts';
import { decodeFrame, encodeFrames } from '../../src/transport/frame-codec.ts';
import * as greeting from '../../src/transport/handshake.ts';
import type { ClientHello, Hello, Refused, ServerHello, Value } from '../../src/transport/index.ts';
import { defaultTransportLimits } from '../../src/transport/limits.ts';
import { decodeMessage, encodeMessage } from '../transport/single-message.ts';
import { wireSamples } from './golden.ts';

/** How this version writes and reads one kind of sample. */
interface Codec {
  readonly write: (value: never) => Uint8Array;
  readonly read: (bytes: Uint8Array) => unknown;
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
  forward: bodies('forward', false),
  'forward-reply': bodies('forward', true),
  snapshot: bodies('snapshot', false),
  'snapshot-reply': bodies('snapshot', true),
};

const samples = wireSamples();

describe('a message of release 0.1.0', () => {
  it.each([...new Set(samples.map(({ kind }) => kind))])('is decoded, and encoded identically: %s', (kind) => {
    const codec = codecs[kind];
    if (codec === undefined) throw new Error(`nothing reads samples of kind ${kind}`);

    for (const { value, bytes } of samples.filter((sample) => sample.kind === kind)) {
      expect(codec.read(bytes)).toEqual(value);
      expect(Buffer.from(codec.write(value as never)).toString('hex')).toBe(bytes.toString('hex'));
    }
  });
});
