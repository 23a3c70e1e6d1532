import { type Codec, nested, nullable, omitted, record, repeated } from '../../commands/codec.ts';
import { field } from '../../commands/index.ts';
import { isAddress } from '../../platform/index.ts';
import { printable } from '../rate-limited-log.ts';
import type {
  ClientHello,
  Hello,
  NamedLeader,
  PeerAnswer,
  PeerQuestion,
  RefusalCode,
  Refused,
  ServerHello,
  Value,
} from '../transport.ts';
import { count, flag, oneOf, reading, refuse, text } from './message-fields.ts';
import { type CodecBounds, decodeValue, encodeValue } from './msgpack.ts';

/** Incremented when older nodes could misinterpret the messages of newer ones. */
const protocolVersion = 1;

/**
 * The first message of a stream, in either direction. With the kind `refused`, `byUs` is true if this node refused the
 * other side's protocol version.
 */
export type HandshakeMessage<T> =
  | { readonly kind: 'hello'; readonly hello: T }
  | { readonly kind: 'refused'; readonly refused: Refused; readonly byUs: boolean }
  | { readonly kind: 'bad'; readonly bad: string };

export const greetingBytesMax: number = 64 * 1024;

/** Introductions are small. Strict limits bound the work for senders that are not yet identified. */
const bounds: CodecBounds = { messageBytesMax: greetingBytesMax, elementsMax: 1_024, depthMax: 4 };
const nameCharsMax = 255;
const addressCharsMax = 300;
const textCharsMax = 512;
const genesisMembersMax = 128;
const labelBytesMax = 128;

export const encodePeerHello = (hello: Hello): Buffer => encode('peer', peerHello, hello);

export const encodeClientHello = (hello: ClientHello): Buffer => encode('client', clientHello, hello);

export const encodeServerHello = (hello: ServerHello): Buffer => encode('server', serverHello, hello);

export const encodeQuestion = (question: PeerQuestion): Buffer => encode('question', peerQuestion, question);

export const encodeAnswer = (answer: PeerAnswer): Buffer => encode('answer', peerAnswer, answer);

export const encodeRefusal = (refused: Refused): Buffer =>
  encodeValue(['refused', refused.code, refused.text.slice(0, textCharsMax)]);

export const encodeLeader = ({ nodeId, address }: NamedLeader): Buffer => encodeValue([nodeId, address]);

/** Undefined if the bytes are not valid. */
export function decodeLeader(bytes: Uint8Array): NamedLeader | undefined {
  const decoded = decodeValue(bytes, bounds);
  if (!decoded.ok) return undefined;
  const leader = reading(() => {
    const cells = field.tuple(decoded.value, 'the leader');
    return { nodeId: printableId(cells[0], 'its node id'), address: address(cells[1], 'its address') };
  });
  return leader.ok && leader.value.address !== '' ? leader.value : undefined;
}

export const decodePeerHello = (bytes: Uint8Array): HandshakeMessage<Hello> => decode(bytes, 'peer', peerHello);

export const decodeClientHello = (bytes: Uint8Array): HandshakeMessage<ClientHello> =>
  decode(bytes, 'client', clientHello);

export const decodeServerHello = (bytes: Uint8Array): HandshakeMessage<ServerHello> =>
  decode(bytes, 'server', serverHello);

export const decodeQuestion = (bytes: Uint8Array): HandshakeMessage<PeerQuestion> =>
  decode(bytes, 'question', peerQuestion);

export const decodeAnswer = (bytes: Uint8Array): HandshakeMessage<PeerAnswer> => decode(bytes, 'answer', peerAnswer);

type Role = 'peer' | 'client' | 'server' | 'question' | 'answer';

const encode = <T>(role: Role, codec: Codec<T>, hello: T): Buffer =>
  encodeValue(['hello', protocolVersion, role, ...codec.cells(hello)]);

function decode<T>(bytes: Uint8Array, role: Role, codec: Codec<T>): HandshakeMessage<T> {
  const decoded = decodeValue(bytes, bounds);
  if (!decoded.ok) return { kind: 'bad', bad: decoded.bad };
  const greeting = reading(() => readGreeting(decoded.value, role, codec));
  return greeting.ok ? greeting.value : { kind: 'bad', bad: greeting.bad };
}

function readGreeting<T>(value: Value, role: Role, codec: Codec<T>): HandshakeMessage<T> {
  const [tag, ...cells] = field.tuple(value, 'the greeting');
  if (tag === 'refused') return { kind: 'refused', refused: readRefusal(cells), byUs: false };
  if (tag !== 'hello') refuse('greeting: neither a hello nor a refusal');
  const version = count(cells[0], 'its protocol');
  // The rest is not read, because its meaning depends on the version.
  if (version !== protocolVersion) {
    const text = `this node speaks protocol ${protocolVersion}, the other one ${version}`;
    return { kind: 'refused', refused: { code: 'PROTOCOL', text }, byUs: true };
  }
  const came = id(cells[1], 'its role');
  if (came !== role) refuse(`greeting: expected a ${role}, came a ${printable(came)}`);
  return { kind: 'hello', hello: codec.parse(cells.slice(2), 'the hello') };
}

const id = text(nameCharsMax, 1);

/** These ids appear in logs as they are. */
const printableId: field.Field<string> = (value, what) => {
  const read = id(value, what);
  return read === printable(read) ? read : refuse(`${what} contains control characters`);
};

/** The last `@` of a member id separates the node id from the incarnation, so an incarnation must not contain one. */
const incarnation: field.Field<string> = (value, what) => {
  const read = printableId(value, what);
  return read.includes('@') ? refuse('incarnation contains @') : read;
};

/**
 * The address is empty if the node does not listen. Other addresses must be valid, because all members and their
 * clients will connect to them.
 */
const address: field.Field<string> = (value, what) => {
  const read = text(addressCharsMax)(value, what);
  return read === '' || isAddress(read) ? read : refuse('invalid address: expected host:port or [ipv6]:port');
};

const label: field.Field<string> = (value, what) => {
  const read = text(labelBytesMax)(value, what);
  return Buffer.byteLength(read) > labelBytesMax ? refuse(`label exceeds ${labelBytesMax} bytes`) : read;
};

const genesisMember: field.Field<Hello['genesis'][number]> = (value, what) => {
  const cells = field.tupleOf(value, what, 3);
  return [printableId(cells[0], 'a node id'), incarnation(cells[1], 'an incarnation'), address(cells[2], 'an address')];
};

/** What a hello omits travels in headers, or is known from the connection. */
const peerHello = record<Hello>({
  clusterId: nullable(id),
  nodeId: printableId,
  incarnation,
  run: count,
  boot: id,
  configIndex: count,
  membersHash: text(nameCharsMax),
  address,
  genesis: nested(repeated(genesisMember, 0, genesisMembersMax)),
  levels: omitted(),
});

const peerQuestion = record<PeerQuestion>({
  about: oneOf(['original', 'directory']),
  to: printableId,
  from: peerHello,
});

const peerAnswer = record<PeerAnswer>({ runsAt: nullable(address), isLeader: flag });

const clientHello = record<ClientHello>({
  clusterId: nullable(id),
  label,
  requireLeader: flag,
  levels: omitted(),
  proof: omitted(),
});

const serverHello = record<ServerHello>({
  clusterId: nullable(id),
  nodeId: id,
  levels: omitted(),
  checksAnswers: omitted(),
});

export const refusalCodes: Readonly<Record<RefusalCode, RefusalCode>> = {
  PROTOCOL: 'PROTOCOL',
  WRONG_CLUSTER: 'WRONG_CLUSTER',
  WRONG_NODE: 'WRONG_NODE',
  UNKNOWN_MEMBER: 'UNKNOWN_MEMBER',
  OTHER_INCARNATION: 'OTHER_INCARNATION',
  OLD_RUN: 'OLD_RUN',
  MEMBERS_DIFFER: 'MEMBERS_DIFFER',
  QUARANTINED: 'QUARANTINED',
  NOT_READY: 'NOT_READY',
  UNAUTHENTICATED: 'UNAUTHENTICATED',
  OVERLOADED: 'OVERLOADED',
  SHUTTING_DOWN: 'SHUTTING_DOWN',
};

function readRefusal(cells: readonly unknown[]): Refused {
  const code = id(cells[0], 'its code');
  const why = printable(text(textCharsMax)(cells[1], 'its text'));
  const known = Object.values(refusalCodes).find((candidate) => candidate === code);
  // A newer node may use codes that this version does not know. Its text is still reported.
  return known === undefined ? { code: 'PROTOCOL', text: `${printable(code)}: ${why}` } : { code: known, text: why };
}
