import type { HoldName } from '../../commands/index.ts';
import { LockError } from '../../errors.ts';
import { failureBehind } from '../../gateway/index.ts';
import { backoffMs, type Clock, type Timer } from '../../platform/index.ts';
import type { AcquireOutcome, AcquireRequest, Hold, PendingCall, SessionPool } from '../../session/index.ts';

/** What a `CampaignLoop` requests, and how often. */
export interface CampaignPlan {
  /** The lock request of each campaign. */
  readonly request: AcquireRequest;
  /** A hold that must be current at each campaign. */
  readonly guard?: HoldName | undefined;
  /** Whether to campaign again after a term. */
  readonly again: boolean;
  /** Minimum time in milliseconds from one election to the next campaign. Doubles with each consecutive failure. */
  readonly retryDelayMs: number;
}

/** The owner of a `CampaignLoop`, which does the work of a leader. */
export interface CampaignCallbacks {
  /**
   * A term begins. The callee must call `ended` when all work of the term has stopped, with the error if the work
   * failed.
   */
  leads(hold: Hold, ended: (failure?: { readonly error: unknown }) => void): void;
  /**
   * `stop` was called during a term, so the callee must end its work. This is not called if the lock is lost: the hold
   * reports that itself.
   */
  stops(): void;
  /**
   * A term or a campaign failed. If this returns an error, the loop ends with that error; otherwise another campaign
   * follows.
   */
  failed(error: unknown): { readonly error: unknown } | undefined;
  /** The loop has ended, with the error if it failed. Nothing is called after this. */
  over(failure?: { readonly error: unknown }): void;
}

/** The components that a `CampaignLoop` uses. */
export interface CampaignDeps {
  readonly pool: Pick<SessionPool, 'acquire' | 'whenStopped' | 'whenRetiring'>;
  readonly clock: Clock;
}

/** Whether a run goes on after this error of a request. A full disk is no reason for a single call to try again, but it passes. */
export const mayPass = (error: unknown): boolean =>
  error instanceof LockError && (error.retryable || failureBehind(error)?.kind === 'disk-low');

/** Maximum of the growing delay, unless `retryDelayMs` itself is longer. */
const retryDelayMsMax = 30_000;

/**
 * Campaigns, leads, resigns, and campaigns again.
 *
 * The lock is released only after the candidate has called `ended`. Unless the lock is lost, nobody else is elected
 * while work of the term is still running. The next campaign of this process also waits for `ended`.
 *
 * The class uses only callbacks and the given clock, so that the simulator can run it in virtual time.
 */
export class CampaignLoop {
  readonly #plan: CampaignPlan;
  readonly #pool: CampaignDeps['pool'];
  readonly #clock: Clock;
  readonly #candidate: CampaignCallbacks;
  #state: 'campaigning' | 'leading' | 'resigning' | 'resting' | 'over' = 'resting';
  #isStopped = false;
  /**
   * The session pool has closed or failed, so every request is refused. Waiting before the next campaign is pointless.
   */
  #isPoolStopped = false;
  #forget: (() => void) | undefined;
  /** Consecutive failures. */
  #failures = 0;
  #electedAt = Number.NEGATIVE_INFINITY;
  #campaign: PendingCall | undefined;
  #rest: Timer | undefined;

  constructor(plan: CampaignPlan, deps: CampaignDeps, candidate: CampaignCallbacks) {
    this.#plan = plan;
    this.#pool = deps.pool;
    this.#clock = deps.clock;
    this.#candidate = candidate;
  }

  /** Must be called once. */
  begin(): void {
    const forget = [this.#pool.whenStopped(() => this.#poolStopped()), this.#pool.whenRetiring(() => this.stop())];
    this.#forget = () => forget.forEach((each) => void each());
    this.#ask();
  }

  /**
   * Ends the loop. A pending campaign is withdrawn. A current term is asked to end, and the lock is released when it
   * has ended.
   */
  stop(): void {
    if (this.#isStopped) return;
    this.#isStopped = true;
    if (this.#state === 'campaigning') this.#campaign?.giveUp({ kind: 'abort', reason: undefined });
    if (this.#state === 'leading') this.#candidate.stops();
    if (this.#state === 'resting') {
      this.#rest?.cancel();
      this.#end();
    }
  }

  #ask(): void {
    this.#state = 'campaigning';
    const { request, guard } = this.#plan;
    this.#campaign = this.#pool.acquire({ request, guard, limitMs: undefined }, (outcome) => this.#decided(outcome));
  }

  /**
   * The session pool has stopped. A loop that is waiting campaigns at once: the request is refused, and the loop ends
   * with that error.
   */
  #poolStopped(): void {
    this.#isPoolStopped = true;
    if (this.#state !== 'resting') return;
    this.#rest?.cancel();
    this.#ask();
  }

  #decided(outcome: AcquireOutcome): void {
    if (outcome.kind === 'granted') return this.#lead(outcome.hold);
    if (this.#isStopped || outcome.kind !== 'failed') return this.#end();
    const { error } = outcome;
    if (!mayPass(error) || !this.#plan.again) return this.#end({ error });
    this.#failed(error);
  }

  #lead(hold: Hold): void {
    this.#state = 'leading';
    this.#electedAt = this.#clock.now();
    let isEnded = false;
    hold.beginWork();
    this.#candidate.leads(hold, (failure) => {
      if (isEnded) return;
      isEnded = true;
      hold.endWork();
      this.#resign(hold, failure);
    });
  }

  #resign(hold: Hold, failure: { readonly error: unknown } | undefined): void {
    this.#state = 'resigning';
    hold.release((outcome) => {
      // A program that ends its run often closes the provider at once, and that is no failure of the run.
      const isFailure = outcome.kind === 'lost' && !(this.#isStopped && outcome.error.reason === 'closed');
      const loss = isFailure ? { error: outcome.error } : undefined;
      if (!this.#plan.again) return this.#end(failure ?? loss);
      if (failure !== undefined) return this.#failed(failure.error);
      this.#failures = 0;
      this.#goOn();
    });
  }

  #failed(error: unknown): void {
    this.#failures += 1;
    const end = this.#candidate.failed(error);
    if (end === undefined) this.#goOn();
    else this.#end(end);
  }

  /**
   * Starts the next campaign, after a delay if a term failed or began only recently. Without the delay, short terms
   * would fill the log with entries.
   */
  #goOn(): void {
    if (this.#isStopped) return this.#end();
    if (this.#isPoolStopped) return this.#ask();
    this.#state = 'resting';
    const restMs = this.#failures > 0 ? this.#delayMs : this.#electedAt + this.#delayMs - this.#clock.now();
    this.#rest = this.#clock.after(Math.max(0, restMs), () => this.#ask());
  }

  get #delayMs(): number {
    const { retryDelayMs } = this.#plan;
    const range = { minMs: retryDelayMs, maxMs: Math.max(retryDelayMs, retryDelayMsMax) };
    return backoffMs(range, Math.max(0, this.#failures - 1));
  }

  #end(failure?: { readonly error: unknown }): void {
    this.#state = 'over';
    this.#forget?.();
    this.#candidate.over(failure);
  }
}
