import type { Answer, HoldOptions, Mode } from '../../commands/index.ts';
import { type ForcedBy, LockLostError, partiesText } from '../../errors.ts';
import type { PendingRelease } from '../pending-releases.ts';
import { afterDeliveries } from '../requests/after-deliveries.ts';
import { shownHold } from '../requests/answer-errors.ts';
import type {
  PendingCall,
  ReleaseOutcome,
  ReplyHandler,
  SessionTermination,
  TerminationCause,
} from '../requests/reply-handler.ts';
import type { SessionDeps } from '../requests/request-session.ts';
import {
  escapeControls,
  isClosing,
  isEndedByHolder,
  unfinishedWork,
  unknownHold,
} from '../requests/termination-cause.ts';
import { uptimeEveryMsAtGrant } from '../session-liveness.ts';
import { type ConversionOutcome, type ConversionParams, Conversions } from './conversion.ts';
import { type ExtendCallback, Extension, extensionRefusal } from './extension.ts';
import type { EndedBy, Grant, GrantView } from './grant.ts';
import type { GrantTerms } from './grants.ts';
import type { Hold, HoldListener } from './hold.ts';
import { refusalAfterLoss } from './lost-reentry.ts';
import { type ProclaimCallback, type ProclaimParams, Proclamations, type WithdrawValue } from './proclamations.ts';

/** Passes a grant on among callers of this process. Implemented by `SharedHold`. */
export interface HoldSharing {
  /** The holder releases it while it is certainly held. Returns whether the next caller has it. */
  passOn(): boolean;
  /** The grant was lost, or goes back to the cluster. */
  ended(): void;
  revokeRequested(): void;
  /** The handle begins to listen for `contended`. */
  listened(): void;
}

type State =
  | { readonly kind: 'held' | 'released' | 'passed-on' }
  /** `wasSure`: the clocks showed that the lock was held until the release. */
  | { readonly kind: 'releasing'; readonly wasSure: boolean; readonly done: (outcome: ReleaseOutcome) => void }
  | { readonly kind: 'lost'; readonly error: LockLostError };

const held = { kind: 'held' } as const;
const released = { kind: 'released' } as const;

const unconfirmed: TerminationCause = {
  reason: 'deadline',
  text: 'the clocks had jumped, and the cluster has not confirmed since that it was still held',
};

/** One holder's view of a grant. The layers above know it only as a `Hold`. */
export class HoldView implements Hold, GrantView, ReplyHandler, PendingRelease {
  readonly grant: Grant;
  readonly permits: number;
  readonly owner: string | undefined;
  readonly options: HoldOptions | undefined;
  readonly turn: number;
  /** When this process learned of the grant, on the monotonic clock. */
  readonly since: number;
  sharing: HoldSharing | undefined;
  localOwner: string | undefined;
  isUnclaimed = false;
  readonly #deps: SessionDeps;
  readonly #acquiredAt: number;
  #state: State = held;
  #listener: HoldListener | undefined;
  #proclamations: Proclamations | undefined;
  #isInJeopardy = false;
  /** Whether the holder has called `release`, also if the hold turned out to be lost. */
  #isLetGo = false;
  /** The calls of `beginWork` without an `endWork`. */
  #works = 0;
  /** Set from a loss until the release and the end of its work, if its owner could have entered the hold again. */
  #forgetLoss: (() => void) | undefined;

  /** Uses a reentry of the grant. Call it only while the session is certainly alive. */
  constructor(grant: Grant, { permits, owner, options }: Omit<GrantTerms, 'mode'>, turn = 1) {
    const { session } = grant;
    this.grant = grant;
    this.permits = permits;
    this.owner = owner;
    this.options = options;
    this.turn = turn;
    this.since = session.checkedAt;
    this.#deps = session.deps;
    this.#acquiredAt = this.#deps.clock.wall();
    grant.add(this);
  }

  get name(): string {
    return this.grant.name;
  }

  get token(): number {
    return this.grant.token;
  }

  get mode(): Mode {
    return this.grant.mode;
  }

  get acquiredAt(): number {
    return Math.min(this.#acquiredAt, this.#deps.clock.wall());
  }

  get provider(): object | undefined {
    return this.#deps.metrics.provider;
  }

  get loss(): LockLostError | undefined {
    return this.#state.kind === 'lost' ? this.#state.error : undefined;
  }

  get isGone(): boolean {
    return this.#state !== held;
  }

  get isWorking(): boolean {
    return this.#works > 0;
  }

  get isKept(): boolean {
    return this.#deps.kept.has(this);
  }

  get isFullyReleased(): boolean {
    return this.isGone && this.loss === undefined && !this.grant.hasHolders;
  }

  get isPassedOn(): boolean {
    return this.#state.kind === 'passed-on';
  }

  get isConverting(): boolean {
    return this.grant.conversions?.areUnderWay === true;
  }

  get isBounded(): boolean {
    return Number.isFinite(this.grant.remainingMs);
  }

  get isHeld(): boolean {
    this.afterDeliveries(() => this.#deps.changes.batch(() => this.#check()));
    return !this.isGone && this.grant.session.isSure;
  }

  get remainingMs(): number {
    return this.isHeld ? Math.max(0, Math.min(this.grant.session.remainingMs, this.grant.remainingMs)) : 0;
  }

  afterDeliveries<T>(read: () => T): T {
    return afterDeliveries(this.#deps.gateway, read);
  }

  explainLoss(): string | undefined {
    const { cause, session } = this.grant;
    const { ttlMs } = this.#deps;
    const isOverdue = session.isInJeopardy || session.remainingMs < ttlMs / 2;
    const found = cause ?? (isOverdue ? session.explainSilence() : undefined);
    return found && `${found.text}${partiesText(found)}`;
  }

  lossDespiteRelease(): LockLostError | undefined {
    const { cause, session } = this.grant;
    const found = cause ?? (session.remainingMs <= 0 ? session.explainSilence() : undefined);
    return found && this.#lossBeforeRelease(found);
  }

  workFor(owner: string | undefined): void {
    if (this.isGone) return;
    this.localOwner = owner;
    this.#deps.owners.count(owner, 1);
  }

  beginWork(): void {
    this.#works += 1;
  }

  endWork(): void {
    this.#works -= 1;
    if (this.isWorking || this.loss === undefined) return;
    this.#forgetLoss?.();
    this.#deps.changes.batch(() => {
      // After a deadline that has passed unnoticed, the log must say that the lock was not kept.
      if (this.isKept) this.grant.session.check();
      if (this.isKept) this.grant.checkDeadline();
      if (this.isKept) this.#giveBack();
    });
  }

  interrupt(cause: TerminationCause): void {
    this.lose(cause, 'session');
    if (this.isWorking) this.#deps.kept.add(this);
    else this.#giveBack();
  }

  listen(listener: HoldListener): void {
    this.#listener = listener;
    const { session } = this.grant;
    // The caller gets the time to add all its listeners.
    if (session.isInJeopardy) {
      this.#deps.clock.soon(() => {
        if (session.isInJeopardy) this.jeopardy();
      });
    }
    const by = this.grant.takeUnheardRequest();
    if (by !== undefined) this.#deps.clock.soon(() => this.revokeRequested(by));
  }

  watch(): void {
    if (this.isGone) return;
    this.grant.watch(this);
    this.sharing?.listened();
  }

  unwatch(): void {
    this.grant.unwatch(this);
  }

  release(done: (outcome: ReleaseOutcome) => void): void {
    const { changes, metrics, releases, writes } = this.#deps;
    this.#isLetGo = true;
    changes.batch(() => {
      this.#check(uptimeEveryMsAtGrant);
      if (!this.isWorking) this.#forgetLoss?.();
      const { grant, loss, sharing } = this;
      if (this.isGone) return changes.defer(() => done(loss === undefined ? released : { kind: 'lost', error: loss }));
      const { isSure, checkedAt } = grant.session;
      metrics.released(grant.mode, checkedAt - this.since);
      // The next turn has the same token, so only the cluster can keep a write of this turn from coming after its reads.
      if (isSure && sharing !== undefined && !writes.areUnder(grant) && sharing.passOn()) {
        this.#state = { kind: 'passed-on' };
        grant.remove(this);
        return changes.defer(() => done(released));
      }
      this.#state = { kind: 'releasing', wasSure: isSure, done };
      releases.add(this, checkedAt);
      grant.release(this, this);
      if (sharing !== undefined) changes.defer(() => sharing.ended());
    });
  }

  abandon(text: string, reason: 'closed' | 'overdue'): boolean {
    return this.#deps.changes.batch(() => {
      this.#check();
      const { isGone } = this;
      if (!isGone || this.isKept) this.grant.abandon(this, { reason, finding: 'abandoned', text });
      return !isGone;
    });
  }

  convert(params: ConversionParams, done: (outcome: ConversionOutcome) => void): PendingCall {
    this.grant.conversions ??= new Conversions(this.grant, this);
    const { conversions } = this.grant;
    return this.#deps.changes.batch(() => conversions.add(params, done));
  }

  extensionRefusal(): Error | undefined {
    this.#deps.changes.batch(() => this.#check());
    return extensionRefusal(this);
  }

  extend(ms: number, done: ExtendCallback): void {
    this.#deps.changes.batch(() => {
      this.#check();
      new Extension(this, ms, done).send();
    });
  }

  proclaim(params: ProclaimParams, done: ProclaimCallback): WithdrawValue {
    const proclamations = this.#proclamations ?? new Proclamations(this);
    this.#proclamations = proclamations;
    return this.#deps.changes.batch(() => proclamations.add(params, done));
  }

  lose(cause: TerminationCause, by: EndedBy): void {
    if (this.isKept) return this.#loseKept(cause);
    const isSticky = by === 'session' && this.options?.sticky === true;
    const advice = isSticky ? '; it is sticky, so it stays held: attachLock(ticket) takes it over' : '';
    const details = {
      reason: cause.reason,
      by: cause.by,
      attachedBy: cause.attachedBy,
      outcome: 'not-applied',
    } as const;
    const error = new LockLostError(escapeControls(`${shownHold(this)} is lost: ${cause.text}${advice}`), details);
    this.#state = { kind: 'lost', error };
    const { changes, metrics, losses, owners } = this.#deps;
    const { owner } = this.grant;
    // A process that has closed or failed is granted nothing any more.
    const mayAskAgain = !isClosing(cause) && cause.reason !== 'failed';
    if (owner !== undefined && mayAskAgain) {
      const { name, isWorking } = this;
      this.#forgetLoss = owners.noteLoss({ name, owner, isWorking, refusal: refusalAfterLoss(this, cause) });
    }
    const listener = this.#listener;
    metrics.lost(this.mode, this.since, cause.reason);
    changes.defer(() => {
      listener?.lost(error);
      metrics.publishLoss(this, error);
    });
    // A sticky hold is meant to outlive a process that closes.
    if (!(isSticky && cause.reason === 'closed')) losses.add(this.name, cause);
    const { sharing } = this;
    if (sharing !== undefined) changes.defer(() => sharing.ended());
    this.grant.conversions?.lose(error);
  }

  get outlastsSession(): boolean {
    return true;
  }

  /** The answer to its release. The grant has learned from it before. */
  answered({ kind }: Answer): void {
    if (kind === 'released') return this.#settleRelease(released);
    if (kind !== 'not-held') return this.timedOut();
    const { revocation, cause } = this.grant;
    this.#loseRelease(revocation ?? (isEndedByHolder(cause) ? cause : unknownHold));
  }

  /** Its release will get no answer. */
  over(termination: SessionTermination): void {
    const advice = '; it is sticky, so it may still be held: attach it and release it';
    const { revocation } = this.grant;
    if (revocation !== undefined) this.#loseRelease(revocation);
    else if (this.#wasSure && termination.sparesReleases) this.#settleRelease({ kind: 'unknown', isSessionOver: true });
    else this.#loseRelease(termination, this.options?.sticky === true ? advice : '');
  }

  timedOut(): void {
    const cause = this.grant.revocation ?? (this.#wasSure ? undefined : unconfirmed);
    if (cause === undefined) this.#settleRelease({ kind: 'unknown', isSessionOver: !this.grant.session.isOpen });
    else this.#loseRelease(cause);
  }

  jeopardy(): void {
    if (this.#isInJeopardy || this.isGone || this.#listener === undefined) return;
    this.#isInJeopardy = true;
    this.#tell((listener) => listener.jeopardy(this.grant.session.remainingMs));
  }

  recovered(): void {
    if (this.#isInJeopardy) this.#tell((listener) => listener.recovered(this.grant.session.remainingMs));
    this.#isInJeopardy = false;
  }

  revokeRequested(by: ForcedBy): void {
    this.sharing?.revokeRequested();
    this.#tell((listener) => listener.revokeRequested?.(by));
  }

  contended(): void {
    if (!this.isGone) this.#tell((listener) => listener.contended?.());
  }

  /** Ends a hold whose holder was told of a loss because the provider closes. A sticky hold is meant to outlive that. */
  #giveBack(): void {
    if (this.options?.sticky === true) this.grant.remove(this);
    else this.grant.releaseLost(this);
    this.#deps.kept.delete(this);
  }

  /** Its holder knows of a loss already, so only the log hears that the lock has passed on behind the work. */
  #loseKept(cause: TerminationCause): void {
    const { losses, kept } = this.#deps;
    if (!isClosing(cause)) losses.add(this.name, cause);
    else if (this.options?.sticky !== true) losses.add(this.name, unfinishedWork);
    kept.delete(this);
  }

  #check(uptimeAgeMsMax?: number): void {
    if (this.isGone) return;
    this.grant.session.check(uptimeAgeMsMax);
    this.grant.checkDeadline();
  }

  /** An earlier listener may have released the hold. A loss is told after the events that came before it. */
  #tell(call: (listener: HoldListener) => void): void {
    const listener = this.#listener;
    if (listener === undefined || this.isKept) return;
    this.#deps.changes.defer(() => {
      if (!this.#isLetGo) call(listener);
    });
  }

  #loseRelease(cause: TerminationCause, advice = ''): void {
    const isLogged = this.#state.kind === 'releasing';
    this.#settleRelease({ kind: 'lost', error: this.#lossBeforeRelease(cause, advice) });
    if (isLogged) this.#deps.losses.add(this.name, cause);
  }

  #lossBeforeRelease({ reason, text, by, attachedBy }: TerminationCause, advice = ''): LockLostError {
    const message = escapeControls(`${shownHold(this)} was lost before its release: ${text}${advice}`);
    return new LockLostError(message, { reason, by, attachedBy, outcome: 'unknown' });
  }

  #settleRelease(outcome: ReleaseOutcome): void {
    const state = this.#state;
    if (state.kind !== 'releasing') return;
    this.#state = released;
    this.#deps.releases.remove(this);
    this.#deps.changes.defer(() => {
      if (outcome.kind === 'lost') this.#deps.metrics.lostInRelease(this, outcome.error);
      state.done(outcome);
    });
  }

  get #wasSure(): boolean {
    return this.#state.kind === 'releasing' && this.#state.wasSure;
  }
}
