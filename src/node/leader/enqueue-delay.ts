import type { Command } from '../../commands/index.ts';
import type { Clock } from '../../platform/index.ts';

export interface EnqueueDelayDeps {
  readonly clock: Clock;
  /** Counted from the last proposal, so a quiet cluster delays nothing. */
  readonly delayMs: number;
  readonly hasWaiters: (name: string) => boolean;
  /** Requests a turn. */
  readonly wake: () => void;
}

/**
 * Lets acquires that can only join a queue wait for the next log entry. An entry of their own would occupy the disks
 * just when the holder's release arrives. They keep their order, and need the release of an earlier waiter anyway.
 */
export class EnqueueDelay {
  readonly #deps: EnqueueDelayDeps;
  #endsAt = Number.NEGATIVE_INFINITY;
  #hasTimer = false;

  constructor(deps: EnqueueDelayDeps) {
    this.#deps = deps;
  }

  /** Whether all these commands can wait. If so, a turn follows in time. If not, propose all of them. */
  delays(gathered: readonly { readonly command: Command }[], now: number): boolean {
    if (now < this.#endsAt && gathered.every(({ command }) => this.#onlyEnqueues(command))) {
      this.#wakeAfter(this.#endsAt - now);
      return true;
    }
    this.#endsAt = now + this.#deps.delayMs;
    return false;
  }

  #onlyEnqueues(command: Command): boolean {
    return command.kind === 'acquire' && command.waits && this.#deps.hasWaiters(command.name);
  }

  /** A timer that is left from an earlier delay fires sooner. Cancelling one for each entry would cost more. */
  #wakeAfter(ms: number): void {
    if (this.#hasTimer) return;
    this.#hasTimer = true;
    this.#deps.clock.after(Math.ceil(ms), () => {
      this.#hasTimer = false;
      this.#deps.wake();
    });
  }
}
