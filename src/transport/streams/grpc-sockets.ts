import type { Socket } from 'node:net';
import { type ChannelCredentials, type ChannelOptions, Client } from '@grpc/grpc-js';
import type { Clock } from '../../platform/index.ts';
import { guardDenoSession, isDeno } from './deno-http2.ts';

export interface SocketWatch {
  readonly clock: Clock;
  /** If gRPC connects by itself: called after the TCP connect, and again after the TLS handshake or at once without one. */
  readonly progressed?: (() => void) | undefined;
}

/**
 * How long a connection may stay open after its client was closed, in milliseconds. A node that works finishes its TLS
 * handshake meanwhile, or it would report that as failed.
 */
const lingerMs = 2_000;

/**
 * A client whose connections end after `close`. gRPC itself leaves one open that is still in its handshake, and that keeps
 * the process running for as long as the other side hangs.
 *
 * With a `ready` connection it uses that one, and makes no other. It must be as secure as the credentials demand.
 */
export class ClosingClient extends Client {
  readonly #clock: Clock;
  readonly #sockets = new Set<Socket>();
  #isClosed = false;

  constructor(
    target: string,
    credentials: ChannelCredentials,
    options: ChannelOptions,
    watch: SocketWatch,
    ready?: Socket,
  ) {
    super(target, credentials, options);
    this.#clock = watch.clock;
    const isWatched = watchSockets(credentials, ready, {
      connected: (socket) => {
        ready?.destroy();
        this.#add(socket);
        watch.progressed?.();
      },
      secured: () => watch.progressed?.(),
    });
    if (isDeno) watchSessions(this, guardDenoSession);
    if (ready === undefined) return;
    this.#add(ready);
    if (isWatched) handOver(this, ready);
  }

  override close(): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    super.close();
    for (const socket of this.#sockets) this.#abandon(socket);
  }

  #add(socket: Socket): void {
    if (this.#isClosed) return this.#abandon(socket);
    this.#sockets.add(socket);
    socket.once('close', () => this.#sockets.delete(socket));
  }

  #abandon(socket: Socket): void {
    const timer = this.#clock.after(lingerMs, () => socket.destroy());
    socket.unref().once('close', () => timer.cancel());
  }
}

interface SocketEvents {
  connected(socket: Socket): void;
  secured(): void;
}

/**
 * Reports the sockets that gRPC connects with these credentials, to which it has no public access, and spares `ready` a
 * second handshake. If a later version connects differently, the result is false, and a test fails.
 */
function watchSockets(credentials: ChannelCredentials, ready: Socket | undefined, events: SocketEvents): boolean {
  if (typeof credentials._createSecureConnector !== 'function') return false;
  const createConnector = credentials._createSecureConnector.bind(credentials);
  credentials._createSecureConnector = (...target) => {
    const connector = createConnector(...target);
    const secure = connector.connect.bind(connector);
    connector.connect = async (socket) => {
      if (socket === ready) return { socket, secure: credentials._isSecure() };
      events.connected(socket);
      const result = await secure(socket);
      events.secured();
      return result;
    };
    return connector;
  };
  return true;
}

/**
 * Lets gRPC take `socket` where it would make a TCP connection, for which it has no option. If a later version is built
 * differently, it connects by itself with all checks, and a test fails.
 */
function handOver(client: Client, socket: Socket): void {
  const unused = [socket];
  const tcpConnect = async (): Promise<Socket> => unused.pop() ?? Promise.reject(new Error('the connection has ended'));
  watchConnectors(client, (connector) => Reflect.set(connector, 'tcpConnect', tcpConnect));
}

/** Reports each HTTP/2 session of `client` before it reads. If a later version of gRPC is built differently, a test fails. */
function watchSessions(client: Client, created: (session: object) => void): void {
  watchConnectors(client, (connector) =>
    afterEachCall(connector, 'createSession', () => {
      const session = partOf(connector, 'session');
      if (session !== undefined) created(session);
    }),
  );
}

/** Reports the objects with which gRPC connects, before it uses them. The client must have a pool of its own. */
function watchConnectors(client: Client, found: (connector: object) => void): void {
  const pool = partOf(partOf(client.getChannel(), 'internalChannel'), 'subchannelPool');
  afterEachCall(pool, 'getOrCreateSubchannel', (subchannel) => {
    const connector = partOf(subchannel, 'connector');
    if (connector !== undefined) found(connector);
  });
}

function afterEachCall(owner: object | undefined, name: string, returned: (result: unknown) => void): void {
  const method = partOf(owner, name);
  if (owner === undefined || typeof method !== 'function') return;
  Reflect.set(owner, name, (...args: readonly unknown[]): unknown => {
    const result: unknown = Reflect.apply(method, owner, args);
    returned(result);
    return result;
  });
}

function partOf(whole: unknown, name: string): object | undefined {
  const part: unknown = isObject(whole) ? Reflect.get(whole, name) : undefined;
  return isObject(part) ? part : undefined;
}

const isObject = (value: unknown): value is object => Object(value) === value;
