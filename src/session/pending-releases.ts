import type { Answer, HoldOptions, Mode } from '../commands/index.ts';
import { LockLostError } from '../errors.ts';
import type { LockMetrics } from '../metrics/index.ts';
import type { Clock } from '../platform/index.ts';
import type { ReleaseOutcome, ReplyHandler, SessionTermination, TerminationCause } from './reply-handler.ts';
import { unknownHold } from './termination-cause.ts';

interface ReleasingHold {
  readonly name: string;
  /** Changes if an upgrade that is under way is granted. */
  readonly token: number;
  readonly mode: Mode;
  /** When this process learned of the grant, on the monotonic clock. */
  readonly since: number;
  readonly options?: HoldOptions | undefined;
}

/** The unconfirmed releases of a session. All have the same time limit, so one timer serves all. */
export class PendingReleases {
  readonly #clock: Clock;
  readonly #timeoutMs: number;
  readonly #metrics: LockMetrics;
  /** In the order of the calls, which is also the order of their time limits. */
  readonly #open = new Set<PendingRelease>();
  #isArmed = false;

  /** After `timeoutMs` a release is reported as `unknown`. Its request continues after that. */
  constructor(clock: Clock, timeoutMs: number, metrics: LockMetrics) {
    this.#clock = clock;
    this.#timeoutMs = timeoutMs;
    this.#metrics = metrics;
  }

  /** Makes the handler for a release that is about to be sent. `done` is called once. */
  expect(hold: ReleasingHold, done: (outcome: ReleaseOutcome) => void): PendingRelease {
    const now = this.#clock.now();
    this.#metrics.released(hold.mode, now - hold.since);
    const release = new PendingRelease(hold, now + this.#timeoutMs, (outcome) => {
      if (!this.#open.delete(release)) return;
      if (outcome.kind === 'lost') this.#metrics.lostInRelease(hold, outcome.error);
      done(outcome);
    });
    this.#open.add(release);
    if (!this.#isArmed) this.#arm(this.#timeoutMs);
    return release;
  }

  /** The next caller of this process has the hold, so nothing is sent. */
  passedOn({ mode, since }: ReleasingHold, done: (outcome: ReleaseOutcome) => void): void {
    this.#metrics.released(mode, this.#clock.now() - since);
    done({ kind: 'released' });
  }

  /**
   * The hold with this token was revoked. If its release is pending, that is reported as lost. Returns whether there
   * was one.
   */
  lose(token: number, ending: TerminationCause): boolean {
    const late = [...this.#open].filter((release) => release.isOf(token));
    for (const release of late) release.lose(ending);
    return late.length > 0;
  }

  #arm(ms: number): void {
    this.#isArmed = true;
    this.#clock.after(ms, () => this.#sweep());
  }

  #sweep(): void {
    this.#isArmed = false;
    const now = this.#clock.now();
    for (const release of this.#open) {
      if (release.due > now) return this.#arm(release.due - now);
      release.settle({ kind: 'unknown' });
    }
  }
}

/** One pending release. Answers that come after its outcome are ignored. */
export class PendingRelease implements ReplyHandler {
  /** When it is reported as `unknown`, by the monotonic clock. */
  readonly due: number;
  readonly settle: (outcome: ReleaseOutcome) => void;
  readonly #hold: ReleasingHold;

  constructor(hold: ReleasingHold, due: number, settle: (outcome: ReleaseOutcome) => void) {
    this.#hold = hold;
    this.due = due;
    this.settle = settle;
  }

  answered(answer: Answer): void {
    if (answer.kind === 'released') this.settle({ kind: 'released' });
    else if (answer.kind === 'not-held' || answer.kind === 'session-expired') this.lose(unknownHold);
    else if (answer.kind !== 'queued') this.settle({ kind: 'unknown' });
  }

  over({ reason, text, by }: SessionTermination): void {
    const advice =
      this.#hold.options?.sticky === true ? '; it is sticky, so it may still be held: attach it and release it' : '';
    this.lose({ reason, text: `${text}${advice}`, by });
  }

  isOf(token: number): boolean {
    return this.#hold.token === token;
  }

  lose({ reason, text, by }: TerminationCause): void {
    const { name, token } = this.#hold;
    const message = `lock ${JSON.stringify(name)} (token ${token}) was lost before its release: ${text}`;
    this.settle({ kind: 'lost', error: new LockLostError(message, { reason, by, outcome: 'unknown' }) });
  }
}
