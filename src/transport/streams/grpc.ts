import type {
  ChannelOptions,
  Client,
  ClientDuplexStream,
  Metadata,
  ServerDuplexStream,
  ServerInterceptingCallInterface,
  ServerOptions,
  ServiceDefinition,
} from '@grpc/grpc-js';
import { ServerInterceptingCall } from '@grpc/grpc-js';
import { type Address, type Clock, formatAddress } from '../../platform/index.ts';
import { type StreamClass, streamClasses } from '../codec/frame-codec.ts';
import type { ReachedAddress } from '../dial/reach.ts';
import type { TransportLimits } from '../limits.ts';
import { channelCredentials } from '../tls/security.ts';
import { type Caller, connectionOf, nameConnection } from './connection-names.ts';
import { ClosingClient } from './grpc-sockets.ts';

/** A stream on the side that opened it, and on the side that accepted it. Each gRPC message contains one frame. */
export type OutgoingCall = ClientDuplexStream<Buffer, Buffer>;
export type IncomingCall = ServerDuplexStream<Buffer, Buffer>;

/** gRPC itself rejects calls to unknown paths. */
const peerMethods: Readonly<Record<StreamClass, string>> = {
  control: '/holdfast.v1.Peer/Control',
  append: '/holdfast.v1.Peer/Append',
  snapshot: '/holdfast.v1.Peer/Snapshot',
  forward: '/holdfast.v1.Peer/Forward',
};
const questionMethod = '/holdfast.v1.Peer/Question';
const identifyMethod = '/holdfast.v1.Process/Identify';
export const clientMethod = '/holdfast.v1.Client/Session';

/** gRPC's own limit is slightly higher, so that this package can report oversized messages with a clear text. */
const messageSlackBytes = 1_024;

/** The amount of data that a node may send before it is read. It allows 10 MiB/s with a round trip of 100 ms. */
const receivedAheadBytes = 1024 * 1024;

/** gRPC passes bytes unchanged. Frames are decoded later, where an invalid one ends only its own stream. */
const asIs = (bytes: Buffer): Buffer => bytes;

const method = (path: string): ServiceDefinition[string] => ({
  path,
  requestStream: true,
  responseStream: true,
  requestSerialize: asIs,
  requestDeserialize: asIs,
  responseSerialize: asIs,
  responseDeserialize: asIs,
});

export const peerService: ServiceDefinition = Object.fromEntries(
  streamClasses.map((streamClass) => [streamClass, method(peerMethods[streamClass])]),
);

export const questionService: ServiceDefinition = { question: method(questionMethod) };

export const identifyService: ServiceDefinition = { identify: method(identifyMethod) };

export const clientService: ServiceDefinition = { session: method(clientMethod) };

export const openPeerStream = (client: Client, streamClass: StreamClass, headers: Metadata): OutgoingCall =>
  client.makeBidiStreamRequest(peerMethods[streamClass], asIs, asIs, headers);

export const openQuestionStream = (client: Client): OutgoingCall =>
  client.makeBidiStreamRequest(questionMethod, asIs, asIs);

export const openIdentifyStream = (client: Client, headers: Metadata): OutgoingCall =>
  client.makeBidiStreamRequest(identifyMethod, asIs, asIs, headers);

/**
 * Cancels a call after the events that are pending. If its connection has just ended, and Node.js has not read that yet, a
 * reset of one stream can make HTTP/2 send empty frames for another one for ever, which blocks the process.
 */
export const cancelSoon = (call: Pick<OutgoingCall, 'cancel'>, clock: Clock): void => clock.soon(() => call.cancel());

/**
 * The remote host without its port. The port changes with each connection and would defeat the rate limit of the log.
 */
export function hostOf(caller: Caller): string {
  const peer = connectionOf(caller);
  return peer.slice(0, peer.lastIndexOf(':'));
}

interface DialTiming {
  /** Absent: gRPC sends no pings. */
  readonly keepaliveMs?: number;
  readonly redialMsMax: number;
}

/** Creates a client with one connection to an IP address that has just been reached. */
export function dial(
  { address, serverName, tls }: ReachedAddress,
  limits: TransportLimits,
  timing: DialTiming,
  clock: Clock,
): Client {
  const options = clientOptions(limits, timing);
  // Proxies route by these names. By default gRPC sends the IP address, which TLS does not allow.
  if (tls !== undefined) options['grpc.ssl_target_name_override'] = serverName ?? 'holdfast';
  if (serverName !== undefined) options['grpc.default_authority'] = authorityOf({ address, serverName });
  return new ClosingClient(targetOf(address), channelCredentials(tls), options, clock);
}

/** The name by which a call asks for its server. It cannot have the zone of an IPv6 address. */
export function authorityOf({ address, serverName }: Pick<ReachedAddress, 'address' | 'serverName'>): string {
  return formatAddress({ host: serverName ?? address.host.replace(/%.*/, ''), port: address.port });
}

export function clientOptions(limits: TransportLimits, timing: DialTiming): ChannelOptions {
  return {
    ...messageOptions(limits),
    ...(timing.keepaliveMs === undefined ? undefined : keepaliveOptions(timing.keepaliveMs)),
    'grpc-node.flow_control_window': receivedAheadBytes,
    'grpc.initial_reconnect_backoff_ms': timing.redialMsMax,
    'grpc.max_reconnect_backoff_ms': timing.redialMsMax,
    // Without this, clients in the same process would share connections and their failures.
    'grpc.use_local_subchannel_pool': 1,
    // A retried stream could send a proposal twice.
    'grpc.enable_retries': 0,
    'grpc.service_config_disable_resolution': 1,
    // An `http_proxy` variable for web traffic must not affect the cluster.
    'grpc.enable_http_proxy': 0,
  };
}

const keepaliveOptions = (ms: number): ChannelOptions => ({
  'grpc.keepalive_time_ms': ms,
  'grpc.keepalive_timeout_ms': ms,
  'grpc.keepalive_permit_without_calls': 1,
});

/**
 * gRPC names a connection by the first address of its target, and fails if that has a zone (`fe80::1%eth0`). So the
 * same address without the zone is listed first. The system refuses it at once, and gRPC uses the second.
 */
function targetOf(address: Address): string {
  const [host = '', zone] = address.host.split('%');
  const full = formatAddress(address);
  if (!host.includes(':')) return `ipv4:${full}`;
  return zone === undefined ? `ipv6:${full}` : `ipv6:${formatAddress({ ...address, host })},${full}`;
}

/** Gets the call of a client before gRPC has started it. */
export type ServeClient = (call: ServerInterceptingCallInterface) => void;

/** Only an interceptor gets a call without a stream of Node.js around it. So the calls of clients never reach a handler. */
export const serverOptions = (limits: TransportLimits, serveClient: ServeClient): ServerOptions => ({
  interceptors: [
    (definition, call) =>
      definition.path === clientMethod
        ? new ServerInterceptingCall(call, { start: () => serveClient(call) })
        : nameConnection(definition, call),
  ],
  ...messageOptions(limits),
  'grpc.max_concurrent_streams': limits.streamsPerConnectionMax,
});

const messageOptions = (limits: TransportLimits): ChannelOptions => ({
  'grpc.max_receive_message_length': limits.messageBytesMax + messageSlackBytes,
  'grpc.max_send_message_length': limits.messageBytesMax + messageSlackBytes,
  'grpc.enable_channelz': 0,
});
