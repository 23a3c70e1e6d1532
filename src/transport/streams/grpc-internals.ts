/**
 * All uses of private parts of grpc-js. None has a public alternative. If a part is missing, connections still work with
 * all their checks, and a warning says once what is lost.
 */

import type { Http2Server, Http2Session } from 'node:http2';
import type { Socket } from 'node:net';
import { TLSSocket } from 'node:tls';
import { types } from 'node:util';
import {
  CallCredentials,
  type ChannelCredentials,
  type ChannelOptions,
  Client,
  credentials as grpcCredentials,
  type Server,
} from '@grpc/grpc-js';
import type { Http2SubchannelConnector, Transport } from '@grpc/grpc-js/build/src/transport.js';
import { report, silentLogger } from '../../platform/index.ts';

export interface SocketEvents {
  connected(socket: Socket): void;
  secured(): void;
}

export type { Transport };
export type TransportCall = ReturnType<Transport['createCall']>;

/** Reports the sockets that gRPC connects with these credentials. */
export function watchSockets(credentials: ChannelCredentials, events: SocketEvents): void {
  const loss = 'a connection whose handshake hangs can keep the process running';
  afterEachCall(credentials, '_createSecureConnector', loss, (connector) => {
    replaceMethod(connector, 'connect', loss, (secure) => async (socket: Socket) => {
      events.connected(socket);
      const result = await secure(socket);
      events.secured();
      return result;
    });
  });
}

/**
 * Starts gRPC's transport on `socket`, and reports its HTTP/2 session before that reads. Returns undefined if that is not
 * possible.
 */
export function connectTransport(
  socket: Socket,
  options: ChannelOptions,
  created: (session: Http2Session) => void,
): { readonly transport: Promise<Transport>; cancel(): void } | undefined {
  if (missingParts.has('transport')) return undefined;
  connectorClass ??= findConnectorClass();
  if (connectorClass === undefined) return void warnOnce('connector', slowClients);
  const connector = new connectorClass(noTarget);
  if (!replaceMethod(connector, 'tcpConnect', slowClients, () => async () => socket)) return undefined;
  watchSession(connector, 'a port of another protocol is not named as such', created);
  const secured = {
    waitForReady: async () => undefined,
    connect: async () => ({ socket, secure: socket instanceof TLSSocket }),
    getCallCredentials: () => CallCredentials.createEmpty(),
    destroy: () => undefined,
  };
  const connect = async (): Promise<Transport> =>
    withMethods(await connector.connect(noTarget, secured, options), ['createCall', 'shutdown']);
  return { transport: connect(), cancel: () => connector.shutdown() };
}

/** Throws a `TypeError` if the call lacks a method. Some are first used at its end, where nothing could catch that. */
export const createCall = (transport: Transport, ...args: Parameters<Transport['createCall']>): TransportCall =>
  withMethods(transport.createCall(...args), ['startRead', 'sendMessageWithContext', 'halfClose', 'cancelWithStatus']);

function withMethods<Part>(part: Part, names: readonly (keyof Part & string)[]): Part {
  const missing = names.find((name) => typeof partOf(part, name) !== 'function');
  if (missing !== undefined) throw new TypeError(`${missing} is not a function`);
  return part;
}

/** The transport has other methods or arguments than expected. Later connections do without it. */
export const avoidTransport = (): void => warnOnce('transport', slowClients);

/** For tests that share a process. */
export const forgetMissingParts = (): void => missingParts.clear();

const slowClients = 'clients connect twice, and use more CPU time';

/** Reports each HTTP/2 session of `client` before it reads. */
export function watchSessions(client: Client, loss: string, created: (session: object) => void): void {
  watchConnectors(client, loss, (connector) => watchSession(connector, loss, created));
}

/** The HTTP/2 servers behind the connection injectors of `server`, of which it must have one. */
export function http2ServersOf(server: Server): readonly Http2Server[] {
  const servers = partOf(server, 'http2Servers');
  const found = types.isMap(servers) ? [...servers.keys()].filter(isHttp2Server) : [];
  if (found.length === 0) warnOnce('http2Servers', 'accepted connections get no pings, and a small receive window');
  return found;
}

/** The socket is connected, and each call names its own authority. So nothing ever connects to this target. */
const noTarget = { scheme: 'unix', path: 'holdfast' };

let connectorClass: typeof Http2SubchannelConnector | undefined;

/** Takes it from an idle client. An import of its file would fail if that has moved, and bundlers could make a second copy. */
function findConnectorClass(): typeof connectorClass {
  const options = { 'grpc.use_local_subchannel_pool': 1, 'grpc.enable_channelz': 0, 'grpc.enable_http_proxy': 0 };
  const credentials = grpcCredentials.createInsecure();
  const client = new Client(`${noTarget.scheme}:${noTarget.path}`, credentials, options);
  try {
    const pool = poolOf(client);
    const create = partOf(pool, 'getOrCreateSubchannel');
    const subchannel: unknown =
      typeof create === 'function' && create.call(pool, noTarget, noTarget, options, credentials);
    const found = partOf(partOf(subchannel, 'connector'), 'constructor');
    return isConnectorClass(found) ? found : undefined;
  } catch {
    return undefined;
  } finally {
    client.close();
  }
}

const isConnectorClass = (value: unknown): value is typeof Http2SubchannelConnector =>
  ['connect', 'shutdown'].every((name) => typeof partOf(partOf(value, 'prototype'), name) === 'function');

const poolOf = (client: Client): object | undefined =>
  partOf(partOf(client.getChannel(), 'internalChannel'), 'subchannelPool');

function watchSession(connector: object, loss: string, created: (session: Http2Session) => void): void {
  afterEachCall(connector, 'createSession', loss, () => {
    const session = partOf(connector, 'session');
    if (isHttp2Session(session)) created(session);
    // It is null if the socket has closed meanwhile.
    else if (!('session' in connector)) warnOnce('session', loss);
  });
}

/** Reports the objects with which gRPC connects, before it uses them. The client must have a pool of its own. */
function watchConnectors(client: Client, loss: string, found: (connector: object) => void): void {
  afterEachCall(poolOf(client), 'getOrCreateSubchannel', loss, (subchannel) => {
    const connector = partOf(subchannel, 'connector');
    if (connector === undefined) warnOnce('connector', loss);
    else found(connector);
  });
}

type Method = (...args: readonly unknown[]) => unknown;

const afterEachCall = (owner: unknown, name: string, loss: string, returned: (result: unknown) => void): boolean =>
  replaceMethod(owner, name, loss, (method) => (...args: readonly unknown[]) => {
    const result = method(...args);
    returned(result);
    return result;
  });

/** Returns false if there is no such method. */
function replaceMethod(owner: unknown, name: string, loss: string, replacement: (original: Method) => object): boolean {
  const method = partOf(owner, name);
  const isReplaced =
    isObject(owner) && typeof method === 'function' && Reflect.set(owner, name, replacement(method.bind(owner)));
  if (!isReplaced) warnOnce(name, loss);
  return isReplaced;
}

const missingParts = new Set<string>();

/** It is a process warning, because it concerns the installation and not one node or client. */
function warnOnce(part: string, loss: string): void {
  if (missingParts.has(part)) return;
  missingParts.add(part);
  const text = `@grpc/grpc-js lacks a private part, so ${loss}: install the version that holdfast depends on`;
  report(silentLogger, { logLevel: 'warn', text, about: { part } });
}

function partOf(whole: unknown, name: string): object | undefined {
  const part: unknown = isObject(whole) ? Reflect.get(whole, name) : undefined;
  return isObject(part) ? part : undefined;
}

const isObject = (value: unknown): value is object => Object(value) === value;

const isHttp2Session = (value: unknown): value is Http2Session => isObject(value) && 'ref' in value && 'on' in value;

const isHttp2Server = (value: unknown): value is Http2Server =>
  isObject(value) && 'updateSettings' in value && 'on' in value;
