import type { SessionId } from '../commands/index.ts';
import type { Clock, Timer } from '../platform/index.ts';

/**
 * The time between two batches, in milliseconds. No client finds an answer late before 100 ms. At a crowded node and with the
 * default TTL, none does before 250 ms. Gathering may take half of that.
 */
const pauseMs = { min: 50, max: 125 };

/** A heartbeat may wait for this share of the time since the former one. */
const shareOfInterval = 1 / 16;

/**
 * Gathers the heartbeats of all clients of a node. Each batch costs a message to the leader and a round of its quorum, so
 * that cost grows with the number of nodes, and not with that of clients. A heartbeat after a pause is passed on at once.
 * Of several heartbeats of one session, only the last is passed on.
 */
export class HeartbeatBatcher {
  readonly #clock: Clock;
  readonly #pass: (session: SessionId, counter: number) => void;
  readonly #waiting = new Map<SessionId, number>();
  #passedAt = Number.NEGATIVE_INFINITY;
  #dueAt = Number.POSITIVE_INFINITY;
  #timer: Timer | undefined;

  constructor(clock: Clock, pass: (session: SessionId, counter: number) => void) {
    this.#clock = clock;
    this.#pass = pass;
  }

  /** `intervalMs`: the time between the heartbeats of a client that knows of a crowd. 0 for any other. */
  beat(session: SessionId, counter: number, intervalMs = 0): void {
    this.#waiting.set(session, counter);
    const dueAt = this.#passedAt + Math.max(pauseMs.min, Math.min(shareOfInterval * intervalMs, pauseMs.max));
    if (dueAt >= this.#dueAt) return;
    const waitMs = dueAt - this.#clock.now();
    this.#timer?.cancel();
    if (waitMs <= 0) return this.#flush();
    this.#dueAt = dueAt;
    this.#timer = this.#clock.after(waitMs, () => this.#flush());
  }

  close(): void {
    this.#timer?.cancel();
  }

  #flush(): void {
    this.#passedAt = this.#clock.now();
    this.#dueAt = Number.POSITIVE_INFINITY;
    for (const [session, counter] of this.#waiting) this.#pass(session, counter);
    this.#waiting.clear();
  }
}
