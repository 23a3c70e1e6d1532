import type { MemberId } from '../../../raft/index.ts';
import type { AdminOutcome, AdminRequest, Failure } from '../../gateway/index.ts';
import type { Clock, Timer } from '../../platform/index.ts';

interface PendingAdminRequest {
  readonly to: MemberId;
  readonly done: (outcome: AdminOutcome) => void;
  readonly isQuestion: boolean;
  timer: Timer;
}

/** The most requests that wait for an answer. Questions count apart, so that slow changes do not make a member look silent. */
const openMax = 64;

/** How long the leader may take to confirm that it has received a request. Lost messages are noticed only by this. */
const takenMs = 5_000;

/** How long the leader may take to answer after that. A replaced node has to fetch the whole table. */
const doneMs = 600_000;

const tooMany: Failure = { code: 'CONNECTION', text: 'too many requests to the leader are pending', isUnsent: true };

const seeStatus = 'see "holdfast status" for the outcome';

/**
 * The admin requests that this node has sent to the leader. Each gets exactly one answer, even if messages are lost.
 */
export class PendingAdminRequests {
  readonly #clock: Clock;
  readonly #open = new Map<number, PendingAdminRequest>();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Returns whether the request may be sent. If too many are pending, it fails, and the others go on. */
  add(id: number, to: MemberId, { kind }: AdminRequest, done: (outcome: AdminOutcome) => void): boolean {
    // A question is answered soon, and asked often. Those whose answers are lost must not pile up.
    const isQuestion = kind === 'can-lead' || kind === 'can-stop';
    const hasRoom = [...this.#open.values()].filter((other) => other.isQuestion === isQuestion).length < openMax;
    if (hasRoom) this.#open.set(id, { to, done, isQuestion, timer: this.#fails(id, takenMs) });
    else this.#clock.soon(() => done({ ok: false, failure: tooMany }));
    return hasRoom;
  }

  /** The leader has received the request. */
  accepted(id: number): void {
    const pending = this.#open.get(id);
    if (pending === undefined) return;
    pending.timer.cancel();
    pending.timer = this.#fails(id, pending.isQuestion ? takenMs : doneMs);
  }

  answered(id: number, outcome: AdminOutcome): void {
    const pending = this.#open.get(id);
    if (pending === undefined) return;
    this.#open.delete(id);
    pending.timer.cancel();
    pending.done(outcome);
  }

  /** The connection to this peer broke, so its answers may be lost. */
  unreachable(peer: MemberId): void {
    for (const [id, { to }] of [...this.#open]) {
      if (to === peer) this.#fail(id, `the link to the leader broke: ${seeStatus}`);
    }
  }

  /** No answer will come, because the leader has changed or this node stops. */
  failAll(text: string): void {
    for (const id of [...this.#open.keys()]) this.#fail(id, text);
  }

  #fails(id: number, ms: number): Timer {
    return this.#clock.after(ms, () => this.#fail(id, `the leader did not answer within ${ms} ms: ${seeStatus}`));
  }

  #fail(id: number, text: string): void {
    this.answered(id, { ok: false, failure: { code: 'CONNECTION', text } });
  }
}
