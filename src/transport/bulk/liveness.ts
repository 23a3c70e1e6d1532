import type { Clock, Timer } from '../../platform/index.ts';

export interface LivenessTiming {
  /** A ping is sent after this time without data, while an answer is due and while none is. */
  readonly busyMs: number;
  readonly idleMs: number;
  /** The maximum time for the reply to a ping. */
  readonly replyMs: number;
}

export interface LivenessEvents {
  ping(): void;
  /** There was no reply in time. Called once. */
  lost(): void;
}

/** Notices that the other side of a connection does not answer any more. An idle connection costs one timer. */
export class Liveness {
  readonly #clock: Clock;
  readonly #timing: LivenessTiming;
  readonly #events: LivenessEvents;
  #timer: Timer;
  #isIdle = true;
  /** Whether data were sent after the last ones that arrived. */
  #isAwaiting = false;
  /** Whether data have arrived since the timer was started. */
  #wasHeard = false;
  #wasPinged = false;
  #isClosed = false;

  constructor(clock: Clock, timing: LivenessTiming, events: LivenessEvents) {
    this.#clock = clock;
    this.#timing = timing;
    this.#events = events;
    this.#timer = this.#start(timing.idleMs);
  }

  /** Data were sent, and an answer is expected. */
  sent(): void {
    this.#isAwaiting = true;
    if (!this.#isIdle) return;
    this.#isIdle = false;
    this.#restart(this.#timing.busyMs);
  }

  /** Data have arrived. */
  heard(): void {
    this.#wasHeard = true;
    this.#isAwaiting = false;
  }

  close(): void {
    this.#isClosed = true;
    this.#timer.cancel();
  }

  #start(ms: number): Timer {
    this.#wasHeard = false;
    // Data that arrived during a stall of this process are read first.
    return this.#clock.after(ms, () => this.#clock.soon(() => this.#check()));
  }

  #restart(ms: number): void {
    this.#timer.cancel();
    this.#timer = this.#start(ms);
  }

  #check(): void {
    if (this.#isClosed) return;
    const { busyMs, idleMs, replyMs } = this.#timing;
    if (this.#wasHeard) {
      this.#wasPinged = false;
      this.#isIdle = !this.#isAwaiting;
      this.#restart(this.#isIdle ? idleMs : busyMs);
    } else if (this.#wasPinged) {
      this.close();
      this.#events.lost();
    } else {
      this.#wasPinged = true;
      this.#isIdle = false;
      this.#events.ping();
      this.#restart(replyMs);
    }
  }
}
