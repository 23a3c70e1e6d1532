import type { Answer, Mode, RequestBody } from '../../commands/index.ts';
import { type LockError, type LockLostError, NotHeldError } from '../../errors.ts';
import { afterEffect } from '../requests/after-effect.ts';
import { errorForAnswer, shownHold } from '../requests/answer-errors.ts';
import {
  type AbandonReason,
  type NotGranted,
  type PendingCall,
  type ReplyHandler,
  type SessionTermination,
  type TerminationCause,
  whenAnswered,
} from '../requests/reply-handler.ts';
import type { RequestSession } from '../requests/request-session.ts';
import { GrantRequest } from './grant-request.ts';

/** `waits`: false makes one attempt. `limitMs`: milliseconds until the upgrade is given up; absent: no limit. */
type UpgradeParams = { readonly to: 'W'; readonly waits: boolean; readonly limitMs: number | undefined };

/** `limitMs`: how long the caller waits for the answer. The downgrade continues after that. */
type DowngradeParams = { readonly to: 'U' | 'R'; readonly limitMs: number };

export type ConversionParams = UpgradeParams | DowngradeParams;

export type ConversionOutcome = { readonly kind: 'granted' } | NotGranted;

type Done = (outcome: ConversionOutcome) => void;

/** A grant, as its conversions see it. */
export interface ConvertedGrant {
  readonly session: RequestSession;
  readonly name: string;
  readonly token: number;
  mode: Mode;
  readonly cause: TerminationCause | undefined;
  readonly requestOwner: string | undefined;
  ask(body: RequestBody, handler: ReplyHandler): void;
  moveTo(token: number): void;
  checkDeadline(): void;
  noteAnswer(answer: Answer): void;
}

/** The hold whose mode changes. */
interface Holder {
  readonly loss: LockLostError | undefined;
}

/**
 * The upgrades and downgrades of one grant. They run one after the other, because an upgrade changes the token that the
 * next request must name.
 */
export class Conversions {
  readonly #grant: ConvertedGrant;
  readonly #holder: Holder;
  /** The first is under way. Each calls `next` when the token and mode are final. */
  readonly #steps: ((next: () => void) => void)[] = [];
  /** Those that have not settled, the newest first. */
  #upgrades: readonly Upgrade[] = [];

  constructor(grant: ConvertedGrant, holder: Holder) {
    this.#grant = grant;
    this.#holder = holder;
  }

  get areUnderWay(): boolean {
    return this.#steps.length > 0;
  }

  /** A downgrade withdraws all upgrades, and cannot be withdrawn itself. */
  add(params: ConversionParams, done: Done): PendingCall {
    if (params.to !== 'W') {
      this.withdraw({ kind: 'abort', reason: 'the lock was downgraded' });
      this.#downgrade(params, done);
      return { giveUp: () => undefined };
    }
    const upgrade = new Upgrade(this.#grant, params, unlessLost(this.#holder, done));
    this.#upgrades = [upgrade, ...this.#upgrades];
    this.#queue((next) =>
      upgrade.start(() => {
        this.#upgrades = this.#upgrades.filter((other) => other !== upgrade);
        next();
      }),
    );
    return upgrade;
  }

  withdraw(why: AbandonReason): void {
    for (const upgrade of this.#upgrades) upgrade.giveUp(why);
  }

  /** The hold is lost. The upgrades fail with that after the current change, which may be their own answer. */
  lose(loss: LockLostError): void {
    const { changes } = this.#grant.session.deps;
    for (const upgrade of this.#upgrades) changes.defer(() => upgrade.fail(loss));
  }

  /** Calls `run` when all conversions so far have settled. */
  afterwards(run: () => void): void {
    this.#queue((next) => {
      run();
      next();
    });
  }

  #downgrade({ to, limitMs }: DowngradeParams, done: Done): void {
    const grant = this.#grant;
    // The weaker mode is shown at once: the holder must not rely on the stronger one from here on.
    grant.mode = to;
    const late = { kind: 'given-up', why: { kind: 'timeout' }, outcome: 'unknown' } as const;
    const report = grant.session.deps.changes.firstOutcome(unlessLost(this.#holder, done), limitMs, () => late);
    this.#queue((next) => {
      const answered = (answer: Answer): void => {
        grant.noteAnswer(answer);
        report(answer.kind === 'downgraded' ? { kind: 'granted' } : { kind: 'failed', error: errorOf(grant, answer) });
        next();
      };
      const over = ({ refuse }: SessionTermination): void => {
        report({ kind: 'failed', error: refuse('unknown') });
        next();
      };
      grant.ask({ kind: 'downgrade', name: grant.name, token: grant.token, to }, { answered, over });
    });
  }

  #queue(step: (next: () => void) => void): void {
    const next = (): void => {
      this.#steps.shift();
      this.#steps[0]?.(next);
    };
    if (this.#steps.push(step) === 1) step(next);
  }
}

/** One upgrade. If it is given up after its grant, the hold is downgraded again under its new token. */
class Upgrade extends GrantRequest<{ readonly kind: 'granted' }, RequestSession> {
  readonly #grant: ConvertedGrant;
  readonly #waits: boolean;
  readonly #done: Done;
  #next: (() => void) | undefined;

  constructor(grant: ConvertedGrant, { waits, limitMs }: UpgradeParams, done: Done) {
    super(grant.session.deps, limitMs);
    this.#grant = grant;
    this.#waits = waits;
    this.#done = done;
  }

  /** Calls `next` when the token and mode of the hold are final. */
  start(next: () => void): void {
    this.#next = next;
    const { session } = this;
    if (!this.isUnsent) this.settled();
    else if (session.isOpen) session.deps.sends.add(this, session);
    else this.begin(session);
  }

  get session(): RequestSession {
    return this.#grant.session;
  }

  get continuesWork(): boolean {
    return true;
  }

  get isPatient(): boolean {
    return this.deadline === undefined;
  }

  get owner(): string | undefined {
    return this.#grant.requestOwner;
  }

  get body(): RequestBody {
    return { kind: 'upgrade', name: this.#grant.name, token: this.#grant.token, waits: this.#waits };
  }

  protected receive(_: RequestSession, answer: Answer): void {
    if (answer.kind === 'granted') this.#grant.moveTo(answer.token);
    this.#grant.noteAnswer(answer);
  }

  protected claim(): ConversionOutcome {
    this.#grant.checkDeadline();
    if (this.#grant.cause === undefined) this.#grant.mode = 'W';
    return { kind: 'granted' };
  }

  protected putBack(_: RequestSession, done: () => void): void {
    const { name, token } = this.#grant;
    const next = this.#next;
    this.#next = undefined;
    this.#grant.ask(
      { kind: 'downgrade', name, token, to: 'U' },
      whenAnswered(() => {
        done();
        next?.();
      }),
    );
  }

  protected errorFor(refusal: Answer): LockError {
    return errorOf(this.#grant, refusal);
  }

  protected report(outcome: ConversionOutcome): void {
    this.#done(outcome);
  }

  protected override settled(): void {
    const next = this.#next;
    this.#next = undefined;
    next?.();
  }
}

/** Whatever the cluster has answered, the conversion of a lost hold fails with that loss. It may have been applied before. */
const unlessLost =
  (holder: Holder, done: Done): Done =>
  (outcome) =>
    done(
      holder.loss === undefined || outcome.kind === 'given-up'
        ? outcome
        : { kind: 'failed', error: afterEffect(holder.loss) },
    );

function errorOf(grant: ConvertedGrant, refusal: Answer): LockError {
  const shown = shownHold(grant);
  if (refusal.kind === 'wrong-mode') return new NotHeldError(`${shown} is not held in the mode that this call needs`);
  return refusal.kind === 'not-held' ? new NotHeldError(`${shown} is not held`) : errorForAnswer(grant, refusal);
}
