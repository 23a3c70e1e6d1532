import type { SessionId } from '../commands/index.ts';
import type { Failure, Gateway, OpenRequest, SessionListener } from '../gateway/index.ts';
import type { Clock, Timer } from '../platform/index.ts';
import { heartbeatIntervalOf } from '../session/index.ts';
import { ApplicationWatch } from './application-watch.ts';
import { type CallBatch, decodeCalls, encodeReplies, type ReplyBatch } from './batches.ts';
import { Heartbeats } from './heartbeats.ts';
import { type Call, type GatewayFacts, type Port, pulseMsFor, type Reply, type Slot } from './messages.ts';
import { Outbox } from './outbox.ts';
import { packed } from './values.ts';

export interface GatewayRelayDeps {
  readonly port: Port<ReplyBatch, CallBatch>;
  readonly clock: Clock;
  readonly ttlMs: number;
  /** The option `maxEventLoopBlock`; 0 without it. */
  readonly blockMsMax: number;
}

/** The node or connection in the thread. See `Host`. */
export interface RelayedGateway {
  readonly gateway: Gateway;
  readonly outage: Failure | undefined;
  readonly stoppedBy: Failure | undefined;
}

type GatewayCall = Exclude<Call, { readonly kind: 'pulse' | 'heldBack' }>;

interface RelayedSession {
  readonly id: SessionId;
  readonly heartbeats: Heartbeats;
}

/** It takes too long to look for an outage in each turn, and it only adds to the text of errors. Milliseconds. */
const outageEveryMs = 50;

/**
 * The thread's side of the boundary. It makes the calls of a `ThreadGateway` at the real gateway, and sends back what
 * that says, in the same order.
 */
export class GatewayRelay {
  readonly application: ApplicationWatch;
  readonly #deps: GatewayRelayDeps;
  readonly #outbox: Outbox<Reply>;
  readonly #sessions = new Map<Slot, RelayedSession>();
  /** The unanswered queries that have a signal. */
  readonly #withdrawable = new Map<Slot, AbortController>();
  /** See `#mustWait`. */
  #withheld: GatewayCall[] = [];
  #relayed: RelayedGateway | undefined;
  /** What the application was told last. */
  #facts: GatewayFacts | undefined;
  #hasFailed = false;
  /** Runs while there are sessions. */
  #tickTimer: Timer | undefined;
  #outageAt = Number.NEGATIVE_INFINITY;

  constructor(deps: GatewayRelayDeps) {
    this.#deps = deps;
    this.application = new ApplicationWatch(deps.clock, pulseMsFor(heartbeatIntervalOf(deps.ttlMs)));
    this.#outbox = new Outbox(deps.clock, (replies) => this.#send(replies));
    deps.port.listen((batch) => this.#receive(batch));
  }

  /** Until this is called, the application sends only pulses. */
  serve(relayed: RelayedGateway): void {
    this.#relayed = relayed;
    relayed.gateway.watchRoute?.(() => this.#outbox.add({ kind: 'rerouted' }));
    this.flush();
  }

  /** Makes the calls that have arrived, without a turn of the event loop. */
  catchUp(): void {
    const { port } = this.#deps;
    for (let batch = port.take(); batch !== undefined; batch = port.take()) this.#receive(batch);
  }

  /** Sends the replies and facts so far, ahead of a message that takes another way. */
  flush(): void {
    this.#outbox.flush();
  }

  /** The provider has failed, so its sessions must expire even if the application is too busy to end them. */
  endHeartbeats(): void {
    this.#hasFailed = true;
    for (const { heartbeats } of this.#sessions.values()) heartbeats.end();
  }

  #receive(batch: CallBatch): void {
    const { sentAt, calls } = decodeCalls(batch);
    this.application.received(sentAt);
    for (const call of calls) {
      if (call.kind === 'pulse') this.#pulsed(sentAt, call.lateMs);
      else if (call.kind === 'heldBack') this.#relayed?.gateway.heldBack?.();
      else if (this.#mustWait(call, sentAt)) this.#withheld.push(call);
      else this.#make(call);
    }
    if (this.#isOutageDue) this.#outbox.flushSoon();
  }

  #pulsed(sentAt: number, lateMs: number): void {
    for (const call of this.#withheld.splice(0)) this.#make(call);
    this.application.pulsed(sentAt, lateMs);
  }

  /**
   * A request that reaches the leader just before the expiry of its session renews the session. So the requests of an
   * application that hangs wait until its loop turns, or an endless loop of them could keep its
   * locks. `begun` does not wait, because an endless loop cannot repeat it.
   */
  #mustWait(call: GatewayCall, sentAt: number): boolean {
    const { blockMsMax, ttlMs } = this.#deps;
    if (this.application.silentMsAt(sentAt) < Math.max(blockMsMax, ttlMs / 2)) return false;
    return call.kind === 'forget' || (call.kind === 'submit' && call.request.kind !== 'begun');
  }

  /**
   * At the end of a session its releases and reported losses still count. So do its cancels, or a sticky lock could go to a
   * waiter that has given up. Its other requests are dropped, because nobody would use their grants.
   */
  #makeWithheldReleases(slot: Slot): void {
    const own = this.#withheld.filter((call) => call.slot === slot);
    this.#withheld = this.#withheld.filter((call) => call.slot !== slot);
    for (const call of own) {
      if (call.kind === 'submit' && ['release', 'abandon', 'cancel'].includes(call.request.kind)) this.#make(call);
    }
  }

  #make(call: GatewayCall): void {
    const gateway = this.#relayed?.gateway;
    if (gateway === undefined) return;
    const { slot } = call;
    if (call.kind === 'open') return this.#open(gateway, slot, call.request);
    if (call.kind === 'query') return this.#query(gateway, call);
    if (call.kind === 'withdrawQuery') return this.#withdrawable.get(slot)?.abort();
    if (call.kind === 'administer') return gateway.administer(call.request, this.#whenDone(slot));
    const session = this.#sessions.get(slot);
    if (session === undefined) return;
    switch (call.kind) {
      case 'submit':
        return gateway.submit(call.request);
      case 'submitWith':
        return gateway.submitWith?.(call.release, call.write);
      case 'forget':
        return gateway.forget(session.id, call.sequence);
      case 'beat':
        return session.heartbeats.pass(call.counter);
      case 'end':
        session.heartbeats.end();
        this.#makeWithheldReleases(slot);
        return gateway.end(session.id, call.isLost);
      case 'watchHold':
      case 'unwatchHold':
        return gateway[call.kind](session.id, call.hold);
      default:
        call satisfies never;
    }
  }

  #query(gateway: Gateway, { slot, query, hasSignal }: Call & { readonly kind: 'query' }): void {
    const done = this.#whenDone(slot);
    if (!hasSignal) return gateway.query(query, done);
    const withdrawal = new AbortController();
    this.#withdrawable.set(slot, withdrawal);
    const answered = (outcome: { readonly ok: boolean }): void => {
      this.#withdrawable.delete(slot);
      done(outcome);
    };
    gateway.query(query, answered, withdrawal.signal);
  }

  #whenDone(slot: Slot): (outcome: { readonly ok: boolean }) => void {
    return (outcome) => {
      const { ok } = outcome;
      this.#outbox.add({ kind: 'done', slot, ok, outcome: ok ? outcome : packed(outcome) });
    };
  }

  #open(gateway: Gateway, slot: Slot, request: OpenRequest): void {
    const { clock, blockMsMax } = this.#deps;
    const { application } = this;
    const catchUp = (): void => this.catchUp();
    const heartbeats = new Heartbeats({ clock, application, ttlMs: request.ttlMs, blockMsMax, catchUp });
    gateway.open(request, this.#listenerOf(slot, heartbeats), (outcome) => {
      if (!outcome.ok) return this.#whenDone(slot)(outcome);
      const id = outcome.session;
      this.#sessions.set(slot, { id, heartbeats });
      if (!this.#hasFailed) heartbeats.begin((counter) => gateway.beat(id, counter));
      this.#outbox.add({ kind: 'opened', slot, session: id });
      this.#scheduleTick();
    });
  }

  /**
   * Ticks wait in the port while the application is blocked, each with the outage of its time. From them it learns afterwards
   * that this thread ran, and what it saw. Long after the deadline, further ticks would only fill the port.
   */
  #scheduleTick(): void {
    const { clock, ttlMs, blockMsMax } = this.#deps;
    const isOfUse = (): boolean => this.application.silentMs < blockMsMax + 2 * ttlMs;
    // If this thread stalls now, its next tick shows when the stall has ended, however late that is.
    const wasOfUse = isOfUse();
    this.#tickTimer ??= clock.after(pulseMsFor(heartbeatIntervalOf(ttlMs)), () => {
      this.#tickTimer = undefined;
      if (this.#sessions.size === 0) return;
      if (wasOfUse || isOfUse()) this.#outbox.add({ kind: 'tick' });
      this.#scheduleTick();
    });
  }

  #listenerOf(slot: Slot, heartbeats: Heartbeats): SessionListener {
    const outbox = this.#outbox;
    return {
      answered: (sequence, answer) => outbox.add({ kind: 'answered', slot, sequence, answer }),
      beatAcknowledged: (number) => {
        const { sentAt, counter } = heartbeats.acknowledged(number) ?? {};
        if (counter !== undefined) outbox.add({ kind: 'beatAcknowledged', slot, counter });
        else if (sentAt !== undefined) outbox.add({ kind: 'keptAlive', slot, sentAt });
      },
      holdRevoked: (hold) => outbox.add({ kind: 'holdRevoked', slot, hold }),
      revokeRequested: (hold) => outbox.add({ kind: 'revokeRequested', slot, hold }),
      contended: (hold) => outbox.add({ kind: 'contended', slot, hold }),
      ended: (end, by) => {
        heartbeats.end();
        this.#sessions.delete(slot);
        outbox.add({ kind: 'ended', slot, end, by });
      },
    };
  }

  #send(replies: readonly Reply[]): void {
    const { port, clock } = this.#deps;
    const facts = this.#changedFacts();
    if (replies.length === 0 && facts === undefined) return;
    port.send(encodeReplies({ sentAt: clock.now(), facts: packed(facts), replies }));
  }

  get #isOutageDue(): boolean {
    return this.#deps.clock.now() - this.#outageAt >= outageEveryMs;
  }

  #changedFacts(): GatewayFacts | undefined {
    if (this.#relayed === undefined) return undefined;
    const { gateway, stoppedBy } = this.#relayed;
    const { clusterId, fleetTtlMs, isCrowded, isSealed, level, lastChangeIndex } = gateway;
    const { openRequestsMax, pages, route } = gateway;
    const former = this.#facts;
    let outage = former?.outage;
    if (this.#isOutageDue) {
      this.#outageAt = this.#deps.clock.now();
      outage = this.#relayed.outage;
    }
    const facts = {
      clusterId,
      fleetTtlMs,
      isCrowded,
      isSealed,
      level,
      lastChangeIndex,
      openRequestsMax,
      pages,
      route,
      refusal: gateway.refusal(),
      stoppedBy,
      outage,
    };
    if (former !== undefined && areSame(former, facts)) return undefined;
    this.#facts = facts;
    return facts;
  }
}

const areSame = (one: GatewayFacts, other: GatewayFacts): boolean =>
  one.clusterId === other.clusterId &&
  one.fleetTtlMs === other.fleetTtlMs &&
  one.isCrowded === other.isCrowded &&
  one.isSealed === other.isSealed &&
  one.level === other.level &&
  one.lastChangeIndex === other.lastChangeIndex &&
  one.route === other.route &&
  one.refusal?.text === other.refusal?.text &&
  one.stoppedBy?.text === other.stoppedBy?.text &&
  one.outage?.text === other.outage?.text;
