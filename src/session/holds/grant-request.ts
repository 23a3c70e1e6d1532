import type { Answer, RequestBody, Sequence } from '../../commands/index.ts';
import type { LockError, LockOutcome } from '../../errors.ts';
import type { Failure } from '../../gateway/index.ts';
import type { Timer } from '../../platform/index.ts';
import { handOverSoon } from '../requests/after-deliveries.ts';
import type {
  AbandonReason,
  NotGranted,
  ParkedRequest,
  PendingCall,
  ReplyHandler,
  SessionTermination,
  WaitReport,
} from '../requests/reply-handler.ts';
import type { RequestSession, SessionDeps } from '../requests/request-session.ts';
import type { Sendable } from '../sending/send-queue.ts';
import { uptimeEveryMsAtGrant } from '../session-liveness.ts';
import type { StateChanges } from '../state-changes.ts';

/** How long a call that was given up waits to learn the outcome of its request, in milliseconds. */
export const answerMs = 10;

type Stage<Session> =
  | { readonly kind: 'unsent' | 'settled' }
  | Sent<Session>
  | { readonly kind: 'cancelling'; readonly session: Session; readonly why: AbandonReason; readonly since: number }
  /** These are parked in the session: to hand the grant to the caller, to ask again, or to wait for the deadline. */
  | { readonly kind: 'granted' | 'retrying' | 'withdrawn'; readonly session: Session };

interface Sent<Session> {
  readonly kind: 'sent';
  readonly session: Session;
  readonly sequence: Sequence;
  /** See `UnreportedLosses`. */
  readonly removals: number;
  /** Its cancel is on its way, while the caller still waits. */
  isWithdrawn: boolean;
}

/** A queued request is withdrawn this many typical answers before its deadline. One would leave no room for jitter. */
const leadAnswers = 2;

/** The most that this takes of its time limit. */
const leadShareMax = 0.25;

const unsent = { kind: 'unsent' } as const;
const settled = { kind: 'settled' } as const;

/**
 * An acquire or an upgrade, from the call to its outcome:
 *
 *     unsent → sent → granted → settled
 *
 * A request that is given up while it is sent goes through `cancelling`. One whose answer rests on a hold that this
 * process has lost is sent again, after `retrying` if the cluster may still have that hold.
 *
 * A request that is queued at a lock is withdrawn shortly before its deadline. Otherwise, at a popular lock:
 *
 *   1. The first waiter is the oldest, and gives up.
 *   2. Its grant crosses its cancel, so nobody uses the lock until it is put back.
 *   3. By then the next waiter gives up.
 *
 * A grant that beats the early cancel goes to the caller. Without one, the request is `withdrawn` until its deadline.
 *
 * The caller gets a grant only while the session is certainly alive. No grant is left without a holder: one that the
 * caller does not get is put back.
 */
export abstract class GrantRequest<Granted, Session extends RequestSession>
  implements PendingCall, ReplyHandler, ParkedRequest
{
  /** Whether the cluster has said that the request waits, since it was last sent. */
  protected wasQueued = false;
  inFlight: Sendable['inFlight'];
  /** When the request is given up, on the monotonic clock. */
  readonly deadline: number | undefined;
  readonly #deps: Pick<SessionDeps, 'clock' | 'sends'>;
  readonly #changes: StateChanges;
  readonly #limitMs: number;
  readonly #withdrawMs: number;
  #stage: Stage<Session> = unsent;
  #isReported = false;
  /** The outcome if nothing is granted from now on. A request in a session that has lapsed may have been granted. */
  #ungranted: LockOutcome = 'not-applied';
  #timer: Timer | undefined;
  #leadTimer: Timer | undefined;
  #wait: WaitReport | undefined;

  /** `limitMs`: milliseconds until the request is given up; absent: no limit. `withdrawMs`: how long its caller waits after that. */
  constructor(
    deps: Pick<SessionDeps, 'changes' | 'clock' | 'sends'>,
    limitMs: number | undefined,
    withdrawMs: number = answerMs,
  ) {
    const { changes, clock } = deps;
    this.#deps = deps;
    this.#changes = changes;
    this.#limitMs = limitMs ?? 0;
    this.deadline = limitMs === undefined ? undefined : clock.now() + limitMs;
    this.#withdrawMs = withdrawMs;
    if (limitMs !== undefined) this.#timer = changes.after(limitMs, () => this.giveUp({ kind: 'timeout' }));
  }

  abstract get body(): RequestBody;
  /** The request is about to be sent. */
  protected prepare?(session: Session): void;
  /** The cluster has answered for good. A grant must be remembered for `claim` or `putBack`. */
  protected abstract receive(session: Session, answer: Answer): void;
  /** Takes the grant for the caller. `wait`: not yet. `retry`: it was of no use, and was put back. */
  protected abstract claim(session: Session): Granted | NotGranted | 'wait' | 'retry';
  /** Undoes a grant that the caller does not get. Calls `done` when the caller need not wait for that any longer. */
  protected abstract putBack(session: Session, done: () => void): void;
  protected abstract errorFor(refusal: Answer): LockError;
  /** Tells the caller the outcome. Called once. Cancelling and putting back may continue after that. */
  protected abstract report(outcome: Granted | NotGranted): void;
  /** Nothing more is sent or awaited. */
  protected settled?(): void;
  /** Finds out what the request waits for, when its time limit has passed. */
  protected survey?(session: Session, sequence: Sequence): WaitReport | undefined;
  /** The locks whose unreported losses can have caused this refusal. */
  protected causesOf(refusal: Answer): readonly string[] {
    return refusal.kind === 'deadlock' ? refusal.cycle.map(({ lock }) => lock) : [];
  }

  /** Whether it belongs to work that holds a lock, and so may go on during a grace period. */
  abstract get continuesWork(): boolean;

  /** Whether it is yet to be sent. */
  get isUnsent(): boolean {
    return this.#stage.kind === 'unsent';
  }

  get unsent(): Failure | undefined {
    return this.isUnsent && this.#ungranted === 'not-applied' ? this.#deps.sends.delayOf(this) : undefined;
  }

  /** Sends the request, unless it was given up. */
  begin(session: Session): void {
    if (!this.isUnsent) return this.#deps.sends.remove(this);
    this.wasQueued = false;
    this.prepare?.(session);
    const sequence = session.send(this.body, this);
    const { removals } = session.deps.unreported;
    if (session.isOpen) this.#stage = { kind: 'sent', session, sequence, removals, isWithdrawn: false };
  }

  /** Fails a request that cannot be sent. */
  refuse(errorOf: (outcome: LockOutcome) => LockError | RangeError): void {
    if (this.#stage.kind === 'unsent') this.#settle({ kind: 'failed', error: errorOf(this.#ungranted) });
  }

  giveUp(why: AbandonReason): void {
    this.#changes.batch(() => {
      const stage = this.#stage;
      const delay = this.unsent;
      this.#deps.sends.givenUp(this);
      if (stage.kind === 'sent') return this.#cancel(stage, why);
      if (stage.kind === 'unsent') {
        return this.#settle({ kind: 'given-up', why, outcome: this.#ungranted, unsent: delay });
      }
      if (stage.kind !== 'granted' && stage.kind !== 'retrying' && stage.kind !== 'withdrawn') return;
      stage.session.unpark(this);
      if (stage.kind === 'withdrawn') return this.#settle(this.#givenUp(why, this.#ungranted));
      if (stage.kind === 'retrying') return this.#settle({ kind: 'given-up', why, outcome: this.#ungranted });
      this.#giveBack(stage.session, { kind: 'given-up', why, outcome: 'applied' }, this.#withdrawMs);
    });
  }

  /** Tells the caller of an error at once, and withdraws the request. */
  fail(error: LockError): void {
    this.#changes.batch(() => {
      if (this.#stage.kind !== 'cancelling') this.#settle({ kind: 'failed', error }, this.#stage);
      // Its caller has not run out of time, so this is not a sign of an overload.
      this.#deps.sends.remove(this);
      this.giveUp({ kind: 'abort', reason: error });
    });
  }

  /** Like `fail`, with the outcome that the request has at this moment. */
  withdraw(errorOf: (outcome: LockOutcome) => LockError): void {
    this.fail(errorOf(this.#outcome));
  }

  queued(): void {
    if (!this.wasQueued && this.#stage.kind === 'sent') this.#planWithdrawal(this.#stage, this.#leadMs);
    this.wasQueued = true;
  }

  answered(answer: Answer): void {
    const stage = this.#stage;
    if (stage.kind !== 'sent' && stage.kind !== 'cancelling') return;
    const { session } = stage;
    this.receive(session, answer);
    if (stage.kind === 'cancelling') {
      const { why, since } = stage;
      if (answer.kind !== 'granted') return this.#settle(this.#givenUp(why, this.#ungranted, showsBusyLock(answer)));
      const leftMs = Math.max(0, since + this.#withdrawMs - session.deps.clock.now());
      return this.#giveBack(session, this.#givenUp(why, 'applied', true), leftMs);
    }
    if (answer.kind === 'granted') {
      this.#stage = { kind: 'granted', session };
      session.park(this);
      return this.resume(false);
    }
    if (answer.kind === 'cancelled' && stage.isWithdrawn) {
      this.#stage = { kind: 'withdrawn', session };
      return session.park(this);
    }
    if (answer.kind === 'busy') return this.#settle({ kind: 'busy' });
    const causes = this.causesOf(answer);
    const { unreported } = session.deps;
    if (causes.some((name) => unreported.has(name))) this.#retry(session);
    else if (causes.length > 0 && unreported.removals !== stage.removals) this.#askAgain(session);
    else this.#settle({ kind: 'failed', error: this.errorFor(answer) });
  }

  /** Listeners that are told earlier can still withdraw the request: the grant is claimed only when it is its turn. */
  resume(mayRetry: boolean): void {
    if (this.#stage.kind === 'retrying' && !mayRetry) return;
    const stage = this.#stage;
    if (stage.kind === 'granted' && stage.session.deps.gateway.inbox !== undefined) this.#proceedSoon(stage.session);
    else this.#changes.defer(() => this.#proceed());
  }

  /**
   * A grant from a thread is claimed in a callback of its own, directly before its caller runs. Otherwise:
   *
   *   1. A holder computes, and its `isHeld` delivers the grant of another caller, whose promise resolves.
   *   2. The computation goes on, the session ends, and another process gets the lock.
   *   3. The caller begins its work.
   */
  #proceedSoon(session: Session): void {
    const check = (): void => this.#changes.batch(() => session.check(uptimeEveryMsAtGrant));
    handOverSoon(session.deps, check, () => {
      if (this.#stage.kind === 'granted' && this.#stage.session === session) this.#changes.defer(() => this.#proceed());
    });
  }

  #proceed(): void {
    const stage = this.#stage;
    if ((stage.kind !== 'granted' && stage.kind !== 'retrying') || !stage.session.isSure) return;
    const claimed = stage.kind === 'granted' ? this.claim(stage.session) : 'ask';
    if (claimed === 'wait') return;
    stage.session.unpark(this);
    if (claimed === 'ask') this.#askAgain(stage.session);
    else if (claimed === 'retry') this.#retry(stage.session);
    else if (this.#end(settled)) this.report(claimed);
  }

  over(over: SessionTermination): void {
    const stage = this.#stage;
    if (stage.kind === 'cancelling') return this.#settle(this.#givenUp(stage.why, 'unknown'));
    this.#settle({ kind: 'failed', error: over.refuse(this.#outcome) });
  }

  /** The session has ended. Returns whether the request can begin again in another one. */
  protected restart(): boolean {
    if (this.#stage.kind === 'cancelling' || this.#stage.kind === 'settled') return false;
    this.#stage = unsent;
    this.#ungranted = 'unknown';
    return true;
  }

  /** The request that is under way in the cluster, if any. */
  protected get sent(): { readonly session: Session; readonly sequence: Sequence } | undefined {
    return this.#stage.kind === 'sent' ? this.#stage : undefined;
  }

  /** What a caller must assume who gets no answer. */
  get #outcome(): LockOutcome {
    return this.#stage.kind === 'sent' || this.#stage.kind === 'granted' ? 'unknown' : this.#ungranted;
  }

  get #leadMs(): number {
    return Math.min(leadAnswers * this.#deps.sends.times.typicalMs, leadShareMax * this.#limitMs);
  }

  /** Answers may have become faster during a long wait, so the lead is checked again when it is due. */
  #planWithdrawal(stage: Sent<Session>, leadMs: number): void {
    if (this.deadline === undefined || leadMs === 0) return;
    this.#leadTimer?.cancel();
    this.#leadTimer = this.#changes.after(Math.max(0, this.deadline - leadMs - this.#deps.clock.now()), () => {
      if (this.#stage !== stage) return;
      if (this.#leadMs < leadMs) return this.#planWithdrawal(stage, this.#leadMs);
      this.#wait = this.survey?.(stage.session, stage.sequence);
      stage.isWithdrawn = true;
      stage.session.cancel(stage.sequence);
    });
  }

  #cancel({ session, sequence, isWithdrawn }: Sent<Session>, why: AbandonReason): void {
    if (why.kind === 'timeout' && !isWithdrawn) this.#wait = this.survey?.(session, sequence);
    this.#stage = { kind: 'cancelling', session, why, since: session.deps.clock.now() };
    this.#timer?.cancel();
    this.#timer = this.#changes.after(this.#withdrawMs, () => this.#settle(this.#givenUp(why, 'unknown'), this.#stage));
    if (!isWithdrawn) session.cancel(sequence);
  }

  /** The caller is told after the release, or after `limitMs`. If it exited before the release is sent, the lock would stay. */
  #giveBack(session: Session, outcome: NotGranted, limitMs: number): void {
    const report = (first: NotGranted): void => this.report(first);
    const tell = this.#isReported ? undefined : this.#changes.firstOutcome(report, limitMs, () => outcome);
    this.putBack(session, () => tell?.(outcome));
    this.#end(settled);
  }

  #givenUp(why: AbandonReason, outcome: LockOutcome, isAnswered = false): NotGranted {
    return {
      kind: 'given-up',
      why,
      outcome,
      wait: this.#wait,
      isUnanswered: isAnswered || this.wasQueued ? undefined : true,
    };
  }

  #retry(session: Session): void {
    if (session.isClosing && !this.continuesWork)
      return this.#settle({ kind: 'given-up', why: { kind: 'closing' }, outcome: this.#ungranted });
    this.#stage = { kind: 'retrying', session };
    session.park(this);
  }

  #askAgain(session: Session): void {
    this.#stage = unsent;
    this.begin(session);
  }

  /** `stage`: the present one if the request goes on without its caller. */
  #settle(outcome: NotGranted, stage: Stage<Session> = settled): void {
    if (this.#end(stage)) this.#changes.defer(() => this.report(outcome));
  }

  /** Returns whether the caller has yet to be told. */
  #end(stage: Stage<Session>): boolean {
    const isFirst = !this.#isReported;
    this.#isReported = true;
    this.#stage = stage;
    this.#timer?.cancel();
    this.#leadTimer?.cancel();
    if (stage === settled) this.settled?.();
    return isFirst;
  }
}

/** Whether the table gives this refusal only to a request that would have to wait. */
function showsBusyLock(answer: Answer): boolean {
  if (answer.kind === 'limit-exceeded') return answer.limit === 'waiters per session';
  return answer.kind === 'busy' || answer.kind === 'queue-full' || answer.kind === 'deadlock';
}
