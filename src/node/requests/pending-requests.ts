import {
  type Answer,
  ChurnMap,
  type Command,
  levelToSend,
  type OpenSession,
  type OperatorAction,
  type Release,
  type Sequence,
  type SessionEnd,
  type SessionId,
  type SessionRequest,
  type Started,
  type TableEvent,
  withoutGuard,
} from '../../commands/index.ts';
import {
  type OpenOutcome,
  openFailures,
  revokedHoldOf,
  type SessionHeartbeat,
  type SessionListener,
} from '../../gateway/index.ts';
import { type BackoffRange, backoffMs, type Clock } from '../../platform/index.ts';
import type { Table } from '../../table/index.ts';
import type { NodeLimits, Timings } from '../options.ts';
import { type PendingRequest, pendingOf } from './pending-request.ts';
import { type Lane, RequestLanes } from './request-lanes.ts';
import { beatRepeatMs, retryBackoff, retryMs, slowDownBackoffFor } from './retry-times.ts';

export type { PendingRequest };

/** How far the log of this node is. */
export interface LogProgress {
  readonly appliedIndex: number;
  readonly lastIndex: number;
}

export interface PendingRequestsDeps {
  readonly clock: Clock;
  readonly limits: Pick<NodeLimits, 'openRequestsMax' | 'inProgressMax' | 'aloneInProgressMax' | 'burstSlowdownMax'>;
  readonly timings: Pick<Timings, 'diskStallTimeoutMs'>;
  /** The feature level in this node's table. */
  readonly level: () => number;
  /** Requests a turn, in which `takeOutbox` is called. */
  readonly wake: () => void;
}

interface Attachment {
  readonly nonce: string;
  listener: SessionListener;
  readonly open: ChurnMap<Sequence, PendingRequest>;
  /** The lane of all open requests. Undefined before the first one. */
  lane: Lane<PendingRequest> | undefined;
  /** Whether the session comes from another node and has had no answer here. It begins by repeating its open requests. */
  isResuming: boolean;
  /** The command that closes the session, once that was requested. */
  closeRequest: PendingRequest | undefined;
  /** The release that the last answered request may have carried. Its answer is the next one. */
  carried: Sequence | undefined;
  /** The counter of the last heartbeat until it is acknowledged, and when that heartbeat arrived. */
  beat: number | undefined;
  beatAt: number;
}

interface SessionOpener {
  readonly listener: SessionListener;
  readonly done: (outcome: OpenOutcome) => void;
}

interface Opening {
  readonly pending: PendingRequest;
  readonly beganAt: number;
  /** In the order of the calls of `open`, which can differ from the order in which a client sent the requests. */
  readonly openers: readonly SessionOpener[];
}

/**
 * A leader's answer to a batch of commands. `try-there`: it is not the leader. `slow-down`: try again later. `no-space`: the
 * same, because its disk is almost full.
 */
export type Receipt = 'accepted' | 'try-there' | 'slow-down' | 'no-space';

/**
 * The open requests of all sessions attached to this node. Outcomes come only from the events of the local table, by
 * session and sequence number. The answers of the leader only affect when a request is sent again. `RequestLanes` decides
 * when it is sent first.
 */
export class PendingRequests {
  readonly #clock: Clock;
  readonly #openMax: number;
  readonly #slowDownBackoff: BackoffRange;
  readonly #level: () => number;
  readonly #lanes: RequestLanes<PendingRequest>;
  readonly #attached = new Map<SessionId, Attachment>();
  readonly #openings = new Map<string, Opening>();
  #started: { readonly pending: PendingRequest; readonly done: (isCurrent: boolean) => void } | undefined;
  /** Whether the table has executed the command `started` of this process. */
  #hasStarted = false;
  #outbox: PendingRequest[] = [];
  /** Whether requests were put into the outbox session by session. */
  #isOutboxUnordered = false;
  #arrivals = 0;
  #beats: SessionHeartbeat[] = [];
  #openCount = 0;
  /** When the present leader last answered `no-space`. */
  #noSpaceAt: number | undefined;
  /** When the newest request that has been answered was first sent, and when it was answered. */
  readonly #progress = { sentAt: Number.NEGATIVE_INFINITY, answeredAt: Number.NEGATIVE_INFINITY };

  constructor({ clock, limits, timings, level, wake }: PendingRequestsDeps) {
    this.#clock = clock;
    this.#openMax = limits.openRequestsMax;
    this.#slowDownBackoff = slowDownBackoffFor(timings);
    this.#level = level;
    this.#lanes = new RequestLanes({
      clock,
      wake,
      inProgressMax: limits.inProgressMax,
      aloneInProgressMax: limits.aloneInProgressMax,
      burstSlowdownMax: limits.burstSlowdownMax,
      mayBeRepeated: ({ mayBeRepeated }) => mayBeRepeated === true,
      weightOf: ({ command }) => locksIn(command),
      send: (pending) => this.#resend(pending),
    });
  }

  /** How many requests wait in lanes. */
  get backlog(): number {
    return this.#lanes.backlog;
  }

  /** See `RequestLanes.sentByWindow`. */
  get sentByWindow(): number {
    return this.#lanes.sentByWindow;
  }

  /** Whether a session at any node has recently made a request. */
  get isClusterInUse(): boolean {
    return this.#lanes.isClusterInUse;
  }

  /** Whether another request can be accepted. */
  get hasRoom(): boolean {
    return this.#openCount < this.#openMax;
  }

  /** Whether no request waits, and no session is being opened. */
  get isEmpty(): boolean {
    return this.#openCount === 0 && this.#openings.size === 0 && this.#started === undefined;
  }

  /** Whether the leader refuses requests because its disk is almost full. It says so again at each repetition. */
  get waitsForSpace(): boolean {
    if (this.#noSpaceAt === undefined) return false;
    return this.#clock.now() - this.#noSpaceAt < retryBackoff.maxMs + retryBackoff.minMs;
  }

  get hasStarted(): boolean {
    return this.#hasStarted;
  }

  get hasOutbox(): boolean {
    return this.#outbox.length > 0;
  }

  /**
   * Attaches a listener. The former listener is told that the session is unknown here, so that it attaches again if its
   * client is alive. That is needed because the last call may belong to an abandoned stream, whose messages can be read
   * after those of its successor.
   */
  attach(session: SessionId, nonce: string, listener: SessionListener, isResuming = true): void {
    const known = this.#attached.get(session);
    if (known === undefined) {
      const open = new ChurnMap<Sequence, PendingRequest>();
      const unused = { lane: undefined, closeRequest: undefined, carried: undefined, beat: undefined, beatAt: 0 };
      this.#attached.set(session, { nonce, listener, open, isResuming, ...unused });
      return;
    }
    const former = known.listener;
    known.listener = listener;
    if (former !== listener) former.ended('unknown');
  }

  /** Has no effect if another listener was attached since: a stream that closes late must not detach its successor. */
  detach(session: SessionId, listener: SessionListener): void {
    const attachment = this.#attached.get(session);
    if (attachment === undefined || attachment.listener !== listener) return;
    this.#remove(session, attachment);
  }

  listenerOf(session: SessionId): SessionListener | undefined {
    return this.#attached.get(session)?.listener;
  }

  begin(command: Started, done: (isCurrent: boolean) => void): void {
    this.#started = { pending: this.#issue(command), done };
  }

  /** `level`: the request is not sent while this node's table is below that feature level. */
  open(command: OpenSession, listener: SessionListener, done: (outcome: OpenOutcome) => void, level?: number): void {
    const before = this.#openings.get(command.nonce)?.openers ?? [];
    const beganAt = this.#openings.get(command.nonce)?.beganAt ?? this.#clock.now();
    this.#openings.set(command.nonce, {
      pending: this.#issue(command, level),
      beganAt,
      openers: [...before, { listener, done }],
    });
  }

  /** Sends the requests for sessions that have waited for the start of this process, or for a feature level. */
  sendHeldOpenings(): void {
    for (const { pending } of this.#openings.values()) if (pending.firstSentAt === undefined) this.#resend(pending);
  }

  /** `sender`: the same object for all requests of one connection. A repeated request keeps its place in the lane. */
  submit(request: SessionRequest, sender: object): void {
    const attachment = this.#attached.get(request.session);
    if (attachment === undefined) return;
    // In two lanes, the requests of a session could overtake each other.
    if (attachment.lane === undefined || attachment.open.size === 0) attachment.lane = this.#lanes.of(sender);
    const known = attachment.open.get(request.sequence);
    if (known !== undefined) return this.#repeat(known, request, attachment.lane);
    const pending = pendingOf(request, ++this.#arrivals, attachment.isResuming);
    this.#openCount += 1;
    attachment.open.set(request.sequence, pending);
    if (request.kind === 'cancel') this.#holdBackTarget(pending, attachment.open.get(request.target), attachment.lane);
    attachment.lane.add(pending);
  }

  /** See `Gateway.submitWith`. */
  submitWith(release: Release, write: Sequence): void {
    const pending = this.#attached.get(release.session)?.open.get(write);
    if (pending !== undefined) pending.carries = release;
  }

  /**
   * A request that is cancelled in its lane need not be granted and released: the answer to the cancel ends it. It goes back into
   * the lane only if that does not, because a copy has come through another node before.
   */
  #holdBackTarget(cancel: PendingRequest, target: PendingRequest | undefined, lane: Lane<PendingRequest>): void {
    if (target === undefined || !lane.isWaiting(target)) return;
    lane.remove(target);
    cancel.holdsBack = target;
  }

  /** Sends a command in the next turn. It may be lost, and is not repeated. */
  sendOnce(command: Command): void {
    this.#issue(command);
  }

  /** Heartbeats are sent in the next turn, and again only when a leader is found or reconnected. */
  beat(beat: SessionHeartbeat): void {
    const attachment = this.#attached.get(beat.session);
    // Its connection has ended meanwhile, and the leader would take the heartbeat for a return.
    if (attachment === undefined) return;
    this.#beats.push(beat);
    attachment.beat = beat.counter;
    attachment.beatAt = this.#clock.now();
  }

  takeBeats(): readonly SessionHeartbeat[] {
    const beats = this.#beats;
    this.#beats = [];
    return beats;
  }

  beatsAcknowledged(beats: readonly SessionHeartbeat[]): void {
    for (const { session, counter } of beats) {
      const attachment = this.#attached.get(session);
      if (attachment?.beat === counter) attachment.beat = undefined;
      attachment?.listener.beatAcknowledged(counter);
    }
  }

  forget(session: SessionId, sequence: Sequence): void {
    const attachment = this.#attached.get(session);
    const pending = attachment?.open.get(sequence);
    if (attachment === undefined || pending === undefined) return;
    attachment.lane?.remove(pending);
    attachment.open.delete(sequence);
    this.#openCount -= 1;
  }

  /** The listener does not wait for this session any more. Others that opened it with the same nonce still do. */
  forgetOpening(nonce: string, listener: SessionListener): void {
    const opening = this.#openings.get(nonce);
    if (opening === undefined) return;
    const openers = opening.openers.filter((opener) => opener.listener !== listener);
    if (openers.length === 0) this.#openings.delete(nonce);
    else this.#openings.set(nonce, { ...opening, openers });
  }

  /**
   * The close does not wait in the lane, because its sender may be about to exit. Earlier requests, such as releases and
   * writes, are sent ahead of it. Acquires that still wait are left out: their callers have been told that the session ended.
   */
  end(session: SessionId, isLost: boolean): void {
    const attachment = this.#attached.get(session);
    if (attachment === undefined || attachment.closeRequest !== undefined) return;
    const { open, lane } = attachment;
    for (const pending of open.values()) {
      if (lane?.isWaiting(pending) !== true) continue;
      lane.remove(pending);
      if (!isAcquire(pending.command)) this.#resendInOrder(pending);
    }
    attachment.closeRequest = this.#issue({ kind: isLost ? 'abandon-session' : 'close', session });
  }

  /** The requests to send in this turn: new ones, and those that are due to be sent again. */
  takeOutbox(): readonly PendingRequest[] {
    this.#lanes.advance();
    const outbox = this.#outbox;
    if (this.#isOutboxUnordered) outbox.sort((one, other) => one.number - other.number);
    this.#isOutboxUnordered = false;
    this.#outbox = [];
    return outbox;
  }

  /**
   * Sends requests again that are due. It looks at all requests, so call it once per heartbeat interval, not in each
   * turn.
   */
  retry(now: number, log: LogProgress): void {
    for (const pending of this.#unsettled()) {
      if (pending.due <= now && !this.#isOnlySlow(pending, now, log)) this.#resendInOrder(pending);
    }
  }

  /**
   * A copy of a slow request would only add to the load that delays it. The cluster answers in order. So a request that no later
   * one has overtaken is not lost while earlier ones are still being answered, or while it may be in an entry that is not applied yet.
   */
  #isOnlySlow(pending: PendingRequest, now: number, { appliedIndex, lastIndex }: LogProgress): boolean {
    const { sentAt, answeredAt } = this.#progress;
    if (pending.sentAt === undefined || pending.sentAt < sentAt) return false;
    if (now - answeredAt < retryBackoff.minMs) return true;
    pending.overdueAtIndex = Math.min(pending.overdueAtIndex ?? lastIndex, lastIndex);
    return appliedIndex < pending.overdueAtIndex;
  }

  /** Sends all requests and unanswered heartbeats to a new leader at once, because the former one may have lost them. */
  resendAll(): void {
    this.#noSpaceAt = undefined;
    for (const pending of this.#unsettled()) {
      if (pending.due !== Number.POSITIVE_INFINITY) this.#resendInOrder(pending);
    }
    this.resendBeats();
  }

  /** Sends the unanswered heartbeats again. Unlike requests, they are not repeated after a time. */
  resendBeats(): void {
    const since = this.#clock.now() - beatRepeatMs;
    for (const [session, { beat, beatAt, closeRequest }] of this.#attached) {
      // If the close is lost, the session can only expire, and a heartbeat would delay that.
      if (closeRequest !== undefined) continue;
      if (beat !== undefined && beatAt >= since) this.#beats.push({ session, counter: beat });
    }
  }

  receipt(pendingRequests: readonly PendingRequest[], receipt: Receipt): void {
    const now = this.#clock.now();
    if (receipt === 'no-space') this.#noSpaceAt = now;
    for (const pending of pendingRequests) {
      if (pending.due === Number.POSITIVE_INFINITY) continue;
      if (receipt === 'slow-down' && pending.sentAt !== undefined) pending.slowDowns = (pending.slowDowns ?? 0) + 1;
      if (receipt !== 'accepted') pending.sentAt = undefined;
      if (receipt === 'accepted') pending.due = now + retryMs.accepted;
      else if (receipt === 'try-there') pending.due = now + retryMs.tryThere;
      else if (receipt === 'slow-down')
        pending.due = now + backoffMs(this.#slowDownBackoff, (pending.slowDowns ?? 1) - 1);
      else pending.due = now + backoffMs(retryBackoff, pending.attempts);
    }
  }

  /** Handles an event of the local table. */
  onEvent(event: TableEvent): void {
    switch (event.kind) {
      case 'answered':
        return this.#answered(event.session, event.sequence, event.answer);
      case 'session-opened':
        return this.#opened(event.nonce, event.session);
      case 'session-refused':
        return this.#refused(event.nonce, event.reason);
      case 'session-ended':
        return this.#ended(event.session, event.end, event.by);
      case 'started':
        if (this.#isOwnStart(event)) this.#begun(event.isCurrent);
        return;
      case 'lost':
        return this.#holdRevoked(event);
      case 'granted':
      case 'released':
      case 'converted':
      case 'proclaimed':
      case 'orphaned':
      case 'delayed':
        return;
      case 'revoke-requested':
        return this.listenerOf(event.session)?.revokeRequested({ name: event.name, token: event.token, by: event.by });
      default:
        event satisfies never;
    }
  }

  /** The table was replaced by a snapshot. Outcomes that had no event are read from the new table. */
  settleBy(table: Table, nodeId: string): void {
    for (const nonce of [...this.#openings.keys()]) {
      const opened = table.views.sessionOf(nonce);
      if (opened !== undefined) this.#opened(nonce, opened.session);
    }
    for (const [session, attachment] of [...this.#attached]) {
      if (table.views.session(session) === undefined || table.views.mayLackRevocations(session)) {
        this.#ended(session, 'unknown');
        continue;
      }
      // Revocations come first, as they do in the log: an answer `not-held` does not tell who ended the hold.
      for (const revoked of table.views.takenFrom(session)) attachment.listener.holdRevoked(revoked);
      for (const sequence of [...attachment.open.keys()]) {
        const answer = table.views.answerOf(session, sequence);
        if (answer !== undefined) this.#answered(session, sequence, answer);
      }
    }
    const run = table.views.runOf(nodeId);
    if (run !== undefined && this.#isOwnStart(run)) this.#begun(true);
  }

  /** The node stops. All sessions are told synchronously, before anything else happens to their locks. */
  endAll(outcome: OpenOutcome & { readonly ok: false }): void {
    const openings = [...this.#openings.values()];
    const sessions = [...this.#attached.keys()];
    this.#openings.clear();
    this.#started = undefined;
    for (const session of sessions) this.#ended(session, 'unknown');
    for (const { openers } of openings) for (const { done } of openers) done(outcome);
    this.#outbox = [];
  }

  #issue(command: Command, level?: number): PendingRequest {
    const pending = pendingOf(command, ++this.#arrivals, false, level);
    this.#resend(pending);
    return pending;
  }

  #repeat(pending: PendingRequest, request: Command, lane: Lane<PendingRequest>): void {
    pending.command = request;
    pending.attempts = 0;
    pending.slowDowns = undefined;
    pending.mayBeRepeated = true;
    if (lane.isInProgress(pending)) this.#resend(pending);
    else if (!lane.isWaiting(pending)) lane.add(pending);
  }

  /** A process can have several sessions. A write in one must stay ahead of the release of its guard in another. */
  #resendInOrder(pending: PendingRequest): void {
    this.#isOutboxUnordered = true;
    this.#resend(pending);
  }

  #resend(pending: PendingRequest): void {
    const now = this.#clock.now();
    pending.due = now + backoffMs(retryBackoff, pending.attempts);
    pending.attempts += 1;
    // The leader logs no command above the level of the cluster, so this one waits for the raise.
    if ((pending.level ?? levelToSend(pending.command)) > this.#level()) return;
    // The table would take this process for an outdated one, and refuse its session.
    if (isHomeOpening(pending.command) && !this.#hasStarted) return;
    pending.firstSentAt ??= now;
    pending.sentAt = now;
    pending.overdueAtIndex = undefined;
    this.#outbox.push(pending);
  }

  *#unsettled(): Iterable<PendingRequest> {
    if (this.#started !== undefined) yield this.#started.pending;
    for (const opening of this.#openings.values()) yield opening.pending;
    for (const attachment of this.#attached.values()) {
      if (attachment.open.size > 0) yield* attachment.open.values();
      if (attachment.closeRequest !== undefined) yield attachment.closeRequest;
    }
  }

  #answered(session: SessionId, sequence: Sequence, answer: Answer): void {
    const attachment = this.#attached.get(session);
    const pending = attachment?.open.get(sequence);
    this.#lanes.served(attachment?.lane, pending);
    if (pending === undefined && attachment?.carried === sequence) attachment.listener.answered(sequence, answer);
    if (attachment === undefined || pending === undefined) return;
    attachment.isResuming = false;
    attachment.carried = pending.carries?.sequence;
    if (pending.firstSentAt !== undefined && pending.firstSentAt >= this.#progress.sentAt) {
      this.#progress.sentAt = pending.firstSentAt;
      this.#progress.answeredAt = this.#clock.now();
    }
    // Also if it is only queued: the release that it waits for may be behind it in the lane.
    attachment.lane?.remove(pending);
    if (answer.kind === 'queued') {
      pending.due = Number.POSITIVE_INFINITY;
    } else {
      attachment.open.delete(sequence);
      this.#openCount -= 1;
    }
    const { command, holdsBack } = pending;
    if (holdsBack !== undefined && command.kind === 'cancel' && attachment.open.get(command.target) === holdsBack) {
      if (attachment.lane !== undefined) this.#repeat(holdsBack, holdsBack.command, attachment.lane);
    }
    attachment.listener.answered(sequence, answer);
  }

  #opened(nonce: string, session: SessionId): void {
    const opening = this.#openings.get(nonce);
    // So the base time is known even if the first requests at this node are a burst.
    if (opening !== undefined) this.#lanes.timed(this.#clock.now() - opening.beganAt);
    for (const { listener, done } of this.#takeOpeners(nonce)) {
      // A new session repeats nothing. So its requests correct the base time if the opening has waited for a leader.
      this.attach(session, nonce, listener, false);
      done({ ok: true, session });
    }
  }

  #refused(nonce: string, reason: (TableEvent & { readonly kind: 'session-refused' })['reason']): void {
    for (const { done } of this.#takeOpeners(nonce)) done({ ok: false, failure: openFailures[reason] });
  }

  #takeOpeners(nonce: string): readonly SessionOpener[] {
    const openers = this.#openings.get(nonce)?.openers ?? [];
    this.#openings.delete(nonce);
    return openers;
  }

  /**
   * Only reports revocations. A hold that ended with its session, or by `maxHold`, has no `by`, and its holder learns
   * that in another way.
   */
  #holdRevoked(event: TableEvent & { readonly kind: 'lost' }): void {
    if (event.by === undefined) return;
    this.listenerOf(event.session)?.holdRevoked(revokedHoldOf(event, event.by));
  }

  #ended(session: SessionId, end: SessionEnd, by?: OperatorAction): void {
    const attachment = this.#attached.get(session);
    if (attachment === undefined) return;
    this.#remove(session, attachment);
    attachment.listener.ended(end, by);
  }

  /** Requests that still wait in the lane are never sent from here. A client repeats them on its next connection. */
  #remove(session: SessionId, { open, lane }: Attachment): void {
    for (const pending of open.values()) lane?.remove(pending);
    this.#openCount -= open.size;
    this.#attached.delete(session);
  }

  #isOwnStart({ incarnation, boot }: Pick<Started, 'incarnation' | 'boot'>): boolean {
    const own = this.#started?.pending.command;
    return own?.kind === 'started' && own.incarnation === incarnation && own.boot === boot;
  }

  #begun(isCurrent: boolean): void {
    const started = this.#started;
    this.#started = undefined;
    this.#hasStarted = true;
    this.sendHeldOpenings();
    started?.done(isCurrent);
  }
}

const isHomeOpening = (command: Command): boolean => command.kind === 'open' && command.home !== undefined;

function isAcquire(command: Command): boolean {
  const { kind } = withoutGuard(command);
  return kind === 'acquire' || kind === 'acquire-all';
}

function locksIn(command: Command): number {
  const request = withoutGuard(command);
  return request.kind === 'acquire-all' ? request.parts.length : 1;
}
