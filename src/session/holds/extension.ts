import type { Answer } from '../../commands/index.ts';
import { type LockError, type LockLostError, NotHeldError, wrongType } from '../../errors.ts';
import { timeoutError } from '../../gateway/index.ts';
import { afterEffect } from '../requests/after-effect.ts';
import { errorForAnswer, shownHold } from '../requests/answer-errors.ts';
import type { ReplyHandler, SessionTermination } from '../requests/reply-handler.ts';
import type { Grant } from './grant.ts';

/** The outcome of `extend`: undefined once the holder's deadline has moved, or an error. */
export type ExtendCallback = (error: Error | undefined) => void;

interface ExtendedHold {
  readonly grant: Grant;
  readonly loss: LockLostError | undefined;
  readonly isGone: boolean;
  readonly isBounded: boolean;
  readonly sharing: object | undefined;
}

/** Why the hold cannot be extended; undefined if it can. */
export function extensionRefusal(hold: ExtendedHold): Error | undefined {
  if (hold.isGone) return goneError(hold);
  if (hold.sharing !== undefined) return refusal(hold, 'with localHandOff, all turns share one maxHold');
  return hold.isBounded ? undefined : refusal(hold, 'it has no maxHold, so it lasts as long as its session');
}

/** One extension of a maximum hold time. Its caller waits for one session TTL at most, and the request goes on after that. */
export class Extension implements ReplyHandler {
  readonly #hold: ExtendedHold;
  readonly #ms: number;
  /** The cluster cannot have begun to count before this. */
  readonly #sentAt: number;
  readonly #settle: ExtendCallback;
  #token = 0;

  constructor(hold: ExtendedHold, ms: number, done: ExtendCallback) {
    const { clock, changes, ttlMs, outage } = hold.grant.session.deps;
    this.#hold = hold;
    this.#ms = ms;
    this.#sentAt = clock.now();
    this.#settle = changes.firstOutcome(done, ttlMs, () => {
      const text = `the extension of ${shownHold(hold.grant)} was not confirmed within ${ttlMs} ms`;
      return afterEffect(hold.loss) ?? timeoutError(text, 'unknown', outage?.());
    });
  }

  send(): void {
    const { grant, isGone, loss } = this.#hold;
    // A reentry that was released after its call still extends the others.
    const refused = isGone && loss === undefined && grant.hasHolders ? undefined : extensionRefusal(this.#hold);
    if (refused !== undefined) return this.#settle(refused);
    const { name, token } = grant;
    this.#token = token;
    grant.ask({ kind: 'extend', name, token, ms: this.#ms }, this);
  }

  answered(answer: Answer): void {
    const { grant } = this.#hold;
    if (answer.kind !== 'not-held' || grant.conversions === undefined) return this.#conclude(answer);
    // An upgrade can wait for long, so the extension was not held back. It may have come too late for its token.
    grant.conversions.afterwards(() => (grant.token === this.#token ? this.#conclude(answer) : this.send()));
  }

  over({ refuse }: SessionTermination): void {
    this.#settle(afterEffect(this.#hold.loss ?? refuse('unknown')));
  }

  #conclude(answer: Answer): void {
    const hold = this.#hold;
    // This ends a grant whose deadline has passed, so that a late answer cannot revive it.
    hold.grant.noteAnswer(answer);
    if (answer.kind === 'extended') hold.grant.extend(this.#sentAt, this.#ms);
    this.#settle(this.#errorOf(answer));
  }

  #errorOf(answer: Answer): Error | undefined {
    const hold = this.#hold;
    if (answer.kind === 'not-held') return goneError(hold);
    if (hold.loss !== undefined) return afterEffect(hold.loss);
    if (answer.kind === 'unbounded') return refusal(hold, 'its outermost acquire has no maxHold');
    return answer.kind === 'extended' ? undefined : errorForAnswer({ name: hold.grant.name }, answer);
  }
}

const refusal = ({ grant }: ExtendedHold, why: string): Error =>
  wrongType(`${shownHold(grant)} cannot be extended: ${why}`);

const goneError = ({ grant, loss }: ExtendedHold): LockError =>
  loss ?? new NotHeldError(`${shownHold(grant)} was released, so it cannot be extended`);
