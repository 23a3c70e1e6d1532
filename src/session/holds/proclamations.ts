import type { Answer } from '../../commands/index.ts';
import { type LockError, type LockLostError, type LockOutcome, NotHeldError, TimeoutError } from '../../errors.ts';
import { afterEffect } from '../requests/after-effect.ts';
import { errorForAnswer, shownHold } from '../requests/answer-errors.ts';
import type { ReplyHandler, SessionTermination } from '../requests/reply-handler.ts';
import type { Grant } from './grant.ts';

/** The outcome of `proclaim`: undefined once the cluster has confirmed the value, or an error. */
export type ProclaimCallback = (error: LockError | RangeError | undefined) => void;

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
  readonly #hold: ProclaimingHold;
  /** The calls that the open request answers, if there is one. */
  #underWay: readonly Caller[] | undefined;
  /** The calls that wait for the next request, in their order. */
  readonly #unsent = new Set<Caller>();

  constructor(hold: ProclaimingHold) {
    this.#hold = hold;
  }

  add({ value, limitMs }: ProclaimParams, done: ProclaimCallback): void {
    const settle = this.#hold.grant.session.deps.changes.firstOutcome(done, limitMs, () => {
      const text = `the value of ${shownHold(this.#hold.grant)} was not confirmed within ${limitMs} ms`;
      const isWithdrawn = this.#unsent.delete(caller);
      return new TimeoutError(text, { outcome: isWithdrawn ? 'not-applied' : 'unknown' });
    });
    const caller: Caller = { value, settle };
    this.#unsent.add(caller);
    this.#begin();
  }

  answered(answer: Answer): void {
    this.#hold.grant.noteAnswer(answer);
    this.#settle(answer.kind === 'proclaimed' ? undefined : this.#errorOf(answer));
    this.#begin();
  }

  over(over: SessionTermination): void {
    const errorOf = (outcome: LockOutcome) => this.#hold.loss ?? over.refuse(outcome);
    if (this.#underWay !== undefined) this.#settle(afterEffect(errorOf('unknown')));
    for (const { settle } of this.#unsent) settle(errorOf('not-applied'));
    this.#unsent.clear();
  }

  #begin(): void {
    if (this.#underWay !== undefined) return;
    const round = [...this.#unsent];
    const last = round.at(-1);
    if (last === undefined) return;
    this.#underWay = round;
    this.#unsent.clear();
    const { name, token, session } = this.#hold.grant;
    // The hold has ended since the call, so there is nothing to update.
    if (this.#hold.isGone) return this.#settle(this.#gone);
    session.ask({ kind: 'proclaim', name, token, metadata: last.value }, this);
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
