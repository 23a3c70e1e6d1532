import { commitNotice, type MemberId, type Message } from '../../raft/index.ts';
import type { Clock, Timer } from '../platform/index.ts';

type Notice = Message & { readonly kind: 'heartbeat' | 'append' };

/**
 * Delays messages that only announce a new commit index, unless a session of another node waits for what was committed.
 *
 * An answer often leads to the next request at once. The append with that request also carries the commit index, so a
 * message to each follower is saved. The delay is safe, because any message can be late.
 */
export class CommitNotices {
  readonly #clock: Clock;
  readonly #delayMs: number;
  readonly #send: (notice: Message) => void;
  readonly #held = new Map<MemberId, Notice>();
  #timer: Timer | undefined;

  /** With a delay of 0, notices wait only until the end of the turn. */
  constructor(clock: Clock, delayMs: number, send: (notice: Message) => void) {
    this.#clock = clock;
    this.#delayMs = delayMs;
    this.#send = send;
  }

  /** Takes a message that can wait. Returns false if it must be sent now. Call it for every message. */
  holds(message: Message): boolean {
    if (message.kind !== 'heartbeat' && message.kind !== 'append') return false;
    const { to, term, commit } = message;
    if (message.kind === 'heartbeat' ? message.round === 0 : message.request === commitNotice) {
      this.#held.set(to, message);
      return true;
    }
    const held = this.#held.get(to);
    if (held !== undefined && held.term === term && held.commit <= commit) this.#held.delete(to);
    return false;
  }

  /** Call it at the end of each turn. `isAwaited`: a session of another node waits for what the turn has committed. */
  turnEnded(isAwaited: boolean): void {
    if (isAwaited || this.#delayMs === 0 || this.#held.size === 0) this.#flush();
    else this.#timer ??= this.#clock.after(this.#delayMs, () => this.#flush());
  }

  /** Drops the notices that wait. */
  clear(): void {
    this.#timer?.cancel();
    this.#timer = undefined;
    if (this.#held.size > 0) this.#held.clear();
  }

  #flush(): void {
    for (const notice of this.#held.values()) this.#send(notice);
    this.clear();
  }
}
