import type { Client } from '@grpc/grpc-js';
import { type MemberId, memberId } from '../../../raft/index.ts';
import type { Timer } from '../../platform/index.ts';
import { BulkRoute } from '../bulk/bulk-route.ts';
import { bulkClasses, isBulk } from '../bulk/frames.ts';
import type { BulkRetries } from '../bulk/retries.ts';
import { type Route, type StreamClass, streamClasses } from '../codec/frame-codec.ts';
import type { ReachedAddress } from '../dial/reach.ts';
import { dial } from '../streams/grpc.ts';
import type { Outbox } from '../streams/outbox.ts';
import type { StreamContext } from '../streams/stream-context.ts';
import type { Hello, Inquiry, PeerAnswer, PeerQuestion, Refused, Rejection } from '../transport.ts';
import { OutboundStream } from './outbound-stream.ts';
import { askOn } from './questions.ts';

export interface ConnectionEvents {
  /** The peer has accepted the control stream. `idleMs`: how long this connection has waited for other peers before. */
  answered(idleMs: number): void;
  /** Messages and log entries can be sent. */
  up(member: MemberId, hello: Hello): void;
  /**
   * The control stream ended or could not be opened, or log entries cannot be sent any more. Called at most once, and
   * not if this side closed the connection.
   */
  down(rejection: Rejection | undefined): void;
}

/**
 * This node's streams to a peer. Log entries and snapshots have a TCP connection of their own, or heartbeats would wait
 * behind them. It is a bulk connection if the peer accepts one; otherwise, and if that fails, it is a second gRPC
 * connection.
 */
export class PeerConnection {
  readonly #nodeId: string;
  readonly #target: ReachedAddress;
  readonly #client: Client;
  readonly #context: StreamContext;
  readonly #events: ConnectionEvents;
  readonly #streams = new Map<StreamClass, OutboundStream>();
  readonly #reopenings = new Map<StreamClass, Timer>();
  /** Streams that were used instead of the bulk connection and are ending, with the timers that cancel them. */
  readonly #leaving = new Map<OutboundStream, Timer>();
  readonly #bulk: BulkRoute;
  /** The gRPC connection for log entries and snapshots, if there has been no bulk connection. */
  #bulkClient: Client | undefined;
  /** The member that answered; undefined before the first answer. */
  #member: MemberId | undefined;
  #hello: Hello | undefined;
  #grace: Timer | undefined;
  /** Set while the streams wait for the end of the inquiry of this process. */
  #wait: Timer | undefined;
  #idleMs = 0;
  /** Each ends a question that has no answer yet. */
  readonly #questions = new Set<() => void>();
  #state: 'open' | 'ending' | 'closed' = 'open';
  #isUp = false;
  /** The last request that prefers the bulk connection has used gRPC. */
  #forwardsOverGrpc = false;

  constructor(
    nodeId: string,
    target: ReachedAddress,
    context: StreamContext,
    retries: BulkRetries,
    events: ConnectionEvents,
  ) {
    this.#nodeId = nodeId;
    this.#target = target;
    this.#context = context;
    this.#events = events;
    this.#client = this.#dial();
    this.#bulk = new BulkRoute(target, context, retries, {
      judge: (hello) => this.#judge(hello),
      opened: () => this.#moveToBulk(),
      unavailable: () => this.#openBulkStreams(),
      broken: () => this.#broken(undefined),
    });
    const inquiry = context.handlers.inquiry();
    if (inquiry === undefined) this.#greet();
    else this.#inquire(inquiry);
  }

  /** See `PeerTransport.ask`. */
  ask(question: PeerQuestion, limitMs: number, done: (answer: PeerAnswer | undefined) => void): void {
    const { clock } = this.#context;
    const end = (answer?: PeerAnswer): void => {
      this.#questions.delete(end);
      limit.cancel();
      asked.cancel();
      done(answer);
    };
    const limit = clock.after(limitMs, () => end());
    const asked = askOn(this.#client, question, clock, (outcome) =>
      end(outcome.kind === 'answered' ? outcome.answer : undefined),
    );
    this.#questions.add(end);
  }

  /**
   * The queue for requests to `member`. Undefined if there is no open stream, or if another incarnation of the node
   * answered.
   */
  outboxOf(member: MemberId, { streamClass, prefersBulk, followsOthers }: Route): Outbox | undefined {
    if (member !== this.#member) return undefined;
    if (prefersBulk !== true) return this.#outboxOf(streamClass);
    const mustStay = this.#forwardsOverGrpc && followsOthers === true;
    const bulk = mustStay ? undefined : this.#bulk.outboxOf('forward');
    this.#forwardsOverGrpc = bulk === undefined;
    return bulk ?? this.#outboxOf(streamClass);
  }

  /**
   * Closes the connection after sending all accepted packets, or after the grace period. No events are reported from
   * here on.
   */
  end(): void {
    if (this.#state !== 'open') return;
    if (this.#wait !== undefined) return this.close();
    this.#state = 'ending';
    this.#cancelReopenings();
    this.#grace = this.#context.clock.after(this.#context.timing.closeGraceMs, () => this.close());
    this.#bulk.end();
    for (const stream of [...this.#streams.values()]) stream.end();
  }

  /** Closes the connection at once. No events are reported from here on. */
  close(): void {
    if (this.#state === 'closed') return;
    this.#state = 'closed';
    this.#cancelReopenings();
    this.#grace?.cancel();
    this.#wait?.cancel();
    for (const end of [...this.#questions]) end();
    this.#bulk.close();
    for (const stream of [...this.#streams.values()]) stream.cancel();
    for (const [stream, timer] of this.#leaving) {
      timer.cancel();
      stream.cancel();
    }
    this.#client.close();
    this.#bulkClient?.close();
  }

  #greet(): void {
    for (const streamClass of streamClasses) if (!isBulk(streamClass)) this.#open(streamClass, this.#client);
  }

  /** The streams follow on the same connection, so the question costs one round trip. */
  #inquire(inquiry: Inquiry): void {
    const { clock, handlers } = this.#context;
    let answeredAt: number | undefined;
    const question: PeerQuestion = { about: 'original', to: this.#nodeId, from: handlers.hello() };
    const asked = askOn(this.#client, question, clock, (outcome) => {
      if (outcome.kind === 'failed') return this.#broken(outcome.rejection);
      answeredAt = clock.now();
      inquiry.heard(this.#nodeId, outcome.answer);
    });
    const cancel = (): void => {
      this.#wait = undefined;
      asked.cancel();
      waiting.cancel();
    };
    const waiting = inquiry.whenOver(() => {
      cancel();
      this.#idleMs = answeredAt === undefined ? 0 : clock.now() - answeredAt;
      this.#greet();
    });
    this.#wait = { cancel };
  }

  #dial(): Client {
    const { clock, limits, timing } = this.#context;
    return dial(this.#target, limits, timing, clock);
  }

  #outboxOf(streamClass: StreamClass): Outbox | undefined {
    const stream = this.#streams.get(streamClass);
    if (stream?.isOpen === true) return stream.outbox;
    return isBulk(streamClass) ? this.#bulk.outboxOf(streamClass) : undefined;
  }

  #open(streamClass: StreamClass, client: Client): void {
    const stream = new OutboundStream(client, streamClass, this.#context, {
      greeted: (hello) => this.#judge(hello),
      opened: () => this.#opened(streamClass),
      closed: (rejection) => {
        const leaving = this.#leaving.get(stream);
        if (leaving === undefined) return this.#lost(streamClass, rejection);
        leaving.cancel();
        this.#leaving.delete(stream);
        if (this.#state === 'ending') this.#closeIfEnded();
      },
    });
    this.#streams.set(streamClass, stream);
  }

  #judge(hello: Hello): Refused | undefined {
    if (hello.nodeId !== this.#nodeId) {
      return { code: 'WRONG_NODE', text: `expected node ${this.#nodeId} there, found ${hello.nodeId}` };
    }
    const member = memberId(hello.nodeId, hello.incarnation);
    if (this.#member !== undefined && member !== this.#member) {
      return { code: 'OTHER_INCARNATION', text: `one connection answered as ${this.#member} and as ${member}` };
    }
    const refused = this.#context.handlers.judge(hello, true);
    if (refused !== undefined) return refused;
    this.#member = member;
    this.#hello = hello;
    return undefined;
  }

  /**
   * The second connection is made when the peer has accepted the first one. Otherwise a refused node would leave it
   * without an introduction, which the peer logs as a warning.
   */
  #opened(streamClass: StreamClass): void {
    if (streamClass === 'control' && this.#hello !== undefined) {
      this.#events.answered(this.#idleMs);
      this.#bulk.open(this.#hello);
    }
    this.#reportUp();
  }

  #openBulkStreams(): void {
    this.#bulkClient ??= this.#dial();
    for (const bulkClass of bulkClasses) {
      const isKept = this.#streams.has(bulkClass) || this.#reopenings.has(bulkClass);
      if (!isKept) this.#open(bulkClass, this.#bulkClient);
    }
  }

  /** The streams that were used meanwhile end after sending what they have accepted. */
  #moveToBulk(): void {
    for (const bulkClass of bulkClasses) {
      this.#reopenings.get(bulkClass)?.cancel();
      this.#reopenings.delete(bulkClass);
      const stream = this.#streams.get(bulkClass);
      if (stream === undefined) continue;
      this.#streams.delete(bulkClass);
      this.#leaving.set(
        stream,
        this.#context.clock.after(this.#context.timing.closeGraceMs, () => stream.cancel()),
      );
      stream.end();
    }
    // Calls continue until they have ended.
    this.#bulkClient?.close();
    this.#bulkClient = undefined;
    this.#reportUp();
  }

  /** A new leader sends log entries at once, so both connections must be ready. */
  #reportUp(): void {
    if (this.#isUp || this.#member === undefined || this.#hello === undefined) return;
    if (!neededStreams.every((streamClass) => this.#outboxOf(streamClass) !== undefined)) return;
    this.#isUp = true;
    this.#events.up(this.#member, this.#hello);
  }

  #lost(streamClass: StreamClass, rejection: Rejection | undefined): void {
    this.#streams.delete(streamClass);
    if (this.#state === 'closed') return;
    if (this.#state === 'ending') return this.#closeIfEnded();
    if (neededStreams.includes(streamClass)) return this.#broken(rejection);
    const client = isBulk(streamClass) ? this.#bulkClient : this.#client;
    const reopen = (): void => {
      this.#reopenings.delete(streamClass);
      if (client !== undefined) this.#open(streamClass, client);
    };
    this.#reopenings.set(streamClass, this.#context.clock.after(this.#context.timing.redialMsMax, reopen));
  }

  /** Without log entries, heartbeats would only keep others from electing a leader that can replicate. */
  #broken(rejection: Rejection | undefined): void {
    if (this.#state === 'ending') return this.#closeIfEnded();
    this.close();
    this.#events.down(rejection);
  }

  #closeIfEnded(): void {
    if (this.#streams.size === 0 && this.#leaving.size === 0 && !this.#bulk.isActive) this.close();
  }

  #cancelReopenings(): void {
    for (const timer of this.#reopenings.values()) timer.cancel();
    this.#reopenings.clear();
  }
}

const neededStreams: readonly StreamClass[] = ['control', 'append'];
