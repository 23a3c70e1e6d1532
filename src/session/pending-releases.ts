import { ChurnMap } from '../commands/index.ts';
import type { Clock } from '../platform/index.ts';

export interface PendingRelease {
  /** The cluster has not confirmed the release in time. Its request continues. */
  timedOut(): void;
}

/** The unconfirmed releases of a process. All have the same time limit, so one timer serves all. */
export class PendingReleases {
  readonly #clock: Clock;
  readonly #timeoutMs: number;
  /** When each is due, on the monotonic clock, the earliest first. */
  readonly #due = new ChurnMap<PendingRelease, number>();
  #isArmed = false;

  constructor(clock: Clock, timeoutMs: number) {
    this.#clock = clock;
    this.#timeoutMs = timeoutMs;
  }

  add(release: PendingRelease, now: number): void {
    this.#due.set(release, now + this.#timeoutMs);
    if (!this.#isArmed) this.#arm(this.#timeoutMs);
  }

  remove(release: PendingRelease): void {
    this.#due.delete(release);
  }

  #arm(ms: number): void {
    this.#isArmed = true;
    this.#clock.after(ms, () => this.#sweep());
  }

  #sweep(): void {
    const now = this.#clock.now();
    for (const [release, due] of this.#due) {
      if (due > now) return this.#arm(due - now);
      this.#due.delete(release);
      release.timedOut();
    }
    this.#isArmed = false;
  }
}
