import type { Answer } from '../../commands/index.ts';
import { type LockError, type LockLostError, type LockOutcome, NotHeldError, TimeoutError } from '../../errors.ts';
import { errorForAnswer, shownHold } from '../requests/answer-errors.ts';
import type { ReplyHandler, SessionTermination } from '../requests/reply-handler.ts';
import type { Grant } from './grant.ts';

/** The outcome of `proclaim`: undefined once the cluster has confirmed the value, or an error. */
export type ProclaimCallback = (error: LockError | RangeError | undefined) => void;

export interface ProclaimParams {
  readonly value: string;
  /** How long the caller waits, in milliseconds. The request continues after that. */
  readonly limitMs: number;
}

interface ProclaimingHold {
  readonly grant: Grant;
  readonly loss: LockLostError | undefined;
  readonly isGone: boolean;
}

/** One request, and the calls that it answers. */
interface ProclaimBatch {
  value: string;
  readonly callers: Caller[];
}

interface Caller {
  readonly settle: ProclaimCallback;
  /** The request was sent, so its outcome is unknown until it is answered. */
  isSent: boolean;
}

/**
 * The metadata updates of one hold. Only one request is under way at a time, because a later value could otherwise
 * enter the log before an earlier one. Of the values that arrive meanwhile, only the last is sent.
 */
export class Proclamations implements ReplyHandler {
  readonly #hold: ProclaimingHold;
  #underWay: ProclaimBatch | undefined;
  #next: ProclaimBatch | undefined;

  constructor(hold: ProclaimingHold) {
    this.#hold = hold;
  }

  add({ value, limitMs }: ProclaimParams, done: ProclaimCallback): void {
    const settle = this.#hold.grant.session.deps.changes.firstOutcome(done, limitMs, () => {
      const text = `the value of ${shownHold(this.#hold.grant)} was not confirmed within ${limitMs} ms`;
      return new TimeoutError(text, { outcome: caller.isSent ? 'unknown' : 'not-applied' });
    });
    const caller: Caller = { settle, isSent: false };
    this.#next ??= { value, callers: [] };
    this.#next.value = value;
    this.#next.callers.push(caller);
    this.#begin();
  }

  answered(answer: Answer): void {
    this.#hold.grant.noteAnswer(answer);
    this.#settle(answer.kind === 'proclaimed' ? undefined : this.#errorOf(answer));
    this.#begin();
  }

  over(over: SessionTermination): void {
    const errorOf = (outcome: LockOutcome) => this.#hold.loss ?? over.refuse(outcome);
    this.#settle(errorOf('unknown'));
    const next = this.#next;
    this.#next = undefined;
    for (const { settle } of next?.callers ?? []) settle(errorOf('not-applied'));
  }

  #begin(): void {
    const round = this.#next;
    if (this.#underWay !== undefined || round === undefined) return;
    this.#underWay = round;
    this.#next = undefined;
    const { name, token, session } = this.#hold.grant;
    // The hold has ended since the call, so there is nothing to update.
    if (this.#hold.isGone) return this.#settle(this.#gone);
    for (const caller of round.callers) caller.isSent = true;
    session.ask({ kind: 'proclaim', name, token, metadata: round.value }, this);
  }

  #settle(error: LockError | RangeError | undefined): void {
    const round = this.#underWay;
    this.#underWay = undefined;
    for (const { settle } of round?.callers ?? []) settle(error);
  }

  #errorOf(answer: Answer): LockError | RangeError {
    if (answer.kind === 'not-held' || answer.kind === 'session-expired') return this.#gone;
    return errorForAnswer({ name: this.#hold.grant.name }, answer);
  }

  get #gone(): LockError {
    return (
      this.#hold.loss ?? new NotHeldError(`${shownHold(this.#hold.grant)} was released, so its value cannot be set`)
    );
  }
}
