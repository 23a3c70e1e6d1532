import { commitNotice, type MemberId, type Message } from '../../../raft/index.ts';
import type { Clock, Timer } from '../../platform/index.ts';

type Notice = Message & { readonly kind: 'heartbeat' | 'append' };

/**
 * Delays messages that only announce a new commit index, unless a session of the receiver waits for what was committed.
 *
 * An answer often leads to the next request at once. The append with that request also carries the commit index, so a
 * message to each follower is saved. The delay is safe, because any message can be late.
 */
export class CommitNotices {
  readonly #clock: Clock;
  readonly #delayMs: number;
  readonly #send: (notice: Message) => void;
  /** At most one for each member. */
  #delayed: Notice[] = [];
  /** When the oldest of them must leave. */
  #dueAt = 0;
  #timer: Timer | undefined;

  /** With a delay of 0, notices wait only until the end of the turn. */
  constructor(clock: Clock, delayMs: number, send: (notice: Message) => void) {
    this.#clock = clock;
    this.#delayMs = delayMs;
    this.#send = send;
  }

  /** Takes a message that can wait. Returns false if it must be sent now. Call it for every message. */
  delays(message: Message): boolean {
    if (message.kind !== 'heartbeat' && message.kind !== 'append') return false;
    const { to, term, commit } = message;
    if (message.kind === 'heartbeat' ? message.round === 0 : message.request === commitNotice) {
      if (this.#delayed.length === 0) this.#dueAt = this.#clock.now() + this.#delayMs;
      this.#delayed = this.#delayed.filter((delayed) => delayed.to !== to);
      this.#delayed.push(message);
      return true;
    }
    this.#delayed = this.#delayed.filter(
      (delayed) => delayed.to !== to || delayed.term !== term || delayed.commit > commit,
    );
    return false;
  }

  /** Call it at the end of each turn. `waiting`: the members whose sessions wait for what the turn has committed. */
  turnEnded(waiting: readonly MemberId[] | 'all'): void {
    if (this.#delayed.length === 0) return;
    this.#sendTo(this.#delayMs === 0 ? 'all' : waiting);
    this.#armTimer();
  }

  /** Drops the notices that wait. */
  clear(): void {
    this.#timer?.cancel();
    this.#timer = undefined;
    this.#delayed = [];
  }

  /** The timer is not cancelled when an append replaces the notices: one for each commit would cost more. */
  #armTimer(): void {
    if (this.#delayed.length === 0 || this.#timer !== undefined) return;
    const dueAt = this.#dueAt;
    this.#timer = this.#clock.after(Math.max(0, Math.ceil(dueAt - this.#clock.now())), () => {
      this.#timer = undefined;
      if (this.#dueAt === dueAt) this.#sendTo('all');
      else this.#armTimer();
    });
  }

  #sendTo(members: readonly MemberId[] | 'all'): void {
    const delayed = this.#delayed;
    this.#delayed = [];
    for (const notice of delayed) {
      if (members === 'all' || members.includes(notice.to)) this.#send(notice);
      else this.#delayed.push(notice);
    }
  }
}
