import { type Answer, answers, type HoldName, type RequestBody, type Sequence } from '../../commands/index.ts';
import { type LockError, LockLostError, NotHeldError } from '../../errors.ts';
import { type AcquiredKind, type AcquireEnd, heldKinds, type LockMetrics } from '../../metrics/index.ts';
import type { Grant } from '../holds/grant.ts';
import { GrantRequest } from '../holds/grant-request.ts';
import type { Grants, GrantTerms, OpenRequest } from '../holds/grants.ts';
import type { Hold } from '../holds/hold.ts';
import { HoldView } from '../holds/hold-view.ts';
import { lostBeforeReentry } from '../holds/lost-reentry.ts';
import { type AcquireRequest, isRepeatable, nameOf, namesOf, partsOf, reentryOf } from '../requests/acquire-request.ts';
import { errorForAnswer, shownHold } from '../requests/answer-errors.ts';
import type { AskPosition, NotGranted, SessionTermination, WaitReport } from '../requests/reply-handler.ts';
import type { RequestSession, SessionDeps } from '../requests/request-session.ts';
import { isEndedByHolder, unknownHold } from '../requests/termination-cause.ts';
import type { OwnerRequests } from './owner-requests.ts';
import type { WaitSurveys } from './wait-survey.ts';

export interface AcquireParams {
  readonly request: AcquireRequest;
  /** A hold that must be current when the cluster executes the request. It is not checked again at a later grant. */
  readonly guard?: HoldName | undefined;
  /** Called each time the cluster says that the request waits, with a function that asks for its queue position. */
  readonly onQueued?: ((ask: AskPosition) => void) | undefined;
  /** Milliseconds until the request is given up; absent: no limit. */
  readonly limitMs: number | undefined;
  /** How long a call that was given up waits until its request is withdrawn, in milliseconds. Default: `answerMs`. */
  readonly withdrawMs?: number | undefined;
  /** See `Outgoing`. */
  readonly isPatient?: boolean | undefined;
  /** For a request without an owner in the cluster: whether it serves work that may go on. It is asked during a grace period. */
  readonly continuesWork?: (() => boolean) | undefined;
}

type Granted<H> = { readonly kind: 'granted'; readonly hold: H; readonly others: readonly H[] };

export type AcquireOutcome<H = Hold> = Granted<H> | NotGranted;

export interface AcquiringSession extends RequestSession {
  readonly grants: Grants;
  readonly ownerRequests: OwnerRequests;
  resumeParked(): void;
}

export interface AcquisitionDeps extends Pick<SessionDeps, 'clock' | 'gateway' | 'changes' | 'sends' | 'owners'> {
  readonly surveys: WaitSurveys;
  /** Absent if the request stands for callers that are measured themselves. */
  readonly metrics: LockMetrics | undefined;
  /** The hold of this process that the request would enter again. */
  readonly enteredBy: (request: AcquireRequest) => Grant | undefined;
  /** The request needs another session. It was sent in this cluster. */
  readonly again: (acquisition: Acquisition, clusterId: string | undefined) => void;
}

/** What the cluster has granted for one lock of the request. See `Grant`. */
interface Reentry {
  readonly grant: Grant;
  readonly terms: GrantTerms;
}

let calls = 0;

/**
 * One acquire of one or several locks, a steal or a take-over.
 *
 * A reentrant acquire that is called while its owner holds the lock enters that hold, or fails. `OwnerHolds.refusalOfReentry`
 * says why it must not get a new one.
 */
export class Acquisition extends GrantRequest<Granted<HoldView>, AcquiringSession> implements OpenRequest {
  readonly request: AcquireRequest;
  readonly body: RequestBody;
  /** The hold that it must enter, and the session of that hold. */
  readonly enters: Grant | undefined;
  readonly session: RequestSession | undefined;
  /** Higher for a later call. */
  readonly number: number = ++calls;
  readonly #params: AcquireParams;
  readonly #deps: AcquisitionDeps;
  readonly #startedAt: number;
  readonly #done: (outcome: AcquireOutcome<HoldView>) => void;
  /** Those of the last grant, one for each lock. */
  #reentries: readonly Reentry[] = none;
  /** Those of the session in which it was last sent. */
  #countedIn: OwnerRequests | undefined;

  /** `startedAt`: when the caller asked for the lock, on the monotonic clock. `done` is called once. */
  constructor(
    params: AcquireParams,
    deps: AcquisitionDeps,
    startedAt: number,
    done: (outcome: AcquireOutcome<HoldView>) => void,
  ) {
    super(deps, params.limitMs, params.withdrawMs);
    const { guard, request } = params;
    this.request = request;
    this.body = guard === undefined ? request : { kind: 'guarded', guard, request };
    this.#params = params;
    this.#deps = deps;
    this.#startedAt = startedAt;
    this.#done = done;
    this.enters = deps.enteredBy(request);
    this.session = this.enters?.session;
    if (this.enters !== undefined) this.enters.entering = (this.enters.entering ?? new Set()).add(this);
  }

  get names(): readonly string[] {
    return namesOf(this.request);
  }

  get needsTerms(): boolean {
    return this.request.kind === 'take-over';
  }

  get isSticky(): boolean {
    return this.request.kind === 'acquire-all' && this.request.options?.sticky === true;
  }

  get continuesWork(): boolean {
    const { request } = this;
    const owner = request.kind === 'acquire-all' ? request.owner : undefined;
    return this.#params.continuesWork?.() ?? this.#deps.owners.isHolder(owner);
  }

  get isPatient(): boolean | undefined {
    return this.#params.isPatient;
  }

  get beginsWork(): boolean {
    return !this.continuesWork;
  }

  /** See `OwnerHolds.refusalOfReentry`. A call whose guard is a hold of that lock is left to the cluster, which fences a lost one. */
  get refusalOfReentry(): LockLostError | undefined {
    const reentry = reentryOf(this.request);
    if (reentry === undefined || this.#params.guard?.name === reentry.name) return undefined;
    return this.#deps.owners.refusalOfReentry(reentry.name, reentry.owner);
  }

  /** The hold that it was to enter has ended. Once the request is sent, its answer tells whether it had entered in time. */
  missedHold(): void {
    const { enters } = this;
    this.#deps.changes.defer(() => {
      if (enters !== undefined && (this.isUnsent || this.#isTooLate)) this.fail(this.#missedError(enters));
    });
  }

  override queued(): void {
    if (this.enters !== undefined) return this.fail(this.#missedError(this.enters));
    const { sent } = this;
    const { onQueued } = this.#params;
    if (sent !== undefined && !this.wasQueued) this.#deps.metrics?.queued();
    super.queued();
    if (sent === undefined || onQueued === undefined) return;
    this.#deps.changes.defer(() => onQueued(this.#askPosition(sent.session, sent.sequence, 'linearizable')));
  }

  /** Takes the request out of its queue. Its session is about to end, which tells the caller. */
  leaveQueue(): void {
    const { sent } = this;
    sent?.session.cancel(sent.sequence);
  }

  closing(): void {
    if (!this.continuesWork) this.giveUp({ kind: 'closing' });
  }

  override over(over: SessionTermination): void {
    if (this.isUnsent && this.enters !== undefined) {
      const isFenced = this.#isGuardedByItsHold && over.reason !== 'closed' && over.reason !== 'failed';
      // The loss is told first, because the signal of the lost hold may be that of this call.
      return this.#deps.changes.defer(() =>
        this.refuse(isFenced ? () => this.errorFor(answers.fenced(0)) : over.refuse),
      );
    }
    const mayRepeat = over.hasLapsed && this.enters === undefined && isRepeatable(this.request);
    if (mayRepeat && this.restart()) this.#deps.again(this, over.clusterId);
    else super.over(over);
  }

  protected override settled(): void {
    this.enters?.entering?.delete(this);
    this.#countIn(undefined);
  }

  protected override prepare({ grants, ownerRequests }: AcquiringSession): void {
    grants.setOpen(this, true);
    if (this.request.kind !== 'acquire') this.#countIn(ownerRequests);
  }

  #countIn(requests: OwnerRequests | undefined): void {
    this.#countedIn?.count(this.request, -1);
    this.#countedIn = requests;
    requests?.count(this.request, 1);
  }

  protected receive(session: AcquiringSession, answer: Answer): void {
    const { request } = this;
    const { grants } = session;
    grants.setOpen(this, false);
    if (request.kind === 'take-over') this.#deps.changes.defer(() => session.resumeParked());
    if (answer.kind !== 'granted') return;
    if (request.kind !== 'acquire-all') {
      const terms = answer.terms ?? plainTerms[request.kind === 'steal' ? request.mode : 'X'];
      this.#reentries = [this.#enter(grants, { name: request.name, token: answer.token }, terms)];
      return;
    }
    const { owner, options } = request;
    this.#reentries = request.parts.map(({ name, mode, permits }, at) =>
      this.#enter(grants, { name, token: answer.token + at }, { mode, permits, owner, options }),
    );
  }

  /**
   * A reentry of a hold whose maximum hold time has passed in this process is of no use:
   *
   *   1. The deadline of caller A passes, and its handle is lost.
   *   2. Before the cluster ends the hold, caller B of the same owner calls, and enters it.
   *
   * B puts its reentry back, and asks again after the next heartbeat. Callers that asked again at once could keep the hold
   * alive by entering it in turns.
   */
  protected claim(session: AcquiringSession): AcquireOutcome<HoldView> | 'wait' | 'retry' {
    const { request, enters } = this;
    if (this.#mayReenter && session.grants.isTakingOver(nameOf(request))) return 'wait';
    for (const { grant } of this.#reentries) grant.checkDeadline();
    if (enters !== undefined && (this.#reentries[0]?.grant !== enters || this.#isTooLate)) {
      this.putBack();
      return { kind: 'failed', error: this.#missedError(enters) };
    }
    if (this.#reentries.some(isOverdue)) {
      this.putBack();
      return request.kind === 'acquire-all' && request.waits ? 'retry' : { kind: 'busy' };
    }
    const views = this.#reentries.map(viewOf);
    const hold = views[0];
    return hold === undefined ? 'retry' : { kind: 'granted', hold, others: views.length > 1 ? views.slice(1) : none };
  }

  /** A hold that was taken over is not released, because its lock would then be free. */
  protected putBack(_session?: AcquiringSession, done: () => void = () => undefined): void {
    if (this.request.kind === 'take-over') {
      for (const { grant, terms } of this.#reentries) grant.leaveUnused(terms.options);
      return done();
    }
    let open = this.#reentries.length;
    const released = (): void => {
      open -= 1;
      if (open === 0) done();
    };
    for (const { grant } of this.#reentries) grant.putBack({ answered: released, over: released });
  }

  protected errorFor(refusal: Answer): LockError {
    const { request, guard } = this.#params;
    return errorForAnswer({ name: nameOf(request), parts: partsOf(request), guard }, refusal);
  }

  protected override causesOf(refusal: Answer): readonly string[] {
    return this.request.kind === 'take-over' && refusal.kind === 'not-held' ? this.names : super.causesOf(refusal);
  }

  protected override survey(session: AcquiringSession, sequence: Sequence): WaitReport | undefined {
    if (this.#deps.sends.isLate(this)) return undefined;
    return this.#deps.surveys.atTimeout(this.names, this.#askPosition(session, sequence, 'local'));
  }

  /** A grant was checked at this moment, so its time is known without another reading of the clock. */
  protected report(outcome: AcquireOutcome<HoldView>): void {
    const { metrics, clock } = this.#deps;
    const kind = acquiredKind(this.request);
    if (metrics !== undefined && kind !== undefined) {
      const now = outcome.kind === 'granted' ? outcome.hold.since : clock.now();
      measure(metrics, kind, outcome, now - this.#startedAt);
    }
    const reentry = outcome.kind === 'failed' && outcome.error instanceof LockLostError && reentryOf(this.request);
    if (reentry) this.#deps.owners.noteRefusal(reentry.name, reentry.owner);
    this.#done(outcome);
  }

  /** A request that has waited in the queue starts a hold of its own. */
  get #mayReenter(): boolean {
    return this.request.kind === 'acquire-all' && this.request.reenters && !this.wasQueued;
  }

  /** Its hold is overdue or abandoned, so entering it is of no use. A request that this hold guards asks again, and is then fenced. */
  get #isTooLate(): boolean {
    return isEndedByHolder(this.enters?.cause) && !this.#isGuardedByItsHold;
  }

  get #isGuardedByItsHold(): boolean {
    return this.enters !== undefined && this.#params.guard?.token === this.enters.token;
  }

  #missedError(hold: Grant): LockError {
    const outcome = this.isUnsent ? 'not-applied' : 'unknown';
    if (this.isUnsent && this.#isGuardedByItsHold) return this.errorFor(answers.fenced(0));
    if (hold.hasEndedByRelease) {
      return new NotHeldError(
        `${shownHold(hold)} was released before this reentry arrived. Await a reentry before the release`,
        { outcome },
      );
    }
    return lostBeforeReentry(hold, hold.causeByNow ?? unknownHold, outcome);
  }

  #enter(grants: Grants, hold: HoldName, terms: GrantTerms): Reentry {
    return { grant: grants.enter(hold, terms, this.#mayReenter), terms };
  }

  #askPosition({ id }: AcquiringSession, sequence: Sequence, consistency: 'linearizable' | 'local'): AskPosition {
    return (done) => this.#deps.gateway.query({ kind: 'position', session: id, sequence, consistency }, done);
  }
}

const none: readonly never[] = [];

const isOverdue = ({ grant }: Reentry): boolean => isEndedByHolder(grant.cause);

const viewOf = ({ grant, terms }: Reentry): HoldView => new HoldView(grant, terms);

const plainTerms: Readonly<Record<'X' | 'W', GrantTerms>> = {
  X: { mode: 'X', permits: 1, owner: undefined, options: undefined },
  W: { mode: 'W', permits: 1, owner: undefined, options: undefined },
};

/** The kind of lock for the metrics. Undefined for a steal or take-over, because these never wait in a queue. */
export function acquiredKind(request: AcquireRequest): AcquiredKind | undefined {
  if (request.kind === 'acquire') return 'exclusive';
  if (request.kind !== 'acquire-all') return undefined;
  const [first] = request.parts;
  return request.parts.length === 1 && first !== undefined ? heldKinds[first.mode] : 'several';
}

/** Records the outcome of a call that has taken `ms` milliseconds. */
export function measure(metrics: LockMetrics, kind: AcquiredKind, outcome: AcquireOutcome, ms: number): void {
  metrics.acquires.observe(kind, endOf(outcome), ms);
  if (outcome.kind === 'failed') metrics.refused('code' in outcome.error ? outcome.error.code : 'INVALID_ARGUMENT');
}

function endOf(outcome: AcquireOutcome): AcquireEnd {
  switch (outcome.kind) {
    case 'granted':
    case 'busy':
      return outcome.kind;
    case 'given-up':
      return outcome.why.kind === 'timeout' ? 'timeout' : 'cancelled';
    case 'failed':
      return 'outcome' in outcome.error && outcome.error.outcome !== 'not-applied' ? 'unknown' : 'refused';
    default:
      return outcome satisfies never;
  }
}
