import { firstLevel, servedLevel } from '../commands/index.ts';
import type { EndpointFailure } from '../gateway/index.ts';
import { tooOld } from '../gateway/index.ts';
import type { Clock, Timer } from '../platform/index.ts';
import {
  type ClientMessage,
  clientTuple,
  FrameBatcher,
  messagesOf,
  parseServerMessage,
  type ServerMessage,
} from '../protocol/index.ts';
import type {
  ClientChannel,
  ClientHello,
  ConnectOptions,
  RefusalCode,
  TlsSecurity,
  Value,
} from '../transport/index.ts';
import { decodeView, type NodeView } from './choice/node-view.ts';
import { pings } from './choice/thresholds.ts';
import { type ClusterFacts, factsIn } from './cluster-facts.ts';
import { Ticker, tickAfter } from './ticker.ts';

/** Why a link has ended or could not be opened. */
export interface LinkFailure extends Omit<EndpointFailure, 'endpoint'> {
  /** Set if the node refused the connection. */
  readonly code: RefusalCode | undefined;
}

/** The answer to `confirm`. */
export interface Confirmation {
  /** Whether the node is in touch with a quorum, and has caught up. */
  readonly isCurrent: boolean;
  readonly tookMs: number;
  /** The leader that the node had reported when it was asked. */
  readonly leader: string | undefined;
}

/** Opens a stream to a node, like `connectClient`. */
export type Dial = (options: ConnectOptions) => ClientChannel;

/** Called from the event loop, never within a call of the link. */
export interface LinkEvents {
  /** The node has accepted the connection. */
  accepted(link: Link): void;
  /** The node reports the status of the cluster: first after it has accepted the connection, then after changes. */
  viewed(link: Link, view: NodeView): void;
  /** The node has answered the query for its status, which is the first message of each link. */
  described(link: Link): void;
  received(link: Link, message: ServerMessage): void;
  /** The node has answered a ping, or the query for its status. */
  answered(link: Link, roundTripMs: number): void;
  confirmed(link: Link, confirmation: Confirmation): void;
  /** Called in each interval in which the link `isSilent`. `isLast`: the link is closed at the next one. */
  silent(link: Link, isLast: boolean): void;
  /** The link has ended. Called once, also after `close`. */
  closed(link: Link, failure: LinkFailure): void;
}

export interface LinkOptions {
  /** `host:port`. */
  readonly endpoint: string;
  readonly hello: ClientHello;
  readonly clock: Clock;
  readonly insecure: boolean;
  readonly tls?: TlsSecurity | undefined;
  readonly token?: string | undefined;
  /** In milliseconds. The link is closed if no message arrives for three such intervals after a ping. */
  readonly pingIntervalMs: number;
  /** Ticks at that interval. Default: one of its own. */
  readonly ticker?: Ticker | undefined;
  /** For these four, see `ConnectOptions`. */
  readonly dialTimeoutMs: number;
  readonly answerTimeoutMs?: number | undefined;
  readonly progressed?: ((link: Link) => void) | undefined;
  readonly attempt: number;
  readonly dial: Dial;
}

/** A frame of 256 requests with this many locks, all with the longest names, is still below the limit of the transport. */
const batchedPartsMax = 16;

/** The ids of the link's own queries. Those of its user begin with 1. */
const statusId = 0;
const confirmationId = Number.MAX_SAFE_INTEGER;

/** A linearizable read that nodes of all releases know, and that needs no permission. */
const confirmation = { kind: 'position', session: 0, sequence: 0, consistency: 'linearizable' } as const;

/** A stream to one node. It notices when the node has stopped answering. */
export class Link {
  readonly endpoint: string;
  /** A spare link is pinged rarely. */
  isSpare = false;
  readonly #clock: Clock;
  readonly #pingIntervalMs: number;
  readonly #ticker: Ticker;
  readonly #events: LinkEvents;
  readonly #channel: ClientChannel;
  readonly #batcher: FrameBatcher;
  /** Requests that wait until the node has read earlier ones. Limited by the number of open requests of a client. */
  readonly #waiting: ClientMessage[] = [];
  #view: NodeView | undefined;
  #viewedAt = 0;
  #facts: ClusterFacts | undefined;
  #checksAnswers = false;
  /** Takes the place of the ticker after a ping, whose answer gets a whole interval. */
  #timer: Timer | undefined;
  #isClosed = false;
  #clusterId: string | undefined;
  /** Set until the node has answered `confirm`. */
  #confirming: { readonly since: number; readonly leader: string | undefined } | undefined;
  #hasFailedToConfirm = false;
  #misses = 0;
  /** The intervals since the last message of the node. */
  #quiet = 0;
  #lateAt = Number.NEGATIVE_INFINITY;
  /** When the first message was sent after the last one of the node. */
  #askedAt: number | undefined;
  /** The id of the last ping, and when it was sent. Before the first one, those of the query for the status. */
  #ping = { id: statusId, sentAt: 0 };
  /** This process was paused, and has not heard from the node since. */
  #isAfterPause = false;

  /** Dials at once. Throws a `TransportError` if the endpoint is not a valid address. */
  constructor(options: LinkOptions, events: LinkEvents) {
    this.endpoint = options.endpoint;
    this.#clock = options.clock;
    this.#pingIntervalMs = options.pingIntervalMs;
    this.#ticker = options.ticker ?? new Ticker(options.clock, options.pingIntervalMs);
    this.#events = events;
    this.#channel = options.dial({
      endpoint: options.endpoint,
      hello: options.hello,
      clock: options.clock,
      insecure: options.insecure,
      tls: options.tls,
      token: options.token,
      dialTimeoutMs: options.dialTimeoutMs,
      answerTimeoutMs: options.answerTimeoutMs,
      progressed: () => options.progressed?.(this),
      attempt: options.attempt,
      opened: ({ clusterId, nodeId, levels, checksAnswers = false }) => {
        if ((levels?.max ?? firstLevel) < servedLevel) return this.#closeIncompatible(tooOld(`node ${nodeId}`));
        this.#clusterId = clusterId;
        this.#checksAnswers = checksAnswers;
        this.#ping = { id: statusId, sentAt: this.#clock.now() };
        this.#schedulePing();
        this.send({ kind: 'query', id: statusId, query: { kind: 'status' } });
        this.#events.accepted(this);
      },
      handlers: {
        receive: (body) => this.#receive(body),
        drained: () => this.#drained(),
        closed: ({ kind, text, refused }) => this.#closed({ kind, text, code: refused?.code }),
      },
    });
    this.#batcher = new FrameBatcher(this.#channel, options.clock);
  }

  /** The latest status of the cluster that the node has reported; undefined before the first. */
  get view(): NodeView | undefined {
    return this.#view;
  }

  /** For how many milliseconds the view has not changed. */
  get viewAgeMs(): number {
    return this.#clock.now() - this.#viewedAt;
  }

  /** Undefined until the node has accepted the connection, and if it belongs to no cluster. */
  get clusterId(): string | undefined {
    return this.#clusterId;
  }

  /** What the node has said about its cluster when the link was opened. */
  get facts(): ClusterFacts | undefined {
    return this.#facts;
  }

  /** Whether a ping has been unanswered for a whole interval. */
  get isSilent(): boolean {
    return this.#misses > 1;
  }

  /** Whether the node has said nothing since the last message was sent to it, or has not answered `confirm`. */
  get isAwaitingAnswer(): boolean {
    return this.#askedAt !== undefined || this.#confirming !== undefined;
  }

  /** For how many milliseconds the node has said nothing although something was sent to it. */
  get silentMs(): number {
    return this.#askedAt === undefined ? 0 : this.#clock.now() - this.#askedAt;
  }

  /** Whether the last `confirm` is unanswered, or has failed. */
  get isUnconfirmed(): boolean {
    return this.#confirming !== undefined || this.#hasFailedToConfirm;
  }

  /** Whether the last answer to `confirm` was a failure. */
  get hasFailedToConfirm(): boolean {
    return this.#hasFailedToConfirm;
  }

  /** For how many milliseconds `confirm` has been unanswered. */
  get confirmingMs(): number {
    return this.#confirming === undefined ? 0 : this.#clock.now() - this.#confirming.since;
  }

  /** Whether an answer of the node has been late recently. */
  get isSlow(): boolean {
    return this.#clock.now() - this.#lateAt < pings.slowIntervals * this.#pingIntervalMs;
  }

  /** Asks whether the node can take over sessions at once. A node that answers pings may still be far behind. */
  confirm(): void {
    if (this.#confirming !== undefined) return;
    this.#confirming = { since: this.#clock.now(), leader: this.#view?.leader };
    this.send({ kind: 'query', id: confirmationId, query: confirmation });
  }

  ping(): void {
    this.#ping = { id: this.#ping.id + 1, sentAt: this.#clock.now() };
    this.send({ kind: 'ping', id: this.#ping.id });
  }

  send(message: ClientMessage): void {
    if (this.#isClosed) return;
    if (message.kind === 'attach' && message.last !== undefined && !this.#checksAnswers)
      return this.send({ ...message, last: undefined });
    this.#askedAt ??= this.#clock.now();
    // Only requests wait here, and the close of a session, which would void them. Heartbeats and other messages go first.
    const mayWait = message.kind === 'submit' || (message.kind === 'end' && this.#waiting.length > 0);
    if (this.#batcher.isSlow && mayWait) this.#waiting.push(message);
    // The batcher sends at the end of this turn of the event loop, and the application may block it before that.
    else if (message.kind === 'beat') this.#batcher.sendNow(clientTuple(message));
    else this.#batcher.send(clientTuple(message), isLarge(message));
  }

  close(): void {
    this.#batcher.flush();
    this.#channel.close();
  }

  /** No other link will repeat the requests that still wait. The closes behind them are sent, so that their locks are freed. */
  closeForGood(): void {
    for (const message of this.#waiting.splice(0)) if (message.kind === 'end') this.#batcher.send(clientTuple(message));
    this.close();
  }

  #receive(frame: Value): void {
    this.#misses = 0;
    this.#quiet = 0;
    this.#askedAt = undefined;
    this.#isAfterPause = false;
    const bodies = messagesOf(frame);
    if (bodies === undefined) return this.#closeIncompatible('a frame is a list of messages');
    for (const body of bodies) {
      if (this.#isClosed) return;
      const message = parseServerMessage(body);
      if (message.kind === 'bad') this.#closeIncompatible(message.bad);
      else this.#take(message);
    }
  }

  /** The other side is an incompatible version, or not a node at all. */
  #closeIncompatible(bad: string): void {
    this.#closed({ text: bad, code: 'PROTOCOL' });
    this.#channel.close();
  }

  #take(message: ServerMessage): void {
    if (message.kind === 'pong') return this.#answered(message.id);
    if ('id' in message && message.id === confirmationId) return this.#confirmed(message.kind === 'result');
    if (message.kind === 'result' && message.id === statusId) {
      this.#facts = factsIn(message.json);
      this.#events.described(this);
      return this.#answered(statusId);
    }
    if (message.kind !== 'cluster') return this.#events.received(this, message);
    this.#view = decodeView(message.view);
    this.#viewedAt = this.#clock.now();
    this.#events.viewed(this, this.#view);
  }

  #confirmed(isCurrent: boolean): void {
    const outcome = { isCurrent, tookMs: this.confirmingMs, leader: this.#confirming?.leader };
    this.#confirming = undefined;
    this.#hasFailedToConfirm = !isCurrent;
    this.#events.confirmed(this, outcome);
  }

  #answered(id: number): void {
    if (id === this.#ping.id && !this.#isClosed) this.#events.answered(this, this.#clock.now() - this.#ping.sentAt);
  }

  #drained(): void {
    this.#batcher.drained();
    while (!this.#batcher.isSlow) {
      const next = this.#waiting.shift();
      if (next === undefined) return;
      this.send(next);
    }
  }

  /** Counts the intervals without an answer to a ping. A pause of this process counts as one, however long it was. */
  #schedulePing(): void {
    if (this.#misses === 0 && !this.#isAfterPause) return this.#ticker.next(this.#onTick);
    const intervalMs = this.#isAfterPause ? Math.min(pings.afterPauseMs, this.#pingIntervalMs) : this.#pingIntervalMs;
    this.#timer = tickAfter(this.#clock, intervalMs, this.#onTick);
  }

  readonly #onTick = (lateMs: number): void => {
    // If the wall clock has only been set forward, a few early pings do no harm.
    if (lateMs > pings.missesMax * this.#pingIntervalMs) this.#isAfterPause = true;
    this.#quiet += 1;
    if (this.#hasWaited(pings.owingIntervals.usual)) this.#lateAt = this.#clock.now();
    // If this process was busy, the answer has arrived, and is read first. After a pause, it may be an old one.
    if (this.#isPingDue && !this.#isAfterPause) this.#clock.soon(() => this.#pingIfDue());
    else this.#pingIfDue();
  };

  #pingIfDue(): void {
    if (this.#isClosed) return;
    if (!this.#isPingDue) return this.#schedulePing();
    this.#misses += 1;
    if (this.#misses > pings.missesMax) {
      const silent = this.#isAfterPause
        ? 'since a pause of this process'
        : `for at least ${Math.round(pings.missesMax * this.#pingIntervalMs)} ms`;
      this.#closed({ kind: 'timeout', text: `silent ${silent}`, code: undefined });
      return this.#channel.close();
    }
    // A stream loses nothing. Further pings would only add to what a stalled node must read before it can answer.
    if (this.#misses === 1) this.ping();
    this.#schedulePing();
    if (this.isSilent) this.#events.silent(this, this.#misses === pings.missesMax);
  }

  get #isPingDue(): boolean {
    if (this.#isAfterPause || this.#misses > 0) return true;
    if (this.#quiet >= (this.isSpare ? pings.quietIntervals.spare : pings.quietIntervals.serving)) return true;
    return this.#hasWaited(this.#view?.isCrowded === true ? pings.owingIntervals.crowded : pings.owingIntervals.usual);
  }

  #hasWaited(intervals: number): boolean {
    return this.silentMs >= this.#pingIntervalMs * intervals;
  }

  #closed(failure: LinkFailure): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.#timer?.cancel();
    this.#ticker.cancel(this.#onTick);
    this.#waiting.length = 0;
    // Only a node without a cluster refuses a client's handshake with this code.
    const isBlank = failure.code === 'NOT_READY' && this.#clusterId === undefined;
    this.#events.closed(this, isBlank ? { ...failure, kind: 'blank' } : failure);
  }
}

function isLarge(message: ClientMessage): boolean {
  if (message.kind !== 'submit') return false;
  const request = message.request.kind === 'guarded' ? message.request.request : message.request;
  return request.kind === 'acquire-all' && request.parts.length > batchedPartsMax;
}
