import type { Socket } from 'node:net';
import type { LevelRange } from '../../commands/index.ts';
import { decodeFrame } from '../codec/frame-codec.ts';
import { greetingBytesMax } from '../codec/handshake.ts';
import { levelsOfText, textOfLevels } from '../codec/headers.ts';
import { addressingError, type Ends } from '../codec/sender-check.ts';
import { FlowWindow } from '../streams/flow-window.ts';
import { type FrameSink, Outbox } from '../streams/outbox.ts';
import type { StreamContext } from '../streams/stream-context.ts';
import type { Packet } from '../transport.ts';
import { decodeCompact, encodeCompact } from './compact-frames.ts';
import { type CarriedClass, capabilities, type FrameKind, FrameReader, frameOf, headerOf } from './frames.ts';
import { Liveness, type LivenessTiming } from './liveness.ts';
import { confirmedBytes, PacedWriter } from './paced-writer.ts';

export interface BulkChannelOptions {
  /** Whether this side has opened the connection. It sends requests and receives replies. */
  readonly isOpener: boolean;
  readonly liveness: LivenessTiming;
  /** The other side has introduced itself or refused. Call `open`, `refuse` or `close`. */
  greeted(greeting: Buffer, levels: LevelRange | undefined): void;
  /** The first message after the introductions has arrived, so the other side uses the connection. Called once. */
  used(): void;
  /** The connection has ended. Called once, unless this side has closed it. `mistake`: what the other side did wrong. */
  closed(mistake: string | undefined): void;
}

/** Up to this size, header and body are copied into one buffer, which is cheaper than two. */
const copiedBytesMax = 16 * 1024;

/** A confirmation has four bytes. */
const confirmedAtOnceMax = 0xffff_ffff;

/** The receiver confirms data early, so the window is hardly larger than what fits the link. */
const lateness = 1.3;

/**
 * One end of a bulk connection. It carries log entries and snapshots in one direction, and the replies in the other. A
 * follower forwards commands on the one that it has opened to the leader.
 */
export class BulkChannel {
  readonly #socket: Socket;
  readonly #context: StreamContext;
  readonly #options: BulkChannelOptions;
  readonly #reader = new FrameReader(greetingBytesMax);
  readonly #writer: PacedWriter;
  readonly #liveness: Liveness;
  readonly #outboxes: Readonly<Record<CarriedClass, Outbox>>;
  /** The classes that have not ended. */
  readonly #unended = new Set<CarriedClass>(['append', 'snapshot', 'forward']);
  #levels: LevelRange | undefined;
  /** Undefined before the handshake. */
  #ends: Ends | undefined;
  /** Data that have arrived and were not confirmed yet. */
  #unconfirmedBytes = 0;
  #introducedAt = 0;
  /** Answers that the socket has not taken yet: at most one of each kind, because the other side may not read them. */
  readonly #unwritten = new Set<'alive' | 'arrived'>();
  #isPeerReady = false;
  #isUsed = false;
  #isEnding = false;
  #isClosed = false;

  constructor(socket: Socket, context: StreamContext, options: BulkChannelOptions) {
    this.#socket = socket;
    this.#context = context;
    this.#options = options;
    const { clock, limits } = context;
    const queue = { bytesMax: limits.queueBytesMax, messagesMax: limits.queueMessagesMax };
    this.#outboxes = { append: new Outbox(queue), snapshot: new Outbox(queue), forward: new Outbox(queue) };
    // Replies are small. If they had to wait for confirmations too, both sides could wait for each other.
    const window = options.isOpener ? new FlowWindow(lateness) : undefined;
    this.#writer = new PacedWriter(socket, clock, window, () => this.#flush());
    this.#liveness = new Liveness(clock, options.liveness, {
      ping: () => this.#write('ping', capabilities),
      lost: () => this.#closed(undefined),
    });
    socket.on('data', (data: Buffer) => this.read(data));
    // The listener stays for the life of the socket. Without it, an error would end the process.
    socket.on('error', () => {});
    socket.once('close', () => this.#closed(undefined));
  }

  get isOpen(): boolean {
    return this.#ends !== undefined && !this.#isClosed;
  }

  /** False until the other side has sent a ping or answered one. */
  get isPeerReady(): boolean {
    return this.#isPeerReady;
  }

  outboxOf(streamClass: CarriedClass): Outbox {
    return this.#outboxes[streamClass];
  }

  introduce(greeting: Buffer, levels: LevelRange | undefined): void {
    const announced = levels === undefined ? [] : [frameOf('levels', Buffer.from(textOfLevels(levels)))];
    this.#introducedAt = this.#context.clock.now();
    this.#writer.write(Buffer.concat([...announced, frameOf('greeting', greeting)]));
  }

  /** The other side has introduced itself, and this side accepts it. */
  open(ends: Ends): void {
    this.#ends = ends;
    this.#reader.bytesMax = this.#context.limits.messageBytesMax;
    // The other side sends its replies here only when it knows that this side accepts it, too.
    if (this.#options.isOpener) this.#write('ping', capabilities);
    for (const streamClass of this.#unended) this.#outboxes[streamClass].open(this.#sinkOf(streamClass, ends));
  }

  /** Ends the connection after sending what was accepted. Requests are ignored from here on. */
  end(): void {
    this.#isEnding = true;
    if (this.#ends === undefined) this.#writer.end();
    else for (const outbox of Object.values(this.#outboxes)) outbox.end();
  }

  /** Ends the connection at once. */
  close(): void {
    this.#isClosed = true;
    this.#liveness.close();
    for (const outbox of Object.values(this.#outboxes)) outbox.close();
    this.#socket.destroy();
  }

  #sinkOf(streamClass: CarriedClass, ends: Ends): FrameSink {
    const writer = this.#writer;
    return {
      get writableNeedDrain() {
        return writer.isBlocked;
      },
      write: (bytes, done) => this.#write(streamClass, bytes, done),
      writeCompact: (packet) => this.#writeCompact(packet, ends),
      end: () => {
        this.#unended.delete(streamClass);
        if (this.#unended.size === 0) writer.end();
      },
    };
  }

  /** Sends what had to wait for the connection. The writer calls this whenever that can go on. */
  #flush(): void {
    for (const outbox of Object.values(this.#outboxes)) outbox.flush();
  }

  #write(kind: FrameKind, body: Buffer, done?: (error?: Error | null) => void): void {
    if (kind !== 'alive' && kind !== 'arrived') this.#liveness.sent();
    if (body.length <= copiedBytesMax) return this.#writer.write(frameOf(kind, body), done);
    this.#socket.cork();
    this.#writer.write(headerOf(kind, body.length));
    this.#writer.write(body, done);
    this.#socket.uncork();
  }

  #writeCompact(packet: Packet, { peer, self }: Ends): boolean {
    if (!this.#isPeerReady || packet.kind !== 'raft') return false;
    const { message } = packet;
    // The receiver must be able to see, and to refuse, a message between other members.
    if (message.from !== self || message.to !== peer) return false;
    const frame = encodeCompact(message, Math.min(copiedBytesMax, this.#context.limits.messageBytesMax));
    if (frame === undefined) return false;
    this.#liveness.sent();
    this.#writer.write(frame);
    return true;
  }

  /** Takes data from a socket that emits no `data` events. The caller may overwrite them afterwards. */
  read(data: Buffer): void {
    if (this.#isClosed) return;
    this.#liveness.heard();
    this.#unconfirmedBytes += data.length;
    const mistake = this.#reader.read(data, (kind, body) => {
      if (!this.#isClosed) this.#take(kind, body);
    });
    if (mistake !== undefined) return this.#fail(mistake);
    this.#confirm();
  }

  #confirm(): void {
    if (this.#options.isOpener || this.#ends === undefined || this.#unconfirmedBytes < confirmedBytes) return;
    if (this.#unwritten.has('arrived')) return;
    const bytes = Math.min(this.#unconfirmedBytes, confirmedAtOnceMax);
    const body = Buffer.allocUnsafe(4);
    body.writeUInt32BE(bytes);
    this.#unconfirmedBytes -= bytes;
    this.#answer('arrived', body, () => this.#confirm());
  }

  #answer(kind: 'alive' | 'arrived', body: Buffer, written?: () => void): void {
    if (this.#unwritten.has(kind)) return;
    this.#unwritten.add(kind);
    this.#write(kind, body, () => {
      this.#unwritten.delete(kind);
      if (!this.#isClosed) written?.();
    });
  }

  #take(kind: FrameKind, body: Buffer): void {
    if (kind === 'levels') {
      this.#levels = levelsOfText(body.toString('latin1'));
    } else if (kind === 'greeting') {
      if (this.#ends !== undefined) return this.#fail('a second introduction');
      if (this.#introducedAt > 0) this.#writer.measured(this.#context.clock.now() - this.#introducedAt);
      this.#options.greeted(body, this.#levels);
    } else if (this.#ends === undefined) {
      this.#fail('a message before the introduction');
    } else {
      if (!this.#isUsed) {
        this.#isUsed = true;
        this.#options.used();
      }
      this.#takeOpen(kind, body, this.#ends);
    }
  }

  #takeOpen(kind: Exclude<FrameKind, 'levels' | 'greeting'>, body: Buffer, ends: Ends): void {
    switch (kind) {
      case 'ping':
      case 'alive':
        this.#isPeerReady = true;
        if (kind === 'ping') this.#answer('alive', capabilities);
        return;
      case 'compact':
        return this.#receiveCompact(body, ends);
      case 'arrived':
        if (body.length !== 4) return this.#fail('a malformed confirmation');
        if (!this.#writer.arrived(body.readUInt32BE())) this.#fail('a confirmation of data that were not sent');
        return;
      case 'append':
      case 'snapshot':
      case 'forward':
        return this.#receive(kind, body, ends);
      default:
        return kind satisfies never;
    }
  }

  #receive(streamClass: CarriedClass, body: Buffer, ends: Ends): void {
    const { isOpener } = this.#options;
    if (this.#isEnding && !isOpener) return;
    const { handlers, limits, notices } = this.#context;
    const decoded = decodeFrame(body, { streamClass, isReply: isOpener }, limits);
    if (!decoded.ok) return this.#fail(decoded.bad);
    for (const packet of decoded.value) {
      const misaddressed = addressingError(packet, ends);
      if (misaddressed !== undefined) notices.warn('misaddressed', ends.peer, misaddressed);
      else handlers.receive(ends.peer, packet);
    }
  }

  #receiveCompact(body: Buffer, ends: Ends): void {
    const { isOpener } = this.#options;
    if (!isOpener && this.#isEnding) return;
    const message = decodeCompact(body, ends, isOpener);
    if (message.ok) this.#context.handlers.receive(ends.peer, { kind: 'raft', message: message.value });
    else this.#fail(message.bad);
  }

  #fail(mistake: string): void {
    const peer = this.#ends?.peer;
    // `ConnectionListener` reports connections that end without an introduction.
    if (peer !== undefined) this.#context.notices.warn('bad-input', peer, `bulk connection closed: ${mistake}`);
    this.#closed(mistake);
  }

  #closed(mistake: string | undefined): void {
    if (this.#isClosed) return;
    this.close();
    this.#options.closed(mistake);
  }
}
