import {
  firstLevel,
  type HoldName,
  type Release,
  type Sequence,
  type SessionId,
  type SessionRequest,
} from '../commands/index.ts';
import type {
  AdminOutcome,
  AdminRequest,
  Failure,
  Gateway,
  Inbox,
  OpenOutcome,
  OpenRequest,
  Query,
  QueryOutcome,
  Route,
  SessionListener,
} from '../gateway/index.ts';
import { type Clock, type Timer, whenAborted } from '../platform/index.ts';
import { heartbeatIntervalOf } from '../session/index.ts';
import { type CallBatch, encodeCalls, type ReplyBatch } from './batches.ts';
import {
  type Call,
  type GatewayFacts,
  type Port,
  pulseMsFor,
  type Replies,
  type Reply,
  type Slot,
} from './messages.ts';
import { Outbox } from './outbox.ts';
import { ReplyInbox } from './reply-inbox.ts';
import { unpacked } from './values.ts';

export interface ThreadGatewayDeps {
  readonly port: Port<CallBatch, ReplyBatch>;
  readonly clock: Clock;
  readonly ttlMs: number;
  /** The option `maxEventLoopBlock`; 0 without it. */
  readonly blockMsMax: number;
}

type Failed = { readonly ok: false; readonly failure: Failure };

interface ThreadSession {
  readonly listener: SessionListener;
  readonly done: (outcome: OpenOutcome) => void;
  /** Undefined until the session is open. */
  id: SessionId | undefined;
}

const noFacts: GatewayFacts = {
  clusterId: undefined,
  fleetTtlMs: undefined,
  isCrowded: undefined,
  isSealed: undefined,
  level: firstLevel,
  lastChangeIndex: undefined,
  openRequestsMax: undefined,
  pages: undefined,
  route: undefined,
  refusal: undefined,
  stoppedBy: undefined,
  outage: undefined,
};

/**
 * The application's side of the boundary: a gateway whose node or connection runs in another thread, behind a
 * `GatewayRelay`.
 *
 * Calls leave together at the end of a turn. That end may be far away, so those that start or stop a clock leave at once:
 * heartbeats, `begun`, and the end of a session. With `blockMsMax` all calls do, because a release that waits for the end
 * of a long computation would keep its lock from others.
 */
export class ThreadGateway implements Gateway {
  readonly inbox: Inbox;
  readonly thread: NonNullable<Gateway['thread']>;
  /** The clock for all users of this gateway. Its timers fire after the replies that have arrived before them. */
  readonly clock: Clock;
  readonly #deps: ThreadGatewayDeps;
  readonly #outbox: Outbox<Call>;
  readonly #sessions = new Map<Slot, ThreadSession>();
  readonly #slots = new Map<SessionId, Slot>();
  /** The callbacks of queries and of changes of the cluster. */
  readonly #waiting = new Map<Slot, (outcome: never) => void>();
  readonly #routeWatchers: (() => void)[] = [];
  #lastSlot: Slot = 0;
  #facts = noFacts;
  #pulseTimer: Timer | undefined;
  /** Why the thread is gone. */
  #closedBy: Failure | undefined;

  constructor(deps: ThreadGatewayDeps) {
    const { port, clock } = deps;
    const inbox = new ReplyInbox(port, clock, (replies) => this.#receive(replies));
    this.#deps = deps;
    this.inbox = inbox;
    this.thread = { tickMs: pulseMsFor(heartbeatIntervalOf(deps.ttlMs)), blockMsMax: deps.blockMsMax };
    this.clock = inbox.clock;
    this.#outbox = new Outbox(clock, (calls) => {
      if (calls.length > 0 && this.#closedBy === undefined) port.send(encodeCalls({ sentAt: clock.now(), calls }));
    });
    this.#pulse(0);
  }

  get clusterId(): string | undefined {
    return this.#facts.clusterId;
  }

  get fleetTtlMs(): number | undefined {
    return this.#facts.fleetTtlMs;
  }

  get isCrowded(): boolean | undefined {
    return this.#facts.isCrowded;
  }

  get isSealed(): boolean | undefined {
    return this.#facts.isSealed;
  }

  get lastChangeIndex(): number | undefined {
    return this.#facts.lastChangeIndex;
  }

  get level(): number {
    return this.#facts.level;
  }

  get openRequestsMax(): number | undefined {
    return this.#facts.openRequestsMax;
  }

  get pages(): Gateway['pages'] {
    return this.#facts.pages;
  }

  get route(): Route | undefined {
    return this.#facts.route;
  }

  watchRoute(changed: () => void): void {
    this.#routeWatchers.push(changed);
  }

  heldBack(): void {
    this.#send({ kind: 'heldBack' });
  }

  /** See `SessionDeps`. */
  get outage(): Failure | undefined {
    return this.#facts.outage;
  }

  /** See `SessionDeps`. */
  get stoppedBy(): Failure | undefined {
    return this.#facts.stoppedBy ?? this.#closedBy;
  }

  refusal(): Failure | undefined {
    return this.#facts.refusal;
  }

  open(request: OpenRequest, listener: SessionListener, done: (outcome: OpenOutcome) => void): void {
    const slot = this.#slotFor(done);
    if (slot === undefined) return;
    this.#sessions.set(slot, { listener, done, id: undefined });
    this.#send({ kind: 'open', slot, request });
  }

  submit(request: SessionRequest): void {
    this.#send({ kind: 'submit', slot: this.#slotOf(request.session), request }, request.kind === 'begun');
  }

  submitWith(release: Release, write: Sequence): void {
    this.#send({ kind: 'submitWith', slot: this.#slotOf(release.session), release, write });
  }

  forget(session: SessionId, sequence: Sequence): void {
    this.#send({ kind: 'forget', slot: this.#slotOf(session), sequence });
  }

  beat(session: SessionId, counter: number): void {
    this.#send({ kind: 'beat', slot: this.#slotOf(session), counter }, true);
  }

  end(session: SessionId, isLost: boolean): void {
    this.#send({ kind: 'end', slot: this.#slotOf(session), isLost }, true);
  }

  watchHold(session: SessionId, hold: HoldName): void {
    this.#send({ kind: 'watchHold', slot: this.#slotOf(session), hold });
  }

  unwatchHold(session: SessionId, hold: HoldName): void {
    this.#send({ kind: 'unwatchHold', slot: this.#slotOf(session), hold });
  }

  query(query: Query, done: (outcome: QueryOutcome) => void, signal?: AbortSignal): void {
    const slot = this.#slotFor(done);
    if (slot === undefined) return;
    const forget = signal && whenAborted(signal, () => this.#send({ kind: 'withdrawQuery', slot }));
    this.#waiting.set(slot, (outcome: QueryOutcome) => {
      forget?.();
      done(outcome);
    });
    const call = { kind: 'query', slot, query, hasSignal: signal !== undefined } as const;
    // Events without a position begin when the query arrives, so those until the end of the turn would be missed.
    this.#send(call, query.kind === 'events' && query.after === undefined);
  }

  administer(request: AdminRequest, done: (outcome: AdminOutcome) => void): void {
    const slot = this.#slotFor(done);
    if (slot === undefined) return;
    this.#waiting.set(slot, done);
    this.#send({ kind: 'administer', slot, request });
  }

  /** Sends the calls so far, ahead of a message that takes another way. */
  flush(): void {
    this.#outbox.flush();
  }

  /** The thread is gone. Ends all sessions, and fails all open and later calls. */
  close(failure: Failure): void {
    if (this.#closedBy !== undefined) return;
    this.inbox.deliver();
    this.#closedBy = failure;
    this.#pulseTimer?.cancel();
    const outcome: Failed = { ok: false, failure };
    this.inbox.changes.batch(() => {
      for (const [slot, { id }] of this.#sessions) {
        if (id === undefined) this.#settle(slot, outcome);
        else this.#handle({ kind: 'ended', slot, end: 'unknown', by: undefined });
      }
      for (const slot of this.#waiting.keys()) this.#settle(slot, outcome);
    });
  }

  /** A new slot. Undefined if the thread is gone: `done` then gets the reason. */
  #slotFor(done: (outcome: Failed) => void): Slot | undefined {
    const failure = this.#closedBy;
    if (failure !== undefined) return void this.clock.soon(() => done({ ok: false, failure }));
    this.#lastSlot += 1;
    return this.#lastSlot;
  }

  /** 0 for a session that has ended. The relay ignores such calls. */
  #slotOf(session: SessionId): Slot {
    return this.#slots.get(session) ?? 0;
  }

  #send(call: Call, isUrgent = false): void {
    if (isUrgent || this.#deps.blockMsMax > 0) this.#outbox.addNow(call);
    else this.#outbox.add(call);
  }

  #pulse(lateMs: number): void {
    const { clock } = this.#deps;
    const pulseMs = this.thread.tickMs;
    const dueAt = clock.now() + pulseMs;
    this.#send({ kind: 'pulse', lateMs }, true);
    this.#pulseTimer = clock.after(pulseMs, () => this.#pulse(Math.max(0, Math.round(clock.now() - dueAt))));
  }

  #receive({ facts, replies }: Replies): void {
    if (facts !== undefined) this.#facts = unpacked(facts);
    for (const reply of replies) this.#handle(reply);
  }

  #onTick(): void {
    for (const { id, listener } of this.#sessions.values()) if (id !== undefined) listener.threadTicked?.();
  }

  #onRerouted(): void {
    for (const changed of this.#routeWatchers) changed();
  }

  #handle(reply: Reply): void {
    if (reply.kind === 'tick') return this.#onTick();
    if (reply.kind === 'rerouted') return this.#onRerouted();
    if (reply.kind === 'done') return this.#settle(reply.slot, reply.ok ? reply.outcome : unpacked(reply.outcome));
    const session = this.#sessions.get(reply.slot);
    if (session === undefined) return;
    const { listener } = session;
    switch (reply.kind) {
      case 'opened':
        session.id = reply.session;
        this.#slots.set(reply.session, reply.slot);
        return session.done({ ok: true, session: reply.session });
      case 'answered':
        return listener.answered(reply.sequence, reply.answer);
      case 'beatAcknowledged':
        return listener.beatAcknowledged(reply.counter);
      case 'keptAlive':
        return listener.keptAlive?.(reply.sentAt);
      case 'holdRevoked':
      case 'revokeRequested':
        return listener[reply.kind](reply.hold);
      case 'contended':
        return listener.contended(reply.hold);
      case 'ended':
        this.#sessions.delete(reply.slot);
        if (session.id !== undefined) this.#slots.delete(session.id);
        return listener.ended(reply.end, reply.by);
      default:
        reply satisfies never;
    }
  }

  /** The callback of a query can run code of the application, so it waits until the change is complete. */
  #settle(slot: Slot, outcome: unknown): void {
    const [session, done] = [this.#sessions.get(slot), this.#waiting.get(slot)];
    this.#sessions.delete(slot);
    this.#waiting.delete(slot);
    if (done === undefined) session?.done(outcome as Failed);
    else this.inbox.changes.defer(() => done(outcome as never));
  }
}
