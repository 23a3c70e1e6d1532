import type { Answer, RequestBody } from '../../commands/index.ts';
import { type LockError, type LockLostError, type LockOutcome, NotHeldError, TimeoutError } from '../../errors.ts';
import { type Failure, neverLeft, timeoutError } from '../../gateway/index.ts';
import { afterEffect } from '../requests/after-effect.ts';
import { errorForAnswer, shownHold } from '../requests/answer-errors.ts';
import type { ReplyHandler, SessionTermination } from '../requests/reply-handler.ts';
import type { RequestSession } from '../requests/request-session.ts';
import type { Sendable } from '../sending/send-queue.ts';
import type { Grant } from './grant.ts';

/** The outcome of `proclaim`: undefined once the cluster has confirmed the value, or an error. */
export type ProclaimCallback = (error: LockError | RangeError | undefined) => void;

/** Drops the value if it has not left this process, and returns why it has not. */
export type WithdrawValue = () => Failure | undefined;

export interface ProclaimParams {
  readonly value: string;
  /** How long the caller waits, in milliseconds. A request that was sent continues after that. */
  readonly limitMs: number;
}

interface ProclaimingHold {
  readonly grant: Grant;
  readonly loss: LockLostError | undefined;
  readonly isGone: boolean;
}

interface Caller {
  readonly value: string;
  readonly settle: ProclaimCallback;
}

/**
 * The metadata updates of one hold. Only one request is under way at a time, because a later value could otherwise
 * enter the log before an earlier one. Of the values that arrive meanwhile, only the last is sent.
 */
export class Proclamations implements ReplyHandler {
  inFlight: Sendable['inFlight'];
  /** A hold has only one such request at a time. */
  readonly isPatient = true;
  readonly #hold: ProclaimingHold;
  /** The calls that the open request answers, if there is one. */
  #underWay: readonly Caller[] | undefined;
  /** The calls that wait for the next request, in their order. */
  readonly #unsent = new Set<Caller>();

  constructor(hold: ProclaimingHold) {
    this.#hold = hold;
  }

  get session(): RequestSession {
    return this.#hold.grant.session;
  }

  get body(): RequestBody {
    const { name, token } = this.#hold.grant;
    return { kind: 'proclaim', name, token, metadata: [...this.#unsent].at(-1)?.value ?? '' };
  }

  add({ value, limitMs }: ProclaimParams, done: ProclaimCallback): WithdrawValue {
    const { changes, sends, outage } = this.session.deps;
    const withdraw = (): Failure | undefined => {
      if (!this.#unsent.delete(caller)) return undefined;
      const delay = sends.delayOf(this);
      if (this.#unsent.size === 0 && this.#underWay === undefined) changes.batch(() => sends.givenUp(this));
      return outage?.() ?? delay;
    };
    const settle = changes.firstOutcome(done, limitMs, () => {
      const text = `the value of ${shownHold(this.#hold.grant)} was not confirmed within ${limitMs} ms`;
      const unsent = withdraw();
      if (unsent === undefined) return new TimeoutError(text, { outcome: 'unknown' });
      return timeoutError(`${text} (${neverLeft})`, 'not-applied', unsent);
    });
    const caller: Caller = { value, settle };
    this.#unsent.add(caller);
    if (this.#unsent.size === 1) this.#queue();
    return withdraw;
  }

  answered(answer: Answer): void {
    this.#hold.grant.noteAnswer(answer);
    this.#settle(answer.kind === 'proclaimed' ? undefined : this.#errorOf(answer));
    this.#queue();
  }

  over(over: SessionTermination): void {
    const errorOf = (outcome: LockOutcome) => this.#hold.loss ?? over.refuse(outcome);
    if (this.#underWay !== undefined) this.#settle(afterEffect(errorOf('unknown')));
    for (const { settle } of this.#unsent) settle(errorOf('not-applied'));
    this.#unsent.clear();
  }

  /** It is the turn of the calls that wait. */
  begin(session: RequestSession): void {
    const { body } = this;
    this.#underWay = [...this.#unsent];
    this.#unsent.clear();
    if (session.isOpen) session.send(body, this);
    else this.#refuse();
  }

  #queue(): void {
    if (this.#underWay !== undefined || this.#unsent.size === 0) return;
    if (!this.#hold.isGone) return this.session.deps.sends.add(this, this.session);
    this.#underWay = [...this.#unsent];
    this.#unsent.clear();
    this.#refuse();
  }

  /** The hold has ended since the call, so there is nothing to update. */
  #refuse(): void {
    this.#settle(this.#gone);
  }

  #settle(error: LockError | RangeError | undefined): void {
    const round = this.#underWay;
    this.#underWay = undefined;
    for (const { settle } of round ?? []) settle(error);
  }

  #errorOf(answer: Answer): LockError | RangeError {
    if (answer.kind === 'not-held') return this.#gone;
    if (answer.kind === 'session-expired') return afterEffect(this.#gone);
    return errorForAnswer({ name: this.#hold.grant.name }, answer);
  }

  get #gone(): LockError {
    return (
      this.#hold.loss ?? new NotHeldError(`${shownHold(this.#hold.grant)} was released, so its value cannot be set`)
    );
  }
}
