import { commitNotice, type MemberId, type Message } from '../../raft/index.ts';

type Notice = Message & { readonly kind: 'heartbeat' | 'append' };

interface Held {
  readonly message: Notice;
  /** Whether it was held back in an earlier turn already. */
  isDue: boolean;
}

/**
 * Delays messages that only announce a new commit index to the next turn, which follows at once. They are not delayed
 * if a session of another node waits for what was committed.
 *
 * A commit that answers a session of this node often leads to its next request at once. The append with that request
 * also carries the commit index, so one message is saved. The delay is safe, because any message can be late.
 */
export class CommitNotices {
  readonly #held = new Map<MemberId, Held>();

  /** Whether notices are held back, so that another turn is needed soon. */
  get hasAny(): boolean {
    return this.#held.size > 0;
  }

  /** Marks the notices that are held back as due. */
  turnBegins(): void {
    for (const held of this.#held.values()) held.isDue = true;
  }

  /** Takes a message that can wait. Returns false if it must be sent now. Call it for every message. */
  holds(message: Message): boolean {
    if (message.kind !== 'heartbeat' && message.kind !== 'append') return false;
    if (message.kind === 'heartbeat' ? message.round === 0 : message.request === commitNotice) {
      this.#held.set(message.to, { message, isDue: this.#held.get(message.to)?.isDue ?? false });
      return true;
    }
    if (message.kind === 'append' && this.#held.size > 0) this.#told(message.to, message.term, message.commit);
    return false;
  }

  /** Removes and returns the notices to send: those that are due, or all. */
  take(all: boolean): readonly Notice[] {
    const due = [...this.#held.values()].filter(({ isDue }) => all || isDue).map(({ message }) => message);
    for (const { to } of due) this.#held.delete(to);
    return due;
  }

  #told(to: MemberId, term: number, commit: number): void {
    const held = this.#held.get(to)?.message;
    if (held !== undefined && held.term === term && held.commit <= commit) this.#held.delete(to);
  }
}
