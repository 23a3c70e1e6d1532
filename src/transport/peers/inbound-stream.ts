import { status } from '@grpc/grpc-js';
import type { Timer } from '../../platform/index.ts';
import { decodeFrame, type Route, type StreamClass } from '../codec/frame-codec.ts';
import { encodePeerHello, encodeRefusal } from '../codec/handshake.ts';
import { announceBulk, headersBefore, headersWith, levelsIn } from '../codec/headers.ts';
import { addressingError, type Ends } from '../codec/sender-check.ts';
import { connectionOf } from '../streams/connection-names.ts';
import { hostOf, type IncomingCall } from '../streams/grpc.ts';
import { Outbox } from '../streams/outbox.ts';
import { greetPeer } from '../streams/peer-greeting.ts';
import type { PeerStream, PeerStreamEvents } from '../streams/peer-stream.ts';
import type { StreamContext } from '../streams/stream-context.ts';
import type { Hello, Refused } from '../transport.ts';

/** A stream that a peer opened to this node. It receives requests and sends replies. */
export class InboundStream implements PeerStream {
  readonly kind: StreamClass;
  readonly #outbox: Outbox;
  readonly #call: IncomingCall;
  readonly #context: StreamContext;
  readonly #events: PeerStreamEvents;
  readonly #route: Route;
  readonly #limit: Timer;
  #hello: Hello | undefined;
  /** Undefined before the handshake. */
  #ends: Ends | undefined;
  /** Set while the introduction waits for the end of the inquiry of this process. */
  #wait: Timer | undefined;
  #isClosed = false;

  constructor(call: IncomingCall, streamClass: StreamClass, context: StreamContext, events: PeerStreamEvents) {
    this.#call = call;
    this.kind = streamClass;
    this.#context = context;
    this.#events = events;
    this.#route = { streamClass, isReply: false };
    const { limits, timing } = context;
    this.#outbox = new Outbox({ bytesMax: limits.queueBytesMax, messagesMax: limits.queueMessagesMax });
    const limitMs = timing.inboundHelloMs;
    this.#limit = context.clock.after(limitMs, () => this.#fail(`no introduction within ${limitMs} ms`));
    const peer = connectionOf(call);
    context.windows.expect(peer);
    call.on('data', (bytes: Buffer) => {
      context.windows.received(peer, bytes.length);
      this.#read(bytes);
    });
    call.on('end', () => this.end());
    call.on('cancelled', () => this.#lost());
    call.on('error', () => this.#lost());
  }

  get hello(): Hello | undefined {
    return this.#hello;
  }

  outboxOf(): Outbox {
    return this.#outbox;
  }

  end(): void {
    if (this.#isClosed) return;
    if (this.#ends === undefined) this.#call.end();
    else this.#outbox.end();
    this.#closed();
  }

  refuse(refused: Refused): void {
    if (this.#isClosed) return;
    const headers = headersBefore(refused);
    if (headers !== undefined) this.#call.sendMetadata(headers);
    this.#call.write(encodeRefusal(refused));
    this.#call.end();
    this.#closed();
  }

  #read(bytes: Buffer): void {
    if (this.#isClosed) return;
    if (this.#ends !== undefined) return this.#receive(bytes, this.#ends);
    if (this.#wait !== undefined) return this.#fail('a message before the answer to its introduction');
    const inquiry = this.#context.handlers.inquiry();
    if (inquiry === undefined) return this.#greet(bytes);
    // After a refusal, the peer would pause before it dials again.
    this.#events.recognised();
    this.#wait = inquiry.whenOver(() => this.#greet(bytes));
  }

  #greet(bytes: Buffer): void {
    const greeting = greetPeer(bytes, levelsIn(this.#call.metadata), this.#context, this.#events);
    if (greeting.kind === 'bad') return this.#fail(greeting.bad);
    if (greeting.kind === 'refused') {
      this.#context.notices.refused('refused', hostOf(this.#call), greeting.refused);
      this.refuse(greeting.refused);
      if (greeting.hello !== undefined) this.#events.refused(greeting.hello, greeting.refused);
      return;
    }
    const { hello, own, ends } = greeting;
    this.#limit.cancel();
    this.#hello = hello;
    this.#ends = ends;
    const headers = headersWith(own.levels);
    announceBulk(headers);
    this.#call.sendMetadata(headers);
    this.#call.write(encodePeerHello(own));
    this.#outbox.open(this.#call);
    this.#events.accepted(this);
    this.#events.opened(this, hello);
  }

  #receive(bytes: Buffer, ends: Ends): void {
    const decoded = decodeFrame(bytes, this.#route, this.#context.limits);
    if (!decoded.ok) return this.#fail(decoded.bad);
    for (const packet of decoded.value) {
      const misaddressed = addressingError(packet, ends);
      if (misaddressed !== undefined) this.#context.notices.warn('misaddressed', ends.peer, misaddressed);
      else this.#context.handlers.receive(ends.peer, packet);
    }
  }

  /** An invalid frame ends only its own stream. Other streams of the peer, and other peers, are not affected. */
  #fail(why: string): void {
    if (this.#isClosed) return;
    const subject = this.#ends?.peer ?? hostOf(this.#call);
    this.#context.notices.warn('bad-input', subject, `${this.kind} stream closed: ${why}`);
    this.#outbox.close();
    this.#closed();
    this.#call.emit('error', { code: status.INVALID_ARGUMENT, details: 'bad input' });
  }

  #lost(): void {
    this.#outbox.close();
    this.#closed();
  }

  #closed(): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.#limit.cancel();
    this.#wait?.cancel();
    this.#events.closed(this);
  }
}
