import type { SessionId } from '../commands/index.ts';
import type { Clock, Timer } from '../platform/index.ts';

/** The shortest time between two batches, in milliseconds. */
const pauseMs = 50;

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
  #timer: Timer | undefined;

  constructor(clock: Clock, pass: (session: SessionId, counter: number) => void) {
    this.#clock = clock;
    this.#pass = pass;
  }

  beat(session: SessionId, counter: number): void {
    this.#waiting.set(session, counter);
    if (this.#timer !== undefined) return;
    const waitMs = this.#passedAt + pauseMs - this.#clock.now();
    if (waitMs <= 0) return this.#flush();
    this.#timer = this.#clock.after(waitMs, () => {
      this.#timer = undefined;
      this.#flush();
    });
  }

  close(): void {
    this.#timer?.cancel();
  }

  #flush(): void {
    this.#passedAt = this.#clock.now();
    for (const [session, counter] of this.#waiting) this.#pass(session, counter);
    this.#waiting.clear();
  }
}
