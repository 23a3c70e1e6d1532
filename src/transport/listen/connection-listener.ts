import { createServer, type Server as Listener, type ListenOptions, type Socket } from 'node:net';
import type { TLSSocket } from 'node:tls';
import { Server } from '@grpc/grpc-js';
import {
  type Address,
  type Clock,
  codeOf,
  DescriptorReserve,
  formatAddress,
  type MeasureDescriptors,
  type ReservePart,
  type Timer,
  waitingConnectionsMin,
} from '../../platform/index.ts';
import { bulkByte } from '../bulk/frames.ts';
import { TransportError } from '../errors.ts';
import type { TransportLimits, TransportTiming } from '../limits.ts';
import type { RateLimitedLog } from '../rate-limited-log.ts';
import { type Caller, connectionOf, nameOf } from '../streams/connection-names.ts';
import { guardDenoSession, isDeno } from '../streams/deno-http2.ts';
import { clientService, type ServeClient, serverOptions } from '../streams/grpc.ts';
import { http2ServersOf } from '../streams/grpc-internals.ts';
import type { ReceiveWindows } from '../streams/receive-windows.ts';
import {
  bulkProtocol,
  type ConnectionProof,
  handshakeByte,
  probeProtocol,
  proofOf,
  TlsAcceptor,
  unencrypted,
} from '../tls/acceptor.ts';
import type { Certificates } from '../tls/certificates.ts';
import type { SecuredConnection } from '../tls/close-distrusted.ts';
import { type Security, serverCredentials } from '../tls/security.ts';
import { SilenceWatch } from './silence-watch.ts';
import { UnidentifiedConnections } from './unidentified-connections.ts';

/** An accepted connection. `streams` is the number of open streams with a completed handshake. */
interface InboundConnection {
  readonly socket: Socket;
  proof: ConnectionProof;
  streams: number;
  hasGreeted: boolean;
  /**
   * It has begun as gRPC or TLS does, and has not exceeded its time. A caller may end such a connection before its
   * introduction, because another one was faster.
   */
  isUnderWay: boolean;
  timer: Timer | undefined;
}

/** The first byte of HTTP/2 without TLS. */
const http2Byte = 0x50;

/**
 * The listening port and its connections. They are accepted here and then passed to gRPC. This allows a limit on their
 * number, a timeout for connections without a handshake, and a reliable shutdown.
 */
export class ConnectionListener {
  /** The gRPC server on which services are registered. */
  readonly server: Server;
  readonly #listener: Listener;
  readonly #connections = new Map<string, InboundConnection>();
  readonly #clock: Clock;
  readonly #timing: TransportTiming;
  readonly #log: RateLimitedLog;
  readonly #tls: TlsAcceptor | undefined;
  readonly #unidentified: UnidentifiedConnections;
  readonly #limits: TransportLimits;
  readonly #reserve: DescriptorReserve;
  #isLocal = false;
  #accepted = 0;
  readonly #injector: ReturnType<Server['createConnectionInjector']>;
  #serveBulk: ((socket: Socket) => void) | undefined;
  #serveClient: ServeClient | undefined;
  #isClosed = false;

  constructor(options: {
    readonly clock: Clock;
    readonly limits: TransportLimits;
    readonly timing: TransportTiming;
    readonly notices: RateLimitedLog;
    readonly windows: ReceiveWindows;
    readonly security: Security;
    readonly measureDescriptors?: MeasureDescriptors | undefined;
  }) {
    this.#clock = options.clock;
    this.#timing = options.timing;
    this.#log = options.notices;
    this.server = new Server(serverOptions(options.limits, (call) => this.#serveClient?.(call)));
    this.#limits = options.limits;
    this.#reserve = new DescriptorReserve({
      clock: options.clock,
      connections: () => this.#connections.size,
      measure: options.measureDescriptors,
    });
    const bytesMax = options.limits.unidentifiedBytesMax;
    this.#unidentified = new UnidentifiedConnections({
      clock: options.clock,
      bytesMax,
      closed: ({ remoteAddress }) =>
        this.#log.warn('too-much', String(remoteAddress), `more than ${bytesMax} bytes without an introduction`),
    });
    this.#injector = this.server.createConnectionInjector(serverCredentials());
    for (const server of http2ServersOf(this.server)) {
      if (isDeno) server.on('session', guardDenoSession);
      options.windows.attach(server);
      server.on('session', (session) => new SilenceWatch(session, this.#clock, this.#timing.inboundKeepaliveMs));
    }
    const { tls } = options.security;
    if (tls !== undefined) {
      this.#tls = new TlsAcceptor(tls.certificates(), {
        secured: (socket) => this.#secured(socket),
        failed: (host, text) => this.#log.warn('tls', host, `a TLS handshake failed: ${text}`),
      });
    }
    this.#listener = createServer({ noDelay: true, allowHalfOpen: false }, (socket) => {
      this.#admit(socket);
      if (socket.destroyed) return;
      peekByte(socket, (byte) => this.#begin(socket, byte));
    });
  }

  /** Whether it listens on a Unix domain socket. */
  get isLocal(): boolean {
    return this.#isLocal;
  }

  /**
   * How many clients are too many for this part of the reserve of file descriptors. Connections without a handshake do not
   * count, because they soon end or make room for others.
   */
  excessClients(part: ReservePart): number {
    return Math.max(0, this.#reserve.shortfall(part) - this.#unidentified.size);
  }

  /** Returns the bound port. Rejects with a `TransportError`. */
  listen(address: Address): Promise<number> {
    return this.#bind({ host: address.host, port: address.port }, formatAddress(address));
  }

  /** Listens on a Unix domain socket. Rejects with a `TransportError`. */
  async listenLocally(path: string): Promise<void> {
    this.#isLocal = true;
    await this.#bind({ path }, path);
  }

  #bind(target: ListenOptions, where: string): Promise<number> {
    return new Promise((resolve, reject) => {
      const failed = (error: Error): void => reject(explain(error, where));
      const closed = (): void => reject(new TransportError('CLOSED', 'the transport was closed meanwhile'));
      this.#listener.once('error', failed);
      this.#listener.once('close', closed);
      this.#listener.listen({ ...target, exclusive: true }, () => {
        this.#listener.off('error', failed);
        // If `close` was called during the name lookup, there was nothing to close yet.
        if (this.#isClosed) this.#listener.close();
        // Later errors concern single connections that could not be accepted, not the port.
        this.#listener.on('error', (error) => this.#log.warn('accept', 'all', error.message));
        const bound = this.#listener.address();
        resolve(bound !== null && typeof bound === 'object' ? bound.port : 0);
      });
    });
  }

  /** The calls of clients are passed to `serve`. Without it, gRPC refuses them. */
  serveClients(serve: ServeClient): void {
    this.#serveClient = serve;
    // This only makes the path known. The interceptor of `serverOptions` takes the calls.
    this.server.addService(clientService, {});
  }

  /** Bulk connections are passed to `serve`. All others belong to the gRPC server. */
  serveBulk(serve: (socket: Socket) => void): void {
    this.#serveBulk = serve;
  }

  /**
   * A stream has completed its handshake, so its connection stays open. Call the returned function when that stream has
   * ended.
   */
  welcome(caller: Caller): () => void {
    const connection = this.#connections.get(connectionOf(caller));
    if (connection === undefined) return () => {};
    this.#unidentified.delete(connection.socket);
    connection.hasGreeted = true;
    connection.streams += 1;
    connection.timer?.cancel();
    return () => {
      connection.streams -= 1;
      if (connection.streams === 0 && !connection.socket.destroyed) this.#expectStream(connection, this.#timing.idleMs);
    };
  }

  /** A stream has introduced itself and was refused. The end of its connection is then not logged. */
  recognise(caller: Caller): void {
    const connection = this.#connections.get(connectionOf(caller));
    if (connection !== undefined) connection.hasGreeted = true;
  }

  /** What the connection of `caller` proves about the other side. */
  proofOf(caller: Caller): ConnectionProof {
    return this.#connections.get(connectionOf(caller))?.proof ?? unencrypted;
  }

  /** Uses other certificates for new connections. Returns whether they lack an authority that open ones may rely on. */
  renewCertificates(certificates: Certificates): boolean {
    return this.#tls?.renew(certificates) ?? false;
  }

  /** The connections whose other side has shown a certificate, the newest first. */
  get secured(): readonly SecuredConnection[] {
    return [...this.#connections.values()]
      .reverse()
      .flatMap(({ proof: { certificate }, socket }) =>
        certificate === undefined
          ? []
          : [{ certificate, isOpen: () => !socket.destroyed, close: () => socket.destroy() }],
      );
  }

  /** Closes the connection of `caller`. Needed if the other side does not even read the end of the stream. */
  disconnect(caller: Caller): void {
    this.#connections.get(connectionOf(caller))?.socket.destroy();
  }

  /** Stops listening at once. Connections that are still open after the grace period are closed. */
  async close(): Promise<void> {
    this.#isClosed = true;
    this.#unidentified.close();
    const closed = new Promise<void>((resolve) => {
      // The callback is also called, with an error, if the server never listened.
      this.#listener.close(() => resolve());
    });
    for (const connection of this.#connections.values()) if (connection.streams === 0) connection.socket.destroy();
    const grace = this.#clock.after(this.#timing.closeGraceMs, () => {
      for (const connection of this.#connections.values()) connection.socket.destroy();
    });
    await closed;
    grace.cancel();
    for (const connection of this.#connections.values()) connection.timer?.cancel();
    this.server.forceShutdown();
  }

  #admit(socket: Socket): void {
    this.#accepted += 1;
    // A connection is named by the address of its socket, which a local one does not have.
    if (this.#isLocal) {
      Object.defineProperties(socket, { remoteAddress: { value: 'local' }, remotePort: { value: this.#accepted } });
    }
    const name = nameOf(socket);
    const host = String(socket.remoteAddress);
    const connection: InboundConnection = {
      socket,
      proof: unencrypted,
      streams: 0,
      hasGreeted: false,
      isUnderWay: false,
      timer: undefined,
    };
    this.#connections.set(name, connection);
    this.#unidentified.add(socket);
    this.#expectStream(connection, this.#timing.inboundHelloMs);
    // The HTTP/2 session has its own error listeners. This one remains when they are removed.
    socket.on('error', () => {});
    socket.once('close', () => {
      this.#connections.delete(name);
      this.#unidentified.delete(socket);
      connection.timer?.cancel();
      // A probe sends no data, so its end is not logged.
      if (!connection.hasGreeted && !connection.isUnderWay && socket.bytesRead > 0) {
        this.#log.warn('stranger', host, 'a connection ended without a valid introduction');
      }
    });
    const { connectionsMax, unidentifiedMax } = this.#limits;
    if (this.#connections.size > connectionsMax || this.#unidentified.size > unidentifiedMax) {
      this.#makeRoom('too many connections: one was closed');
    } else if (this.#unidentified.size > waitingConnectionsMin && this.#reserve.shortfall('half') > 0) {
      this.#makeRoom('too few file descriptors: a connection was closed. Raise the limit of open files (ulimit -n)');
    }
  }

  /** Otherwise connections without a handshake could take all the room, and keep out the other nodes. */
  #makeRoom(why: string): void {
    this.#log.warn('overloaded', 'all', why);
    const closed = this.#unidentified.closeOldest();
    if (closed !== undefined) this.recognise(nameOf(closed));
  }

  #secured(socket: TLSSocket): void {
    const connection = this.#connections.get(nameOf(socket));
    if (connection === undefined) {
      socket.destroy();
      return;
    }
    connection.proof = proofOf(socket);
    connection.hasGreeted = socket.alpnProtocol === probeProtocol;
    this.#expectStream(connection, this.#timing.inboundHelloMs);
    socket.on('error', () => {});
    this.#serve(socket, socket.alpnProtocol === bulkProtocol);
  }

  #begin(socket: Socket, byte: number | undefined): void {
    const tls = byte === handshakeByte ? this.#tls : undefined;
    const connection = this.#connections.get(nameOf(socket));
    if (connection !== undefined) connection.isUnderWay = tls !== undefined || byte === http2Byte;
    if (tls === undefined) this.#serve(socket, byte === bulkByte);
    else tls.accept(socket);
  }

  #serve(socket: Socket, isBulk: boolean): void {
    if (!isBulk) this.#injector.injectConnection(socket);
    else if (this.#serveBulk === undefined) socket.destroy();
    else this.#serveBulk(socket);
  }

  #expectStream(connection: InboundConnection, ms: number): void {
    connection.timer?.cancel();
    connection.timer = this.#clock.after(ms, () => {
      connection.isUnderWay = false;
      connection.socket.destroy();
    });
  }
}

function explain(error: Error, where: string): TransportError {
  if (codeOf(error) === 'EADDRINUSE') {
    return new TransportError('ADDRESS_IN_USE', `cannot listen on ${where}: something is already listening there`, {
      cause: error,
    });
  }
  return new TransportError('LISTEN_FAILED', `cannot listen on ${where}: ${error.message}`, { cause: error });
}

/** Calls `decide` with the first byte that arrives. The byte stays in the stream. */
function peekByte(socket: Socket, decide: (byte: number | undefined) => void): void {
  const read = (): void => {
    const bytes: Buffer | null = socket.read();
    if (bytes === null) {
      if (!socket.readableEnded && !socket.destroyed) socket.once('readable', read);
      return;
    }
    socket.unshift(bytes);
    decide(bytes[0]);
  };
  socket.once('readable', read);
}
