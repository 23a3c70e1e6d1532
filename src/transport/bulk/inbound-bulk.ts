import type { Socket } from 'node:net';
import type { LevelRange } from '../../commands/index.ts';
import { encodePeerHello, encodeRefusal } from '../codec/handshake.ts';
import type { Outbox } from '../streams/outbox.ts';
import { greetPeer } from '../streams/peer-greeting.ts';
import type { PeerStream, PeerStreamEvents } from '../streams/peer-stream.ts';
import type { StreamContext } from '../streams/stream-context.ts';
import type { Hello, Refused } from '../transport.ts';
import { BulkChannel } from './bulk-channel.ts';
import type { BulkClass } from './frames.ts';

/** The bulk connection that a peer opened to this node. It receives log entries and snapshots, and sends the replies. */
export class InboundBulk implements PeerStream {
  readonly kind = 'bulk';
  readonly #context: StreamContext;
  readonly #events: PeerStreamEvents;
  readonly #host: string;
  readonly #channel: BulkChannel;
  #hello: Hello | undefined;
  #isClosed = false;

  constructor(socket: Socket, context: StreamContext, events: PeerStreamEvents) {
    this.#context = context;
    this.#events = events;
    this.#host = String(socket.remoteAddress);
    const { inboundKeepaliveMs } = context.timing;
    this.#channel = new BulkChannel(socket, context, {
      isOpener: false,
      liveness: { busyMs: inboundKeepaliveMs, idleMs: inboundKeepaliveMs, replyMs: inboundKeepaliveMs },
      greeted: (greeting, levels) => this.#greet(greeting, levels),
      used: () => {
        if (!this.#isClosed && this.#hello !== undefined) this.#events.opened(this, this.#hello);
      },
      closed: () => this.#closed(),
    });
  }

  get hello(): Hello | undefined {
    return this.#hello;
  }

  outboxOf(bulkClass: BulkClass): Outbox {
    return this.#channel.outboxOf(bulkClass);
  }

  end(): void {
    if (this.#isClosed) return;
    this.#channel.end();
    this.#closed();
  }

  refuse(refused: Refused): void {
    if (this.#isClosed) return;
    this.#channel.introduce(encodeRefusal(refused), undefined);
    this.end();
  }

  #greet(bytes: Buffer, levels: LevelRange | undefined): void {
    if (this.#isClosed) return;
    const greeting = greetPeer(bytes, levels, this.#context, this.#events);
    if (greeting.kind === 'bad') {
      this.#context.notices.warn('bad-input', this.#host, `bulk connection closed: ${greeting.bad}`);
      this.#channel.close();
      return this.#closed();
    }
    if (greeting.kind === 'refused') {
      this.#context.notices.refused('refused', this.#host, greeting.refused);
      this.refuse(greeting.refused);
      if (greeting.hello !== undefined) this.#events.refused(greeting.hello, greeting.refused);
      return;
    }
    const { hello, own, ends } = greeting;
    this.#hello = hello;
    this.#channel.introduce(encodePeerHello(own), own.levels);
    this.#channel.open(ends);
    this.#events.accepted(this);
  }

  #closed(): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.#events.closed(this);
  }
}
