import type { Answer } from '../commands/index.ts';
import { type LockError, type LockLostError, type LockOutcome, NotHeldError, TimeoutError } from '../errors.ts';
import { errorForAnswer } from './answer-errors.ts';
import type { ReplyHandler, SessionTermination } from './reply-handler.ts';
import type { RequestSession } from './session-deps.ts';

/** The outcome of `proclaim`: undefined once the cluster has confirmed the value, or an error. */
export type ProclaimCallback = (error: LockError | RangeError | undefined) => void;

export interface ProclaimParams {
  readonly value: string;
  /** How long the caller waits, in milliseconds. The request continues after that. */
  readonly limitMs: number;
}

interface ProclaimingGrant {
  readonly session: RequestSession;
  /** See `Grant`. */
  noteAnswer(answer: Answer): void;
}

interface ProclaimingHold {
  readonly name: string;
  readonly token: number;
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
  readonly #grant: ProclaimingGrant;
  #underWay: ProclaimBatch | undefined;
  #next: ProclaimBatch | undefined;

  constructor(hold: ProclaimingHold, grant: ProclaimingGrant) {
    this.#hold = hold;
    this.#grant = grant;
  }

  add({ value, limitMs }: ProclaimParams, done: ProclaimCallback): void {
    const { changes } = this.#grant.session.deps;
    const timer = changes.after(limitMs, () => {
      const text = `the value of ${this.#shown} was not confirmed within ${limitMs} ms`;
      caller.settle(new TimeoutError(text, { outcome: caller.isSent ? 'unknown' : 'not-applied' }));
    });
    let isDone = false;
    const settle: ProclaimCallback = (error) => {
      timer.cancel();
      if (isDone) return;
      isDone = true;
      changes.tell(() => done(error));
    };
    const caller: Caller = { settle, isSent: false };
    this.#next ??= { value, callers: [] };
    this.#next.value = value;
    this.#next.callers.push(caller);
    this.#begin();
  }

  answered(answer: Answer): void {
    this.#grant.noteAnswer(answer);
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
    const { name, token, isGone } = this.#hold;
    // The hold has ended since the call, so there is nothing to update.
    if (isGone) return this.#settle(this.#gone);
    for (const caller of round.callers) caller.isSent = true;
    this.#grant.session.ask({ kind: 'proclaim', name, token, metadata: round.value }, this);
  }

  #settle(error: LockError | RangeError | undefined): void {
    const round = this.#underWay;
    this.#underWay = undefined;
    for (const { settle } of round?.callers ?? []) settle(error);
  }

  #errorOf(answer: Answer): LockError | RangeError {
    if (answer.kind === 'not-held' || answer.kind === 'session-expired') return this.#gone;
    return errorForAnswer({ name: this.#hold.name }, answer);
  }

  get #gone(): LockError {
    return this.#hold.loss ?? new NotHeldError(`${this.#shown} was released, so its value cannot be set`);
  }

  get #shown(): string {
    return `lock ${JSON.stringify(this.#hold.name)} (token ${this.#hold.token})`;
  }
}
