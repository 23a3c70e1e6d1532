import type { Answer, Mode, Sequence } from '../commands/index.ts';
import { LockLostError, type LockOutcome, NotHeldError } from '../errors.ts';
import type { Timer } from '../platform/index.ts';
import { errorForAnswer } from './answer-errors.ts';
import { Cancellation, type CancellationHandler } from './cancellation.ts';
import type {
  AbandonReason,
  DeferredGrant,
  NotGranted,
  ReplyHandler,
  RequestSession,
  SessionTermination,
} from './reply-handler.ts';

/** The parameters of an upgrade (to `W`) or a downgrade. */
export type ConversionParams =
  /** `waits`: false makes one attempt. `limitMs`: milliseconds until the upgrade is given up; absent: no limit. */
  | { readonly to: 'W'; readonly waits: boolean; readonly limitMs: number | undefined }
  /** `limitMs`: how long the caller waits for the answer. The downgrade continues after that. */
  | { readonly to: 'U' | 'R'; readonly limitMs: number };

export type ConversionOutcome = { readonly kind: 'granted' } | NotGranted;

export interface ConvertibleHold {
  readonly name: string;
  readonly token: number;
  readonly loss: LockLostError | undefined;
  converted(mode: Mode, token: number): void;
  /** The conversion has its final outcome. */
  endConversion(conversion: Conversion): void;
}

/**
 * One upgrade or downgrade, from the call to its outcome. An upgrade that is given up leaves the hold as an upgradeable
 * read: it is cancelled in the cluster, and if the grant came first, the hold is downgraded again under its new token.
 */
export class Conversion implements ReplyHandler, DeferredGrant, CancellationHandler {
  readonly #hold: ConvertibleHold;
  readonly #session: RequestSession;
  readonly #params: ConversionParams;
  readonly #done: (outcome: ConversionOutcome) => void;
  readonly #waiting: (() => void)[] = [];
  #state: 'waiting' | 'dropped' | 'asked' | 'parked' | 'cancelling' | 'returning' | 'settled' = 'waiting';
  #isDone = false;
  #abandonReason: AbandonReason = { kind: 'timeout' };
  #sequence: Sequence = 0;
  #timer: Timer | undefined;

  /** Called by `Hold.convert` only. */
  constructor(
    {
      hold,
      session,
      params,
    }: { readonly hold: ConvertibleHold; readonly session: RequestSession; readonly params: ConversionParams },
    done: (outcome: ConversionOutcome) => void,
  ) {
    this.#hold = hold;
    this.#session = session;
    this.#params = params;
    this.#done = done;
    if (params.limitMs === undefined) return;
    this.#timer = session.after(params.limitMs, () => {
      if (params.to === 'W') this.giveUp({ kind: 'timeout' });
      else this.#report(this.#givenUp('unknown'));
    });
  }

  /** Sends the request. Called once the conversion before it has its final outcome. */
  begin(): void {
    // It was given up while it waited for the conversion before it. Later conversions may proceed only from this point
    // on.
    if (this.#state === 'dropped') return this.#settle(this.#givenUp('not-applied'));
    if (this.#state !== 'waiting') return;
    const { name, token, loss } = this.#hold;
    if (!this.#session.isOpen) return this.#settle({ kind: 'failed', error: loss ?? this.#lossOf('it was released') });
    this.#state = 'asked';
    const { to } = this.#params;
    if (to === 'W') {
      this.#sequence = this.#session.ask({ kind: 'upgrade', name, token, waits: this.#params.waits }, this);
    } else {
      this.#hold.converted(to, token);
      this.#sequence = this.#session.ask({ kind: 'downgrade', name, token, to }, this);
    }
  }

  /** Withdraws an upgrade. Only the first reason counts. A downgrade cannot be withdrawn. */
  giveUp(why: AbandonReason): void {
    const isUnderWay = this.#state === 'waiting' || this.#state === 'asked' || this.#state === 'parked';
    if (this.#params.to !== 'W' || !isUnderWay) return;
    this.#abandonReason = why;
    if (this.#state === 'waiting') {
      this.#state = 'dropped';
      return this.#report(this.#givenUp('not-applied'));
    }
    if (this.#state === 'parked') {
      this.#session.unpark(this);
      return this.#putBack();
    }
    // The session is ending at this moment, so no cancel can be sent in it.
    if (!this.#session.isOpen) return this.#settle(this.#givenUp('unknown'));
    this.#state = 'cancelling';
    this.#timer?.cancel();
    new Cancellation(this.#session, this.#sequence, this);
  }

  /** Calls back when the token and mode of the hold are final. That is soon after the conversion was given up. */
  whenSettled(done: () => void): void {
    if (this.#state === 'settled') done();
    else this.#waiting.push(done);
  }

  answered(answer: Answer): void {
    if (answer.kind === 'queued' || (this.#state !== 'asked' && this.#state !== 'cancelling')) return;
    if (answer.kind === 'granted') return this.#granted(answer.token);
    if (this.#state === 'cancelling') return this.#settle(this.#givenUp('not-applied'));
    if (answer.kind === 'downgraded') return this.#settle({ kind: 'granted' });
    if (answer.kind === 'busy') return this.#settle({ kind: 'busy' });
    this.#settle({ kind: 'failed', error: this.#errorOf(answer) });
  }

  sure(): void {
    if (this.#state === 'parked') this.#settle({ kind: 'granted' });
  }

  over(over: SessionTermination): void {
    const error = this.#hold.loss ?? over.refuse('unknown');
    this.#settle(
      this.#state === 'cancelling' || this.#state === 'returning'
        ? this.#givenUp('unknown')
        : { kind: 'failed', error },
    );
  }

  #granted(token: number): void {
    this.#hold.converted('W', token);
    if (this.#state === 'cancelling') return this.#putBack();
    if (this.#session.check()) return this.#settle({ kind: 'granted' });
    if (!this.#session.isOpen) return;
    this.#state = 'parked';
    this.#session.park(this);
  }

  cancelled(): void {
    if (this.#state !== 'cancelling') return;
    this.#settle(this.#givenUp('not-applied'));
    this.#session.settle(this.#sequence);
  }

  granted(token: number): void {
    if (this.#state !== 'cancelling') return;
    this.#granted(token);
    this.#session.settle(this.#sequence);
  }

  undecided(): void {
    if (this.#state === 'cancelling') this.#report(this.#givenUp('unknown'));
  }

  /** Downgrades a write hold that nobody uses. The conversion is settled when the hold is an upgradeable read again. */
  #putBack(): void {
    const { name, token } = this.#hold;
    const outcome = this.#givenUp('applied');
    if (!this.#session.isOpen) return this.#settle(outcome);
    this.#state = 'returning';
    this.#hold.converted('U', token);
    this.#report(outcome);
    this.#session.ask(
      { kind: 'downgrade', name, token, to: 'U' },
      { answered: () => this.#settle(outcome), over: () => this.#settle(outcome) },
    );
  }

  #errorOf(answer: Answer): LockLostError | ReturnType<typeof errorForAnswer> {
    const { name, token, loss } = this.#hold;
    const shown = `lock ${JSON.stringify(name)} (token ${token})`;
    if (answer.kind === 'wrong-mode') return new NotHeldError(`${shown} is held in another mode than this call needs`);
    if (answer.kind !== 'not-held' && answer.kind !== 'session-expired') return errorForAnswer({ name }, answer);
    return loss ?? this.#lossOf('the cluster knows no such hold');
  }

  #lossOf(text: string): LockLostError {
    const { name, token } = this.#hold;
    return new LockLostError(`lock ${JSON.stringify(name)} (token ${token}) is lost: ${text}`, { reason: 'session' });
  }

  #givenUp(outcome: LockOutcome): ConversionOutcome {
    return { kind: 'given-up', why: this.#abandonReason, outcome };
  }

  #settle(outcome: ConversionOutcome): void {
    if (this.#state === 'settled') return;
    this.#state = 'settled';
    this.#hold.endConversion(this);
    for (const each of this.#waiting) each();
    // The hold may have been released by force since the grant.
    const { loss } = this.#hold;
    this.#report(outcome.kind === 'granted' && loss !== undefined ? { kind: 'failed', error: loss } : outcome);
  }

  /** Tells the caller the outcome, once. Cancelling and downgrading may continue after that. */
  #report(outcome: ConversionOutcome): void {
    this.#timer?.cancel();
    if (this.#isDone) return;
    this.#isDone = true;
    this.#done(outcome);
  }
}

/** Runs the function once the conversion, if there is one, has its final outcome. */
export const afterwards = (conversion: Conversion | undefined, run: () => void): void => {
  if (conversion === undefined) run();
  else conversion.whenSettled(run);
};
