import type { Client, Metadata } from '@grpc/grpc-js';
import { type MemberId, memberId } from '../../../raft/index.ts';
import type { LevelRange } from '../../commands/index.ts';
import type { Timer } from '../../platform/index.ts';
import { decodeFrame, type Route, type StreamClass } from '../codec/frame-codec.ts';
import { decodePeerHello, encodePeerHello } from '../codec/handshake.ts';
import { headersWith, leaderIn, leaderTermIn, levelsIn } from '../codec/headers.ts';
import { addressingError } from '../codec/sender-check.ts';
import { cancelSoon, type OutgoingCall, openPeerStream } from '../streams/grpc.ts';
import { Outbox } from '../streams/outbox.ts';
import type { StreamContext } from '../streams/stream-context.ts';
import type { Hello, Refused, Rejection } from '../transport.ts';

export interface OutboundStreamEvents {
  /** The peer has introduced itself. Returning a refusal ends the stream. */
  greeted(hello: Hello): Refused | undefined;
  opened(): void;
  /** Called once. `rejection` is set if either side refused the handshake. */
  closed(rejection: Rejection | undefined): void;
}

/** A stream that this node opened to a peer. It sends requests and receives replies. */
export class OutboundStream {
  readonly outbox: Outbox;
  readonly #call: OutgoingCall;
  readonly #context: StreamContext;
  readonly #events: OutboundStreamEvents;
  readonly #route: Route;
  readonly #limit: Timer;
  readonly #self: MemberId;
  #peer: MemberId | undefined;
  /** The levels of the peer. Its headers arrive before its introduction. */
  #levels: LevelRange | undefined;
  #leadership: Pick<Refused, 'leader' | 'leaderTerm'> = {};
  #isClosed = false;

  constructor(client: Client, streamClass: StreamClass, context: StreamContext, events: OutboundStreamEvents) {
    this.#context = context;
    this.#events = events;
    this.#route = { streamClass, isReply: true };
    const own = context.handlers.hello();
    this.#call = openPeerStream(client, streamClass, headersWith(own.levels));
    const { limits, timing } = context;
    this.outbox = new Outbox({ bytesMax: limits.queueBytesMax, messagesMax: limits.queueMessagesMax });
    this.#limit = context.clock.after(timing.helloMs, () => this.cancel());
    this.#call.on('metadata', (headers: Metadata) => {
      this.#levels = levelsIn(headers);
      this.#leadership = { leader: leaderIn(headers), leaderTerm: leaderTermIn(headers) };
    });
    this.#call.on('data', (bytes: Buffer) => this.#read(bytes));
    this.#call.on('end', () => this.#closed(undefined));
    this.#call.on('error', () => this.#closed(undefined));
    this.#self = memberId(own.nodeId, own.incarnation);
    this.#call.write(encodePeerHello(own));
  }

  /** Whether packets can be sent. */
  get isOpen(): boolean {
    return this.#peer !== undefined && !this.#isClosed;
  }

  /** Ends the stream after sending all accepted packets. `closed` is called when the peer has ended it too. */
  end(): void {
    if (this.isOpen) this.outbox.end();
    else this.cancel();
  }

  /** Ends the stream at once. */
  cancel(): void {
    this.#close(undefined);
  }

  #read(bytes: Buffer): void {
    if (this.#isClosed) return;
    if (this.#peer === undefined) this.#greet(bytes);
    else this.#receive(bytes, this.#peer);
  }

  #greet(bytes: Buffer): void {
    const greeting = decodePeerHello(bytes);
    if (greeting.kind === 'bad') return this.#fail(greeting.bad);
    if (greeting.kind === 'refused') {
      return this.#close({ ...greeting.refused, ...this.#leadership, by: greeting.byUs ? 'us' : 'peer' });
    }
    const refused = this.#events.greeted({ ...greeting.hello, levels: this.#levels });
    if (refused !== undefined) return this.#close({ ...refused, by: 'us' });
    this.#limit.cancel();
    this.#peer = memberId(greeting.hello.nodeId, greeting.hello.incarnation);
    this.outbox.open(this.#call);
    this.#events.opened();
  }

  #receive(bytes: Buffer, peer: MemberId): void {
    const decoded = decodeFrame(bytes, this.#route, this.#context.limits);
    if (!decoded.ok) return this.#fail(decoded.bad);
    for (const packet of decoded.value) {
      const misaddressed = addressingError(packet, { peer, self: this.#self });
      if (misaddressed !== undefined) this.#context.notices.warn('misaddressed', peer, misaddressed);
      else this.#context.handlers.receive(peer, packet);
    }
  }

  #fail(why: string): void {
    const subject = this.#peer ?? this.#call.getPeer();
    this.#context.notices.warn('bad-input', subject, `${this.#route.streamClass} stream closed: ${why}`);
    this.#close(undefined);
  }

  #close(rejection: Rejection | undefined): void {
    this.#closed(rejection);
    cancelSoon(this.#call, this.#context.clock);
  }

  #closed(rejection: Rejection | undefined): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.#limit.cancel();
    this.outbox.close();
    this.#events.closed(rejection);
  }
}
