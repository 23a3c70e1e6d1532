import type {
  Answer,
  HoldName,
  OperatorAction,
  RequestBody,
  RevokedHold,
  Sequence,
  SessionEnd,
  SessionId,
} from '../commands/index.ts';
import type { LossReason } from '../errors.ts';
import { type Consistency, errorFor, type SessionListener, withOutage } from '../gateway/index.ts';
import type { LockMetrics } from '../metrics/index.ts';
import type { Timer } from '../platform/index.ts';
import type { AcquiringSession } from './acquisition.ts';
import { ContentionSubscriptions } from './contention-subscriptions.ts';
import { afterwards, type Conversion } from './conversion.ts';
import { Hold, type HoldOrigin, type HoldSession } from './hold.ts';
import { MaxHoldTracker } from './max-hold-tracker.ts';
import { PendingReleases } from './pending-releases.ts';
import {
  type DeferredGrant,
  hasGrant,
  ignoreReply,
  type PositionListener,
  type ReleaseOutcome,
  type ReplyHandler,
  type SessionTermination,
  type TerminationCause,
} from './reply-handler.ts';
import { RevokedHolds } from './revoked-holds.ts';
import { SequenceTracker } from './sequence-tracker.ts';
import type { SessionDeps, SessionLifecycleListener } from './session-deps.ts';
import { SessionLease } from './session-lease.ts';
import { requestOf } from './session-request.ts';
import { sessionEndCause, sessionExpiredError } from './termination-cause.ts';

/**
 * One session of this process in the cluster. It numbers requests, sends heartbeats, and knows by its own clocks until
 * when its holds are certain. A session that has ended never becomes open again.
 */
export class Session implements SessionListener, HoldSession, AcquiringSession {
  /** Used by holds only. */
  readonly watched: ContentionSubscriptions;
  /** Used by acquisitions only. */
  readonly maxHolds: MaxHoldTracker;
  readonly metrics: LockMetrics;
  readonly contended = (hold: HoldName): void => this.watched.emit(hold);
  /** Whether it has ended by `SessionLease.hasLapsed` while it held nothing, so that its waits can go on in another one. */
  hasLapsed = false;
  readonly #deps: SessionDeps;
  readonly #lifecycleListener: SessionLifecycleListener;
  readonly #lease: SessionLease;
  readonly #sequences = new SequenceTracker();
  readonly #releases: PendingReleases;
  readonly #handlers = new Map<Sequence, ReplyHandler>();
  readonly #holds = new Set<Hold>();
  readonly #parked = new Set<DeferredGrant>();
  readonly #revokedHolds: RevokedHolds;
  #id: SessionId | undefined;
  #state: 'opening' | 'open' | 'over' | 'gone' = 'opening';
  #inJeopardy = false;
  #isRetired = false;
  #isClosing = false;
  /**
   * Whether any hold so far had a `lockDelay`. A release leaves no delay, so lost holds must then be ended by the
   * leader.
   */
  #leavesDelays = false;
  #beatTimer: Timer | undefined;
  #deadlineTimer: Timer | undefined;

  /** Create it when the request to open the session is sent: the first deadline counts from then. */
  constructor(deps: SessionDeps, owner: SessionLifecycleListener) {
    this.#deps = deps;
    this.metrics = deps.metrics;
    this.#lifecycleListener = owner;
    this.#lease = new SessionLease(deps.clock, deps.ttlMs, deps.clock.now());
    this.#releases = new PendingReleases(deps.clock, deps.ttlMs, deps.metrics);
    // Releasing a revoked hold tells the cluster that this process knows, so that it can forget the revocation.
    const acknowledge = ({ name, token }: RevokedHold) => this.ask({ kind: 'release', name, token });
    this.watched = new ContentionSubscriptions(deps.gateway, () => this.#id);
    this.maxHolds = new MaxHoldTracker({ ...deps, session: this, holds: this.#holds, sequences: this.#sequences });
    this.#revokedHolds = new RevokedHolds(this.#holds, this.#releases, acknowledge);
  }

  /** How many requests have no final outcome yet. */
  get openRequests(): number {
    return this.#sequences.open;
  }

  /** How much has to be kept for this session: answers by the cluster, and deadlines of abandoned holds here. */
  get span(): number {
    return this.#sequences.span + this.maxHolds.abandoned;
  }

  get isOpen(): boolean {
    return this.#state === 'open';
  }

  get isClosing(): boolean {
    return this.#isClosing;
  }

  /** Milliseconds until the holds count as lost; negative after that. */
  get remainingMs(): number {
    return this.#lease.remainingMs;
  }

  get heartbeatAgeMs(): number {
    return this.#lease.heartbeatAgeMs;
  }

  get checkedAt(): number {
    return this.#lease.observedAt;
  }

  /** Whether nothing is held in it and no request is open. */
  get isIdle(): boolean {
    return this.#holds.size === 0 && this.openRequests === 0;
  }

  /** Whether it is idle and past its deadline. The cluster has probably ended it. */
  get isStale(): boolean {
    return this.isOpen && this.remainingMs <= 0 && this.isIdle;
  }

  /** The cluster has opened the session under this id. */
  begin(id: SessionId): void {
    if (this.#state !== 'opening') return;
    this.#id = id;
    this.#state = 'open';
    this.#scheduleBeat(Math.max(0, this.#lease.intervalMs - this.heartbeatAgeMs));
  }

  /** Stops using the session for new requests. It ends when nothing is held or awaited in it. `isClosing`: no more locks. */
  retire(isClosing = false): void {
    this.#isRetired = true;
    this.#isClosing ||= isClosing;
    if (isClosing) for (const each of [...this.#handlers.values(), ...this.#parked]) each.closing?.();
    this.#leave();
  }

  /** Uses the session for new requests again. */
  reinstate(): void {
    this.#isRetired = false;
  }

  /** The session could not be opened. */
  abandon(): void {
    this.#state = 'gone';
  }

  /** Sends a request and returns its sequence number. Throws unless the session is open. */
  ask(body: RequestBody, handler: ReplyHandler = ignoreReply): Sequence {
    const session = this.#id;
    if (session === undefined || !this.isOpen) throw new Error('a session takes requests only while it is open');
    const sequence = this.#sequences.next();
    this.#handlers.set(sequence, handler);
    if (body.kind === 'release') {
      this.#revokedHolds.releasing(sequence, body.token);
      this.maxHolds.mayEnd(body.token);
    }
    this.#deps.gateway.submit(requestOf(body, session, { sequence, mark: this.#sequences.mark }));
    return sequence;
  }

  /** The final outcome of a request became known from the answer to another one. Its handler is not called any more. */
  settle(sequence: Sequence): void {
    this.#sequences.settle(sequence);
    if (this.#handlers.delete(sequence) && this.#id !== undefined) this.#deps.gateway.forget(this.#id, sequence);
    this.#leave();
  }

  askPosition(sequence: Sequence, done: PositionListener, consistency: Consistency = 'linearizable'): void {
    const session = this.#id;
    if (session === undefined) return;
    this.#deps.gateway.query({ kind: 'position', session, sequence, consistency }, done);
  }

  /** Makes the hold of a granted lock. Call it only after `check()` has returned true. */
  keep(grant: HoldOrigin): Hold {
    const hold = new Hold(this, grant, this.#deps.clock.wall());
    this.maxHolds.start(hold, grant.mayBeEntry === true);
    this.#holds.add(hold);
    this.#leavesDelays ||= hold.options?.delayMs !== undefined;
    this.#revokedHolds.recheck(hold);
    this.#armDeadline();
    return hold;
  }

  /**
   * Called by `Hold.giveBack` only. A hold with a lock delay is not released: the delay starts only if the leader ends
   * the hold.
   */
  giveBack(hold: Hold, conversion: Conversion | undefined): void {
    this.#holds.delete(hold);
    // No answer follows that would let a retired session end.
    if (this.#leavesDelays) this.#deps.clock.soon(() => this.#leave());
    if (this.#leavesDelays) return this.maxHolds.leaveToLeader(hold.name, hold.token);
    afterwards(conversion, () => {
      if (this.isOpen) this.ask({ kind: 'release', name: hold.name, token: hold.token });
    });
  }

  /** The hold has a new token. The hold with this token may have been revoked already. */
  recheck(hold: Hold): void {
    this.#revokedHolds.recheck(hold);
  }

  /** Whether this owner holds this lock in the session. */
  holdsFor(owner: string, name: string): boolean {
    return [...this.#holds].some((hold) => hold.owner === owner && hold.name === name);
  }

  /** Registers a grant to be told when the session is certainly alive again, or has ended. */
  park(parked: DeferredGrant): void {
    this.#parked.add(parked);
  }

  unpark(parked: DeferredGrant): void {
    this.#parked.delete(parked);
  }

  /** Called by `Hold.release` only. */
  releaseHold(hold: Hold, conversion: Conversion | undefined, done: (outcome: ReleaseOutcome) => void): void {
    this.#holds.delete(hold);
    if (hold.isPassedOn) return this.#releases.passedOn(hold, done);
    const release = this.#releases.expect(hold, done);
    afterwards(conversion, () => {
      if (this.isOpen) this.ask({ kind: 'release', name: hold.name, token: hold.token }, release);
      else release.lose({ reason: 'session', text: 'its session has ended' });
    });
  }

  /** The time of day, in milliseconds since 1970. Only shown to people. */
  get wall(): number {
    return this.#deps.clock.wall();
  }

  /** Starts a timer on the monotonic clock. */
  after(ms: number, fire: () => void): Timer {
    return this.#deps.clock.after(ms, fire);
  }

  /**
   * Compares the clocks, and returns whether the session is certainly alive. Ends the session if its deadline has
   * passed. `uptimeAgeMsMax`: see `SessionLease.observe`.
   */
  check(uptimeAgeMsMax?: number): boolean {
    if (!this.isOpen) return false;
    if (this.#lease.observe(uptimeAgeMsMax)) {
      this.#beat();
      this.#raiseJeopardy();
      // The elapsed time is unknown after a clock jump, so holds with a maximum hold time end.
      this.maxHolds.endAll('the clocks jumped while its time was bounded');
    }
    const hasLapsed = this.isOpen && this.#lease.hasLapsed(this.#deps.gateway.fleetTtlMs);
    if (hasLapsed) this.hasLapsed = this.#holds.size === 0;
    const isPast = hasLapsed || (this.isOpen && this.#lease.remainingMs <= 0 && this.#holds.size > 0);
    if (isPast) this.finish('deadline', withOutage('no heartbeat was acknowledged in time', this.#deps.outage?.()));
    return this.isOpen && this.#lease.isSure;
  }

  /**
   * Ends the session and everything in it synchronously: first the holds, then the open requests. The cluster is told
   * in the background. `refuse` makes the error for open requests; by default it is a `SessionExpiredError`.
   */
  finish(reason: LossReason, text: string, refuse?: SessionTermination['refuse']): void {
    if (this.#state === 'over' || this.#state === 'gone') return;
    this.#endHere({ reason, text }, refuse);
    // Closing the session would release its holds without their lock delay. So it is left to expire.
    if (reason === 'deadline' && this.#leavesDelays) return;
    if (this.#id !== undefined) this.#deps.gateway.end(this.#id, false);
  }

  answered(sequence: Sequence, answer: Answer): void {
    const handler = this.#handlers.get(sequence);
    if (handler === undefined) return;
    if (answer.kind !== 'queued') {
      this.#handlers.delete(sequence);
      this.#sequences.settle(sequence);
    }
    this.#revokedHolds.answered(sequence, answer);
    handler.answered(answer);
    // No grant can arrive any more, so revocations without a known hold are settled.
    if (this.#revokedHolds.areEarly && this.isOpen && this.#isQuiet) this.#revokedHolds.forgetEarly();
    if (!hasGrant(this.#parked)) this.maxHolds.forgetEnded();
    this.#leave();
  }

  holdRevoked(taken: RevokedHold): void {
    if (this.isOpen) this.#revokedHolds.receive(taken, this.#isQuiet);
  }

  beatAcknowledged(counter: number): void {
    if (!this.isOpen) return;
    // Notice a clock jump first: a heartbeat sent before the jump must not count after it.
    this.check();
    if (!this.isOpen) return;
    this.#lease.acknowledge(counter);
    if (!this.#lease.isSure) return;
    if (this.#inJeopardy) {
      this.#inJeopardy = false;
      for (const hold of [...this.#holds]) hold.emit('recovered');
    }
    this.resumeParked();
  }

  resumeParked(): void {
    if (this.#parked.size === 0 || !this.check()) return;
    const parked = [...this.#parked];
    this.#parked.clear();
    for (const each of parked) each.sure();
  }

  revokeRequested({ token, by: { actor, reason } }: RevokedHold): void {
    for (const hold of [...this.#holds]) if (hold.token === token) hold.emitRevoke({ actor, reason });
  }

  ended(end: SessionEnd, by?: OperatorAction): void {
    if (this.#state === 'gone') return;
    const failure = end === 'unknown' ? this.#deps.stoppedBy?.() : undefined;
    if (this.#state !== 'over') {
      if (failure === undefined) this.#endHere(sessionEndCause(end, by));
      else this.#endHere({ reason: 'failed', text: failure.text }, (outcome) => errorFor(failure, { outcome }));
    }
    this.#state = 'gone';
    this.#lifecycleListener.gone();
  }

  /** Whether no request is open, so that no grant can arrive. */
  get #isQuiet(): boolean {
    return this.openRequests === 0 && this.#parked.size === 0;
  }

  #endHere(ending: TerminationCause, refuse?: SessionTermination['refuse']): void {
    this.#state = 'over';
    for (const timer of [this.#beatTimer, this.#deadlineTimer]) timer?.cancel();
    const holds = [...this.#holds];
    this.#holds.clear();
    for (const hold of holds) hold.markLost(ending, true);
    // The owner must forget this session before listeners run: one of them may acquire again.
    this.#lifecycleListener.over();
    for (const hold of holds) hold.emit('lost');
    const waiting = [...this.#handlers.values(), ...this.#parked];
    this.#handlers.clear();
    this.#parked.clear();
    const over: SessionTermination = { ...ending, refuse: refuse ?? sessionExpiredError(ending) };
    for (const each of waiting) each.over(over);
  }

  #leave(): void {
    if (!this.#isRetired || !this.isOpen || !this.isIdle || this.#parked.size > 0) return;
    this.finish(this.#leavesDelays ? 'deadline' : 'closed', 'nothing was left in it');
  }

  #beat(): void {
    if (this.#id !== undefined) this.#deps.gateway.beat(this.#id, this.#lease.beat());
  }

  #scheduleBeat(ms: number): void {
    const dueAt = this.#deps.clock.now() + ms;
    this.#beatTimer = this.#deps.clock.after(ms, () => {
      this.check();
      this.metrics.heartbeatDelays.observe(this.checkedAt - dueAt);
      if (!this.isOpen) return;
      if (!this.#lease.isAnswered) this.#raiseJeopardy();
      this.#beat();
      // Heartbeats are sent twice as often while they are not acknowledged, as little time is left.
      this.#scheduleBeat(this.#inJeopardy ? this.#lease.intervalMs / 2 : this.#lease.intervalMs);
    });
  }

  #raiseJeopardy(): void {
    if (this.#inJeopardy) return;
    this.#inJeopardy = true;
    this.metrics.countJeopardy();
    for (const hold of [...this.#holds]) hold.emit('jeopardy');
  }

  /** One timer for all deadlines: when it fires, it checks the current deadline and starts again if that is later. */
  #armDeadline(): void {
    if (this.#deadlineTimer !== undefined) return;
    this.#deadlineTimer = this.#deps.clock.after(Math.max(0, this.remainingMs), () => {
      this.#deadlineTimer = undefined;
      this.check();
      if (this.isOpen && this.#holds.size > 0) this.#armDeadline();
    });
  }
}
