import { type Clock, waitAtMost } from '../../../platform/index.ts';

/** In a cluster of a low feature level the move never begins, and on a disk that hangs it never ends. */
const waitMsMax = { expected: 2_000, begun: 30_000 };

type Phase = keyof typeof waitMsMax | 'over';

/**
 * The move of a new log into segments. `open` waits for it, because otherwise this could happen:
 *
 *   1. A new node is ready a moment before its cluster raises the feature level, and `open` resolves.
 *   2. The application fills the thread pool.
 *   3. The log is still in LevelDB, so nothing is granted.
 */
export class LogMove {
  #phase: Phase = 'over';
  #interruption: Error | undefined;
  #onChange: (() => void) | undefined;

  readonly onPhase = (phase: Phase): void => {
    this.#phase = phase;
    this.#onChange?.();
  };

  /** Lets `whenOver` reject, now or when it is called. */
  interrupt(reason: Error): void {
    this.#interruption ??= reason;
    this.#onChange?.();
  }

  /** Resolves at `deadline` at the latest, because the node can serve without the move. */
  async whenOver(clock: Clock, deadline: number): Promise<void> {
    for (const phase of ['expected', 'begun'] as const) {
      const limitMs = Math.min(waitMsMax[phase], deadline - clock.now());
      if (this.#phase === phase && limitMs > 0 && this.#interruption === undefined)
        await this.#nextPhase(clock, limitMs);
    }
    if (this.#interruption !== undefined) throw this.#interruption;
  }

  #nextPhase(clock: Clock, limitMs: number): Promise<void> {
    return waitAtMost(clock, limitMs, (resolve) => {
      this.#onChange = resolve;
    });
  }
}
