import type { Socket } from 'node:net';
import type { MemberId } from '../../../raft/index.ts';
import type { LevelRange } from '../../commands/index.ts';
import { FlowWindow } from '../flow-window.ts';
import { decodeFrame } from '../frame-codec.ts';
import { greetingBytesMax } from '../handshake.ts';
import { levelsOfText, textOfLevels } from '../levels-header.ts';
import { type FrameSink, Outbox } from '../outbox.ts';
import { addressingError } from '../sender-check.ts';
import type { StreamContext } from '../stream-context.ts';
import { type BulkClass, bulkClasses, type FrameKind, FrameReader, frameOf, headerOf } from './frames.ts';
import { Liveness, type LivenessTiming } from './liveness.ts';
import { confirmedBytes, PacedWriter } from './paced-writer.ts';

export interface BulkChannelOptions {
  /** Whether this side has opened the connection. It sends requests and receives replies. */
  readonly isOpener: boolean;
  readonly liveness: LivenessTiming;
  /** The other side has introduced itself or refused. Call `open`, `refuse` or `close`. */
  greeted(greeting: Buffer, levels: LevelRange | undefined): void;
  /** The connection has ended. Called once, unless this side has closed it. `mistake`: what the other side did wrong. */
  closed(mistake: string | undefined): void;
}

interface Ends {
  readonly peer: MemberId;
  readonly self: MemberId;
}

/** Up to this size, header and body are copied into one buffer, which is cheaper than two. */
const copiedBytesMax = 16 * 1024;

/** The receiver confirms data early, so the window is hardly larger than what fits the link. */
const lateness = 1.3;

/** One end of a bulk connection. It carries log entries and snapshots in one direction, and the replies in the other. */
export class BulkChannel {
  readonly #socket: Socket;
  readonly #context: StreamContext;
  readonly #options: BulkChannelOptions;
  readonly #reader = new FrameReader(greetingBytesMax);
  readonly #writer: PacedWriter;
  readonly #liveness: Liveness;
  readonly #outboxes: Readonly<Record<BulkClass, Outbox>>;
  /** The classes that have not ended. */
  readonly #unended = new Set<BulkClass>(['append', 'snapshot']);
  #levels: LevelRange | undefined;
  /** Undefined before the handshake. */
  #ends: Ends | undefined;
  /** Data that have arrived and were not confirmed yet. */
  #unconfirmedBytes = 0;
  #introducedAt = 0;
  #isEnding = false;
  #isClosed = false;

  constructor(socket: Socket, context: StreamContext, options: BulkChannelOptions) {
    this.#socket = socket;
    this.#context = context;
    this.#options = options;
    const { clock, limits } = context;
    const queue = { bytesMax: limits.queueBytesMax, messagesMax: limits.queueMessagesMax };
    this.#outboxes = { append: new Outbox(queue), snapshot: new Outbox(queue) };
    // Replies are small. If they had to wait for confirmations too, both sides could wait for each other.
    this.#writer = new PacedWriter(socket, clock, options.isOpener ? new FlowWindow(lateness) : undefined);
    this.#liveness = new Liveness(clock, options.liveness, {
      ping: () => this.#write('ping'),
      lost: () => this.#closed(undefined),
    });
    socket.on('data', (data: Buffer) => this.#read(data));
    // The listener stays for the life of the socket. Without it, an error would end the process.
    socket.on('error', () => {});
    socket.once('close', () => this.#closed(undefined));
  }

  get isOpen(): boolean {
    return this.#ends !== undefined && !this.#isClosed;
  }

  outboxOf(bulkClass: BulkClass): Outbox {
    return this.#outboxes[bulkClass];
  }

  introduce(greeting: Buffer, levels: LevelRange | undefined): void {
    const announced = levels === undefined ? [] : [frameOf('levels', Buffer.from(textOfLevels(levels)))];
    this.#introducedAt = this.#context.clock.now();
    this.#writer.write(Buffer.concat([...announced, frameOf('greeting', greeting)]));
  }

  /** Both sides have introduced themselves and accepted each other. */
  open(ends: Ends): void {
    this.#ends = ends;
    this.#reader.bytesMax = this.#context.limits.messageBytesMax;
    for (const bulkClass of this.#unended) this.#outboxes[bulkClass].open(this.#sinkOf(bulkClass));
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

  #sinkOf(bulkClass: BulkClass): FrameSink {
    const writer = this.#writer;
    return {
      get writableNeedDrain() {
        return writer.isBlocked;
      },
      write: (bytes, done) => {
        this.#write(bulkClass, bytes, (error) => {
          done(error);
          for (const other of bulkClasses) if (other !== bulkClass) this.#outboxes[other].flush();
        });
      },
      end: () => {
        this.#unended.delete(bulkClass);
        if (this.#unended.size === 0) writer.end();
      },
    };
  }

  #write(kind: FrameKind, body?: Buffer, done?: (error?: Error | null) => void): void {
    if (kind !== 'alive' && kind !== 'arrived') this.#liveness.sent();
    if (body === undefined || body.length <= copiedBytesMax) return this.#writer.write(frameOf(kind, body), done);
    this.#socket.cork();
    this.#writer.write(headerOf(kind, body.length));
    this.#writer.write(body, done);
    this.#socket.uncork();
  }

  #read(data: Buffer): void {
    if (this.#isClosed) return;
    this.#liveness.heard();
    if (!this.#options.isOpener) this.#confirm(data.length);
    const mistake = this.#reader.read(data, (kind, body) => {
      if (!this.#isClosed) this.#take(kind, body);
    });
    if (mistake !== undefined) this.#fail(mistake);
  }

  #confirm(bytes: number): void {
    this.#unconfirmedBytes += bytes;
    if (this.#unconfirmedBytes < confirmedBytes || this.#ends === undefined) return;
    const body = Buffer.allocUnsafe(4);
    body.writeUInt32BE(this.#unconfirmedBytes);
    this.#unconfirmedBytes = 0;
    this.#write('arrived', body);
  }

  #take(kind: FrameKind, body: Buffer): void {
    switch (kind) {
      case 'ping':
        return this.#write('alive');
      case 'alive':
        return;
      case 'arrived':
        if (body.length !== 4) return this.#fail('a malformed confirmation');
        return this.#writer.arrived(body.readUInt32BE());
      case 'levels':
        this.#levels = levelsOfText(body.toString('latin1'));
        return;
      case 'greeting':
        if (this.#ends !== undefined) return this.#fail('a second introduction');
        if (this.#introducedAt > 0) this.#writer.measured(this.#context.clock.now() - this.#introducedAt);
        return this.#options.greeted(body, this.#levels);
      case 'append':
      case 'snapshot':
        if (this.#ends === undefined) return this.#fail('a message before the introduction');
        return this.#receive(kind, body, this.#ends);
      default:
        return kind satisfies never;
    }
  }

  #receive(streamClass: BulkClass, body: Buffer, ends: Ends): void {
    const { isOpener } = this.#options;
    if (this.#isEnding && !isOpener) return;
    const { handlers, limits, notices } = this.#context;
    const decoded = decodeFrame(body, { streamClass, isReply: isOpener }, limits);
    if (!decoded.ok) return this.#fail(decoded.bad);
    for (const packet of decoded.value) {
      const stranger = addressingError(packet, ends);
      if (stranger !== undefined) notices.warn('misaddressed', ends.peer, stranger);
      else handlers.receive(ends.peer, packet);
    }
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
