import { commitNotice, type Entry, type MemberId, type Message } from '../../../raft/index.ts';
import type { Clock, Timer } from '../../platform/index.ts';

type Notice = Message & { readonly kind: 'heartbeat' | 'append' };

interface NoticeLimits {
  /** With 0, notices wait only until the end of the turn. */
  readonly delayMs: number;
  /** The notice of a commit of more bytes does not wait. */
  readonly bytesMax: number;
}

/**
 * Delays messages that only announce a new commit index, unless a session of the receiver waits for what was committed.
 *
 * An answer often leads to the next request at once. The append with that request also carries the commit index, so a
 * message to each follower is saved. The delay is safe, because any message can be late.
 */
export class CommitNotices {
  readonly #clock: Clock;
  readonly #delayMs: number;
  readonly #bytesMax: number;
  readonly #send: (notice: Message) => void;
  /** At most one for each member. */
  #delayed: Notice[] = [];
  /** When the oldest of them must leave. */
  #dueAt = 0;
  #timer: Timer | undefined;

  constructor(clock: Clock, { delayMs, bytesMax }: NoticeLimits, send: (notice: Message) => void) {
    this.#clock = clock;
    this.#delayMs = delayMs;
    this.#bytesMax = bytesMax;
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

  /**
   * Lets the followers apply a large commit while the leader does. Otherwise they would take turns, and a backlog could last:
   *
   *   1. The leader applies the commit, while the followers are idle.
   *   2. Its next append announces the commit. The followers apply that before they reply, while the leader is idle.
   *   3. So many requests have arrived meanwhile that the next commit is as large.
   */
  beforeApplying(entries: readonly Entry[]): void {
    if (this.#delayed.length === 0) return;
    if (entries.reduce((bytes, { payload }) => bytes + payload.length, 0) > this.#bytesMax) this.#sendTo('all');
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
