/**
 * All uses of private parts of grpc-js. None has a public alternative, so `package.json` allows only the tested version.
 * A missing part is an error.
 */

import type { Http2Server, Http2Session } from 'node:http2';
import type { Socket } from 'node:net';
import { TLSSocket } from 'node:tls';
import type { ChannelCredentials, ChannelOptions, Client, experimental, Server } from '@grpc/grpc-js';
import { Http2SubchannelConnector, type Transport } from '@grpc/grpc-js/build/src/transport.js';

export type { Transport };
export type TransportCall = ReturnType<Transport['createCall']>;

/** Reports each socket that gRPC has connected with these credentials, before its handshake. */
export function watchSockets(credentials: ChannelCredentials, connected: (socket: Socket) => void): void {
  afterEachCall(credentials, '_createSecureConnector', (connector: experimental.SecureConnector) => {
    const secure = connector.connect.bind(connector);
    connector.connect = (socket) => {
      connected(socket);
      return secure(socket);
    };
  });
}

/** Starts gRPC's transport on `socket`, and reports its HTTP/2 session before that reads. */
export function connectTransport(
  socket: Socket,
  options: ChannelOptions,
  created: (session: Http2Session) => void,
): { readonly transport: Promise<Transport>; cancel(): void } {
  const connector = new Http2SubchannelConnector(noTarget);
  const connect = async (): Promise<Transport> => {
    watchSession(connector, created);
    const secured = { socket: socket.setNoDelay(), secure: socket instanceof TLSSocket };
    // The socket may still be emitting the event of its handshake, for which HTTP/2 would then wait.
    await Promise.resolve();
    return partOf<CreateSession>(connector, 'createSession')(secured, noTarget, options);
  };
  return { transport: connect(), cancel: () => connector.shutdown() };
}

/** Reports each HTTP/2 session of `client` before it reads. The client must have a pool of its own. */
export function watchSessions(client: Client, created: (session: Http2Session) => void): void {
  const pool = partOf<object>(partOf(client.getChannel(), 'internalChannel'), 'subchannelPool');
  afterEachCall(pool, 'getOrCreateSubchannel', (subchannel: object) =>
    watchSession(partOf(subchannel, 'connector'), created),
  );
}

/** The HTTP/2 servers behind the connection injectors of `server`. */
export const http2ServersOf = (server: Server): Iterable<Http2Server> =>
  partOf<ReadonlyMap<Http2Server, unknown>>(server, 'http2Servers').keys();

type CreateSession = (
  secured: { readonly socket: Socket; readonly secure: boolean },
  address: typeof noTarget,
  options: ChannelOptions,
) => Promise<Transport>;

/** The socket is connected, and each call names its own authority. So nothing ever connects to this target. */
const noTarget = { scheme: 'unix', path: 'holdfast' };

function watchSession(connector: object, created: (session: Http2Session) => void): void {
  afterEachCall(connector, 'createSession', () => {
    // It is null if the socket has closed meanwhile.
    const session = partOf<Http2Session | null>(connector, 'session');
    if (session !== null) created(session);
  });
}

function afterEachCall<Result>(owner: object, name: string, returned: (result: Result) => void): void {
  const method = partOf<(...args: unknown[]) => Result>(owner, name);
  Reflect.set(owner, name, (...args: unknown[]) => {
    const result = method.apply(owner, args);
    returned(result);
    return result;
  });
}

function partOf<Part>(whole: object, name: string): Part {
  const part: Part | undefined = Reflect.get(whole, name);
  if (part !== undefined) return part;
  throw new Error(`@grpc/grpc-js lacks its private part ${name}: install the version that holdfast depends on`);
}
