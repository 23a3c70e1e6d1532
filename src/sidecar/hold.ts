import type { CompositeHandle, LockHandle } from '../api/locks/index.ts';
import { LockLostError } from '../errors.ts';
import type { Clock, Timer } from '../platform/index.ts';
import { type Answer, answerForError, detailOf, gone, noContent, problem } from './answers.ts';

export interface HoldDeps {
  readonly clock: Clock;
  readonly log: (line: string) => void;
  /** Called once, when the sidecar begins to release the locks. */
  readonly ended: (ending: Ending) => void;
}

/** What later requests for an ended hold are told. */
export interface Ending {
  readonly renewal: Answer;
  readonly release: Answer | Promise<Answer>;
}

/** A caller's clock may count only this share of the time that the sidecar's clock counts. */
const slowestClockRate = 0.9;

const released = gone('released', 'this hold was released. Request a new one');

const inDoubt = problem(503, {
  code: 'NOT_READY',
  retryable: true,
  detail:
    'this hold is in doubt until the cluster answers. It is certain only for the last validFor, so renew again soon',
});

const notRenewed = problem(503, {
  code: 'SHUTTING_DOWN',
  detail:
    'the sidecar is stopping, and renews no more. This hold is certain only for the last validFor, so finish and release it',
});

/**
 * The locks of one caller. The caller cannot be told of a loss, so each answer is a promise: the locks stay held for `validFor`.
 * The sidecar releases them in three cases, none of which breaks a promise:
 *
 * - The caller asks for it.
 * - The caller has not renewed for `ttl`, which is longer than any `validFor`.
 * - The hold cannot be renewed any more, because a lock is lost or the sidecar stops, and every `validFor` has passed.
 */
export class Hold {
  readonly #handle: CompositeHandle | LockHandle;
  readonly #ttlMs: number;
  readonly #deps: HoldDeps;
  #promisedUntil = Number.NEGATIVE_INFINITY;
  #timer: Timer | undefined;
  #state: 'renewable' | 'running out' | 'ended' = 'renewable';

  constructor(handle: CompositeHandle | LockHandle, ttlMs: number, deps: HoldDeps) {
    this.#handle = handle;
    this.#ttlMs = ttlMs;
    this.#deps = deps;
    this.#restartTtl();
    if (handle.signal.aborted) this.#lose();
    else handle.signal.addEventListener('abort', () => this.#lose(), { once: true });
  }

  get locks(): readonly { readonly name: string; readonly fencingToken: number }[] {
    const parts = 'parts' in this.#handle ? this.#handle.parts : [this.#handle];
    return parts.map(({ name, fencingToken }) => ({ name, fencingToken }));
  }

  /** Returns a `validFor`, and keeps to it. It is 0 if the hold is lost or in doubt. */
  promise(): number {
    const validFor = Math.floor(Math.min(this.#handle.remaining(), slowestClockRate * this.#ttlMs));
    this.#promisedUntil = Math.max(this.#promisedUntil, this.#deps.clock.now() + validFor / slowestClockRate);
    return validFor;
  }

  renew(): Answer {
    const validFor = this.#state === 'renewable' ? this.promise() : 0;
    // `promise` reads the clocks, so it may have just found the loss.
    const loss = this.#loss;
    if (loss !== undefined) return loss;
    if (this.#state !== 'renewable') return notRenewed;
    this.#restartTtl();
    return validFor > 0 ? { status: 200, body: { validFor } } : inDoubt;
  }

  /** Releases the locks for their caller. */
  release(): Promise<Answer> {
    const release = this.#releaseLocks();
    this.#deps.ended({ renewal: this.#loss ?? released, release });
    return release;
  }

  /** Makes no further promise, and releases the locks when the earlier ones have passed. */
  runOut(): void {
    if (this.#state !== 'renewable') return;
    this.#state = 'running out';
    this.#timer?.cancel();
    const { clock } = this.#deps;
    this.#timer = clock.after(Math.max(0, this.#promisedUntil - clock.now()), () => {
      const loss = this.#loss;
      if (loss === undefined) this.#takeBack('closed', 'the sidecar is stopping');
      else this.#end(loss);
    });
  }

  get #loss(): Answer | undefined {
    const { aborted, reason } = this.#handle.signal;
    return aborted ? answerForError(reason) : undefined;
  }

  #lose(): void {
    if (this.#state === 'ended') return;
    this.#deps.log(detailOf(this.#handle.signal.reason));
    this.runOut();
  }

  #restartTtl(): void {
    this.#timer?.cancel();
    this.#timer = this.#deps.clock.after(this.#ttlMs, () =>
      this.#takeBack('expired', `it was not renewed within its ttl of ${this.#ttlMs} ms`),
    );
  }

  #takeBack(reason: 'closed' | 'expired', why: string): void {
    const locks = this.locks.map(({ name, fencingToken }) => `${JSON.stringify(name)} (token ${fencingToken})`);
    const text = `the hold of ${locks.join(', ')} has ended, because ${why}`;
    this.#deps.log(text);
    this.#end(gone(reason, text));
  }

  #end(cause: Answer): void {
    void this.#releaseLocks();
    this.#deps.ended({ renewal: cause, release: cause });
  }

  async #releaseLocks(): Promise<Answer> {
    this.#state = 'ended';
    this.#timer?.cancel();
    try {
      await this.#handle.release();
    } catch (error) {
      if (error instanceof LockLostError) return answerForError(error);
      // The locks were held until now, and the client goes on releasing them.
      this.#deps.log(detailOf(error));
    }
    return noContent;
  }
}
