import { connect, type Socket } from 'node:net';
import { connect as connectTls } from 'node:tls';
import { type MemberId, memberId } from '../../../raft/index.ts';
import type { LevelRange } from '../../commands/index.ts';
import type { Timer } from '../../platform/index.ts';
import { decodePeerHello, encodePeerHello } from '../codec/handshake.ts';
import type { ReachedAddress } from '../dial/reach.ts';
import type { Outbox } from '../streams/outbox.ts';
import type { StreamContext } from '../streams/stream-context.ts';
import { bulkProtocol } from '../tls/acceptor.ts';
import type { Hello, Refused } from '../transport.ts';
import { BulkChannel } from './bulk-channel.ts';
import type { CarriedClass } from './frames.ts';

export interface OutboundBulkEvents {
  /** The peer has introduced itself. Returning a refusal ends the connection. */
  greeted(hello: Hello): Refused | undefined;
  opened(): void;
  /** Called once, unless this side has closed the connection. */
  closed(why: string): void;
}

/** Only replies arrive here, and they are small. */
const readBytesMax = 16 * 1024;

/** The bulk connection that this node opens to a peer. It sends log entries and snapshots, and receives the replies. */
export class OutboundBulk {
  readonly #context: StreamContext;
  readonly #events: OutboundBulkEvents;
  readonly #socket: Socket;
  readonly #limit: Timer;
  #channel: BulkChannel | undefined;
  #self: MemberId = '';
  #isClosed = false;

  constructor(target: ReachedAddress, context: StreamContext, events: OutboundBulkEvents) {
    this.#context = context;
    this.#events = events;
    const { clock, timing } = context;
    this.#limit = clock.after(timing.helloMs, () => this.#fail(`no introduction within ${timing.helloMs} ms`));
    this.#socket = this.#dial(target);
    this.#socket.on('error', (error) => this.#fail(error.message));
    // Without replies the connection is of no use, even if the other side still reads.
    this.#socket.once('end', () => this.#fail('the connection ended'));
    this.#socket.once('close', () => this.#fail('the connection ended'));
  }

  get isOpen(): boolean {
    return this.#channel?.isOpen === true;
  }

  /** The queue for requests; undefined if they would be lost. */
  outboxOf(streamClass: CarriedClass): Outbox | undefined {
    const channel = this.#channel;
    if (channel?.isOpen !== true || (streamClass === 'forward' && !channel.isPeerReady)) return undefined;
    return channel.outboxOf(streamClass);
  }

  /** Ends an open connection after sending all accepted packets. `closed` is called when it has ended. */
  end(): void {
    this.#channel?.end();
  }

  /** Ends the connection at once. */
  close(): void {
    this.#isClosed = true;
    this.#limit.cancel();
    this.#channel?.close();
    this.#socket.destroy();
  }

  #dial({ address: { host, port }, serverName, tls }: ReachedAddress): Socket {
    if (tls === undefined) {
      // Without a buffer of its own, a socket allocates one for each read.
      const buffer = Buffer.allocUnsafeSlow(readBytesMax);
      const callback = (length: number): boolean => {
        this.#channel?.read(buffer.subarray(0, length));
        return true;
      };
      const socket = connect({ host, port, noDelay: true, onread: { buffer, callback } });
      return socket.once('connect', () => this.#introduce());
    }
    // The files may have been renewed since the peer was reached.
    const { context } = this.#context.security.tls?.certificates() ?? tls.certificates;
    const socket = connectTls({
      host,
      port,
      servername: serverName,
      secureContext: context,
      ALPNProtocols: [bulkProtocol],
      // The default depends on NODE_TLS_REJECT_UNAUTHORIZED, which an application may set for other connections.
      rejectUnauthorized: true,
      // The names are checked below, with rules that depend on who is expected there.
      checkServerIdentity: () => undefined,
    });
    socket.setNoDelay(true);
    return socket.once('secureConnect', () => {
      const certificate = socket.getPeerX509Certificate();
      const certificateError = certificate === undefined ? 'it has no certificate' : tls.distrust(certificate);
      if (certificateError !== undefined) this.#fail(certificateError);
      else if (socket.alpnProtocol !== bulkProtocol) this.#fail('the peer does not accept the application protocol');
      else this.#introduce();
    });
  }

  #introduce(): void {
    if (this.#isClosed) return;
    const { handlers, timing } = this.#context;
    const own = handlers.hello();
    this.#self = memberId(own.nodeId, own.incarnation);
    this.#channel = new BulkChannel(this.#socket, this.#context, {
      isOpener: true,
      liveness: { busyMs: timing.keepaliveMs, idleMs: timing.inboundKeepaliveMs, replyMs: timing.keepaliveMs },
      greeted: (greeting, levels) => this.#greet(greeting, levels),
      used: () => {},
      closed: (mistake) => this.#fail(mistake ?? 'the connection ended'),
    });
    this.#channel.introduce(encodePeerHello(own), own.levels);
  }

  #greet(bytes: Buffer, levels: LevelRange | undefined): void {
    const greeting = decodePeerHello(bytes);
    if (greeting.kind === 'bad') return this.#fail(greeting.bad);
    if (greeting.kind === 'refused') return this.#fail(greeting.refused.text);
    const refused = this.#events.greeted({ ...greeting.hello, levels });
    if (refused !== undefined) return this.#fail(refused.text);
    this.#limit.cancel();
    this.#channel?.open({ peer: memberId(greeting.hello.nodeId, greeting.hello.incarnation), self: this.#self });
    this.#events.opened();
  }

  #fail(why: string): void {
    if (this.#isClosed) return;
    this.close();
    this.#events.closed(why);
  }
}
