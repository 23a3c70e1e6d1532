import type { Answer, Mode, RequestBody } from '../commands/index.ts';
import { type LockError, type LockLostError, NotHeldError } from '../errors.ts';
import { errorForAnswer } from './answer-errors.ts';
import { GrantRequest } from './grant-request.ts';
import {
  type AbandonReason,
  type NotGranted,
  type PendingCall,
  type SessionTermination,
  whenAnswered,
} from './reply-handler.ts';
import type { RequestSession } from './session-deps.ts';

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
  /** An upgrade was granted with this token. */
  moveTo(token: number): void;
  /** See `Grant`. */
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
    const upgrade = new Upgrade(this.#grant, this.#holder, params, done);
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
    for (const upgrade of this.#upgrades) changes.tell(() => upgrade.fail(loss));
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
    const { changes } = grant.session.deps;
    // The weaker mode is shown at once: the holder must not rely on the stronger one from here on.
    grant.mode = to;
    let isReported = false;
    const report = (outcome: ConversionOutcome): void => {
      timer.cancel();
      const { loss } = this.#holder;
      if (!isReported) changes.tell(() => done(loss === undefined ? outcome : { kind: 'failed', error: loss }));
      isReported = true;
    };
    const timer = changes.after(limitMs, () =>
      report({ kind: 'given-up', why: { kind: 'timeout' }, outcome: 'unknown' }),
    );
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
      grant.session.ask({ kind: 'downgrade', name: grant.name, token: grant.token, to }, { answered, over });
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
  readonly #holder: Holder;
  readonly #waits: boolean;
  readonly #done: Done;
  #next: (() => void) | undefined;

  constructor(grant: ConvertedGrant, holder: Holder, { waits, limitMs }: UpgradeParams, done: Done) {
    super(grant.session.deps.changes, limitMs);
    this.#grant = grant;
    this.#holder = holder;
    this.#waits = waits;
    this.#done = done;
  }

  /** Calls `next` when the token and mode of the hold are final. */
  start(next: () => void): void {
    this.#next = next;
    if (!this.begin(this.#grant.session)) this.settled();
  }

  protected prepare(): RequestBody {
    return { kind: 'upgrade', name: this.#grant.name, token: this.#grant.token, waits: this.#waits };
  }

  protected receive(_: RequestSession, answer: Answer): void {
    if (answer.kind === 'granted') this.#grant.moveTo(answer.token);
    this.#grant.noteAnswer(answer);
  }

  protected claim(): ConversionOutcome {
    const { loss } = this.#holder;
    if (loss !== undefined) return { kind: 'failed', error: loss };
    this.#grant.mode = 'W';
    return { kind: 'granted' };
  }

  protected putBack(session: RequestSession): void {
    const { name, token } = this.#grant;
    const next = this.#next;
    this.#next = undefined;
    session.ask(
      { kind: 'downgrade', name, token, to: 'U' },
      whenAnswered(() => next?.()),
    );
  }

  protected errorFor(refusal: Answer): LockError {
    return errorOf(this.#grant, refusal);
  }

  protected report(outcome: ConversionOutcome): void {
    const { loss } = this.#holder;
    const isLost = loss !== undefined && outcome.kind !== 'given-up';
    this.#grant.session.deps.changes.tell(() => this.#done(isLost ? { kind: 'failed', error: loss } : outcome));
  }

  protected override settled(): void {
    const next = this.#next;
    this.#next = undefined;
    next?.();
  }
}

function errorOf({ name, token }: ConvertedGrant, refusal: Answer): LockError {
  const shown = `lock ${JSON.stringify(name)} (token ${token})`;
  if (refusal.kind === 'wrong-mode') return new NotHeldError(`${shown} is held in another mode than this call needs`);
  return refusal.kind === 'not-held' ? new NotHeldError(`${shown} is not held`) : errorForAnswer({ name }, refusal);
}
