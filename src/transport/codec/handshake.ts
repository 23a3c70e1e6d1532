import { isAddress } from '../../platform/index.ts';
import { printable } from '../rate-limited-log.ts';
import type { ClientHello, Hello, NamedLeader, RefusalCode, Refused, ServerHello, Value } from '../transport.ts';
import { MessageReader, reading, refuse } from './message-reader.ts';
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

export const encodePeerHello = (hello: Hello): Buffer =>
  encodeValue([
    'hello',
    protocolVersion,
    'peer',
    hello.clusterId ?? null,
    hello.nodeId,
    hello.incarnation,
    hello.run,
    hello.boot,
    hello.configIndex,
    hello.membersHash,
    hello.address,
    hello.genesis,
  ]);

export const encodeClientHello = (hello: ClientHello): Buffer =>
  encodeValue(['hello', protocolVersion, 'client', hello.clusterId ?? null, hello.label, hello.requireLeader]);

export const encodeServerHello = (hello: ServerHello): Buffer =>
  encodeValue(['hello', protocolVersion, 'server', hello.clusterId ?? null, hello.nodeId]);

export const encodeRefusal = (refused: Refused): Buffer =>
  encodeValue(['refused', refused.code, refused.text.slice(0, textCharsMax)]);

export const encodeLeader = ({ nodeId, address }: NamedLeader): Buffer => encodeValue([nodeId, address]);

/** Undefined if the bytes are not valid. */
export function decodeLeader(bytes: Uint8Array): NamedLeader | undefined {
  const decoded = decodeValue(bytes, bounds);
  if (!decoded.ok) return undefined;
  const leader = reading(() => {
    const fields = new MessageReader(decoded.value, 'leader');
    return { nodeId: readId(fields, 'node id'), address: readAddress(fields) };
  });
  return leader.ok && leader.value.address !== '' ? leader.value : undefined;
}

export const decodePeerHello = (bytes: Uint8Array): HandshakeMessage<Hello> => decode(bytes, 'peer', readPeerHello);

export const decodeClientHello = (bytes: Uint8Array): HandshakeMessage<ClientHello> =>
  decode(bytes, 'client', readClientHello);

export const decodeServerHello = (bytes: Uint8Array): HandshakeMessage<ServerHello> =>
  decode(bytes, 'server', readServerHello);

type Role = 'peer' | 'client' | 'server';

function decode<T>(bytes: Uint8Array, role: Role, read: (fields: MessageReader) => T): HandshakeMessage<T> {
  const decoded = decodeValue(bytes, bounds);
  if (!decoded.ok) return { kind: 'bad', bad: decoded.bad };
  const greeting = reading(() => readGreeting(decoded.value, role, read));
  return greeting.ok ? greeting.value : { kind: 'bad', bad: greeting.bad };
}

function readGreeting<T>(value: Value, role: Role, read: (fields: MessageReader) => T): HandshakeMessage<T> {
  const fields = new MessageReader(value, 'greeting');
  const tag = fields.id('tag', nameCharsMax);
  if (tag === 'refused') return { kind: 'refused', refused: readRefusal(fields), byUs: false };
  if (tag !== 'hello') refuse('greeting: neither a hello nor a refusal');
  const version = fields.count('protocol');
  // The rest is not read, because its meaning depends on the version.
  if (version !== protocolVersion) {
    const text = `this node speaks protocol ${protocolVersion}, the other one ${version}`;
    return { kind: 'refused', refused: { code: 'PROTOCOL', text }, byUs: true };
  }
  const came = fields.id('role', nameCharsMax);
  if (came !== role) refuse(`greeting: expected a ${role}, came a ${printable(came)}`);
  const hello = read(fields);
  fields.end();
  return { kind: 'hello', hello };
}

function readPeerHello(fields: MessageReader): Hello {
  return {
    clusterId: fields.optionalId('cluster id', nameCharsMax),
    nodeId: readId(fields, 'node id'),
    incarnation: readIncarnation(fields),
    run: fields.count('run'),
    boot: fields.id('boot', nameCharsMax),
    configIndex: fields.count('configuration index'),
    membersHash: fields.text('hash of members', nameCharsMax),
    address: readAddress(fields),
    genesis: fields.list('genesis', genesisMembersMax).map(readGenesisMember),
  };
}

function readGenesisMember(value: Value): readonly [nodeId: string, incarnation: string, address: string] {
  const fields = new MessageReader(value, 'genesis member');
  const nodeId = readId(fields, 'node id');
  const incarnation = readIncarnation(fields);
  const address = readAddress(fields);
  fields.end();
  return [nodeId, incarnation, address];
}

/**
 * The address is empty if the node does not listen. Other addresses must be valid, because all members and their
 * clients will connect to them.
 */
function readAddress(fields: MessageReader): string {
  const address = fields.text('address', addressCharsMax);
  return address === '' || isAddress(address) ? address : refuse('invalid address: expected host:port or [ipv6]:port');
}

/** Ids appear in logs as they are. */
function readId(fields: MessageReader, name: string): string {
  const id = fields.id(name, nameCharsMax);
  return id === printable(id) ? id : refuse(`${name} contains control characters`);
}

/** The last `@` of a member id separates the node id from the incarnation, so an incarnation must not contain one. */
function readIncarnation(fields: MessageReader): string {
  const incarnation = readId(fields, 'incarnation');
  return incarnation.includes('@') ? refuse('incarnation contains @') : incarnation;
}

function readClientHello(fields: MessageReader): ClientHello {
  const clusterId = fields.optionalId('cluster id', nameCharsMax);
  const label = fields.text('label', labelBytesMax);
  if (Buffer.byteLength(label) > labelBytesMax) refuse(`label exceeds ${labelBytesMax} bytes`);
  return { clusterId, label, requireLeader: fields.flag('need of a leader') };
}

const readServerHello = (fields: MessageReader): ServerHello => ({
  clusterId: fields.optionalId('cluster id', nameCharsMax),
  nodeId: fields.id('node id', nameCharsMax),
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

function readRefusal(fields: MessageReader): Refused {
  const code = fields.id('code', nameCharsMax);
  const text = printable(fields.text('text', textCharsMax));
  const known = Object.values(refusalCodes).find((candidate) => candidate === code);
  // A newer node may use codes that this version does not know. Its text is still reported.
  return known === undefined ? { code: 'PROTOCOL', text: `${printable(code)}: ${text}` } : { code: known, text };
}
