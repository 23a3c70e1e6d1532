import { type MemberId, nodeIdOf } from '../../raft/index.ts';
import type { Address, Clock } from '../platform/index.ts';
import { ClientStreams } from './clients/client-streams.ts';
import { byRoute, encodeFrames, type Route, routeOf } from './codec/frame-codec.ts';
import { requireAddress, TransportError } from './errors.ts';
import {
  defaultTransportLimits,
  defaultTransportTiming,
  type TransportLimits,
  type TransportTiming,
} from './limits.ts';
import { ConnectionListener } from './listen/connection-listener.ts';
import { type AddressMismatch, PeerLink } from './peers/peer-link.ts';
import { PeerStreams } from './peers/peer-streams.ts';
import { RateLimitedLog, silentLogger, type TransportLogger } from './rate-limited-log.ts';
import type { Outbox } from './streams/outbox.ts';
import { ReceiveWindows } from './streams/receive-windows.ts';
import type { StreamContext } from './streams/stream-context.ts';
import { closeDistrusted } from './tls/close-distrusted.ts';
import { refuseExposure, type TlsSecurity } from './tls/security.ts';
import type {
  ClientAcceptor,
  Packet,
  PeerAddress,
  PeerAnswer,
  PeerHandlers,
  PeerQuestion,
  PeerTransport,
} from './transport.ts';

export interface GrpcTransportOptions {
  /** `host:port` on which to accept peers and clients. Port 0 selects a free port. Undefined accepts no connections. */
  readonly listen: string | undefined;
  /** The id of this node. `setPeers` ignores a peer with this id. */
  readonly selfNodeId: string;
  readonly handlers: PeerHandlers;
  /** If undefined, remote clients get the gRPC status UNIMPLEMENTED. */
  readonly clients?: ClientAcceptor | undefined;
  readonly clock: Clock;
  /** Logs nothing by default. */
  readonly logger?: TransportLogger | undefined;
  readonly limits?: Partial<TransportLimits> | undefined;
  readonly timing?: Partial<TransportTiming> | undefined;
  /** Allows unencrypted connections to other machines. */
  readonly insecure: boolean;
  /** Encrypts all connections. */
  readonly tls?: TlsSecurity | undefined;
}

/** Streams between nodes, and from clients to nodes, over gRPC. See `PeerTransport` for its guarantees. */
export class GrpcTransport implements PeerTransport {
  readonly #options: GrpcTransportOptions;
  readonly #context: StreamContext;
  readonly #links = new Map<string, PeerLink>();
  readonly #listener: ConnectionListener;
  readonly #peers: PeerStreams;
  readonly #clients: ClientStreams | undefined;
  #closing: Promise<void> | undefined;

  constructor(options: GrpcTransportOptions) {
    const { clock, handlers } = options;
    const limits = { ...defaultTransportLimits, ...options.limits };
    const timing = { ...defaultTransportTiming, ...options.timing };
    const notices = new RateLimitedLog(options.logger ?? silentLogger, clock);
    this.#options = options;
    const security = { insecure: options.insecure, tls: options.tls };
    this.#context = { clock, handlers, limits, timing, notices, windows: new ReceiveWindows(clock), security };
    this.#listener = new ConnectionListener(this.#context);
    this.#peers = new PeerStreams(this.#listener, this.#context, {
      hostsOf: (nodeId) => this.#links.get(nodeId)?.hosts ?? [],
      arrived: (hello) => this.#links.get(hello.nodeId)?.retryIfDue(),
      refused: (hello, refused) => this.#links.get(hello.nodeId)?.report({ ...refused, by: 'us' }),
    });
    this.#peers.register(this.#listener.server);
    if (options.clients !== undefined) {
      this.#clients = new ClientStreams(this.#listener, this.#context, options.clients);
    }
  }

  /**
   * Starts to accept connections and returns the bound port, or 0 if `listen` is undefined. Rejects with a
   * `TransportError`: `INVALID_ADDRESS`, `INSECURE`, `ADDRESS_IN_USE`, `LISTEN_FAILED` or `CLOSED`.
   */
  async listen(): Promise<{ readonly port: number }> {
    if (this.#closing !== undefined) throw new TransportError('CLOSED', 'the transport is closed');
    if (this.#options.listen === undefined) return { port: 0 };
    const address: Address = requireAddress(this.#options.listen, 'listen address');
    const exposed = refuseExposure(address, this.#context.security);
    if (exposed !== undefined) throw exposed;
    return { port: await this.#listener.listen(address) };
  }

  setPeers(peers: readonly PeerAddress[]): void {
    if (this.#closing !== undefined) return;
    const wanted = new Map(peers.map((peer) => [peer.nodeId, peer]));
    wanted.delete(this.#options.selfNodeId);
    for (const [nodeId, link] of this.#links) {
      if (wanted.get(nodeId)?.address === link.peer.address) wanted.delete(nodeId);
      else {
        this.#links.delete(nodeId);
        link.close();
      }
    }
    for (const [nodeId, peer] of wanted) {
      this.#links.set(nodeId, new PeerLink(peer, this.#context, () => this.#peers.originOf(nodeId)));
    }
  }

  /** The peers that are connected at another address than they advertise. */
  get addressMismatches(): readonly AddressMismatch[] {
    return [...this.#links.values()].flatMap((link) => link.addressMismatch ?? []);
  }

  disconnect(member: MemberId): void {
    this.#peers.disconnect(member);
  }

  send(to: MemberId, packets: readonly Packet[]): void {
    const [first] = packets;
    if (first !== undefined && packets.length === 1) return this.#offer(to, routeOf(first), packets);
    for (const [route, group] of byRoute(packets)) this.#offer(to, route, group);
  }

  ask(nodeId: string, question: PeerQuestion, limitMs: number, done: (answer: PeerAnswer | undefined) => void): void {
    const link = this.#links.get(nodeId);
    if (link === undefined) done(undefined);
    else link.ask(question, limitMs, done);
  }

  /**
   * Other certificates are in force. Connections that they do not trust are closed, first the links of this node. If those
   * stayed, a leader with the wrong authority would keep its followers by heartbeats, although none of them can reach it.
   */
  renewCertificates(): void {
    const {
      clock,
      security: { tls },
    } = this.#context;
    if (tls === undefined || !this.#listener.renewCertificates(tls.certificates())) return;
    const links = [...this.#links.values()].flatMap((link) => link.secured ?? []);
    closeDistrusted([...links, ...this.#listener.secured], tls, clock);
  }

  /**
   * Ends all links and streams after sending the accepted packets, and releases the port. Takes at most the grace
   * period and never rejects.
   */
  close(): Promise<void> {
    this.#closing ??= this.#close();
    return this.#closing;
  }

  async #close(): Promise<void> {
    const closed = this.#listener.close();
    for (const link of this.#links.values()) link.end();
    this.#links.clear();
    this.#peers.close();
    this.#clients?.close();
    await closed;
  }

  #outboxOf(to: MemberId, route: Route): Outbox | undefined {
    if (route.isReply) return this.#peers.outboxOf(to, route.streamClass);
    return this.#links.get(nodeIdOf(to))?.outboxOf(to, route);
  }

  #offer(to: MemberId, route: Route, packets: readonly Packet[]): void {
    const outbox = this.#outboxOf(to, route);
    if (outbox === undefined) return;
    const single = packets.length === 1 ? packets[0] : undefined;
    if (single !== undefined && outbox.offerCompact(single)) return;
    const { limits, notices } = this.#context;
    const { frames, oversized } = encodeFrames(packets, limits.messageBytesMax);
    let dropped = 0;
    for (const frame of frames) if (!outbox.offer(frame)) dropped += 1;
    if (oversized > 0) {
      notices.warn('oversized', to, `${oversized} ${route.streamClass} packets above ${limits.messageBytesMax} bytes`);
    }
    if (dropped > 0) notices.warn('queue-full', to, `${route.streamClass} packets dropped: the peer reads too slowly`);
  }
}
