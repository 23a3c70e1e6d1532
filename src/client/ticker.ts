import type { Clock, Timer } from '../platform/index.ts';

/** `lateMs`: by the wall clock, which also shows a suspend. */
type Tick = (lateMs: number) => void;

export function tickAfter(clock: Clock, ms: number, tick: Tick): Timer {
  const dueAt = clock.wall() + ms;
  return clock.after(ms, () => tick(clock.wall() - dueAt));
}

/** One timer for all links of a client, so that its process wakes up once in each interval. */
export class Ticker {
  readonly #clock: Clock;
  readonly #intervalMs: number;
  #waiting: Tick[] = [];
  #timer: Timer | undefined;

  constructor(clock: Clock, intervalMs: number) {
    this.#clock = clock;
    this.#intervalMs = intervalMs;
  }

  /** Calls `tick` once, after at most one interval. */
  next(tick: Tick): void {
    if (this.#waiting.push(tick) === 1) this.#start();
  }

  cancel(tick: Tick): void {
    this.#waiting = this.#waiting.filter((each) => each !== tick);
    if (this.#waiting.length === 0) this.#timer?.cancel();
  }

  #start(): void {
    this.#timer = tickAfter(this.#clock, this.#intervalMs, (lateMs) => {
      for (const tick of this.#waiting.splice(0)) tick(lateMs);
    });
  }
}
