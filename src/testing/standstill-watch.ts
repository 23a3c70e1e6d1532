import type { Clock, Timer } from '../platform/index.ts';

/** Test runners give up after five seconds, or later. Milliseconds. */
const pollMs = 2_000;

/** What a `StandstillWatch` looks at. */
export interface Watched {
  /** The real clock. */
  readonly clock: Clock;
  /** Rises whenever virtual time passes or the cluster does something. */
  readonly progress: () => number;
  /** Whether a call waits for the cluster. */
  readonly isWaiting: () => boolean;
  readonly warn: (text: string) => void;
}

/**
 * Warns once if a call waits while virtual time stands still. Without that, the test runner would only say that the test took
 * too long.
 */
export class StandstillWatch {
  readonly #watched: Watched;
  /** The progress at which a call was waiting at the last poll. */
  #waitingAt: number | undefined;
  #timer: Timer;

  constructor(watched: Watched) {
    this.#watched = watched;
    this.#timer = watched.clock.after(pollMs, () => this.#poll());
  }

  close(): void {
    this.#timer.cancel();
  }

  #poll(): void {
    const { clock, progress, isWaiting, warn } = this.#watched;
    const waitingAt = isWaiting() ? progress() : undefined;
    if (waitingAt !== undefined && waitingAt === this.#waitingAt) {
      return warn(
        'a call waits for a test cluster, whose virtual time stands still: await it with cluster.settle(promise), or call ' +
          'cluster.advance(ms). Fake timers do not advance it',
      );
    }
    this.#waitingAt = waitingAt;
    this.#timer = clock.after(pollMs, () => this.#poll());
  }
}
