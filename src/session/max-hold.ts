import type { HoldOptions, Mode } from '../commands/index.ts';
import type { Clock, Timer } from '../platform/index.ts';
import type { TerminationCause } from './reply-handler.ts';
import { marginOf } from './session-lease.ts';

/** A hold that may have a maximum hold time. */
export interface BoundedHold {
  readonly name: string;
  readonly token: number;
  readonly mode: Mode;
  readonly owner: string | undefined;
  readonly turn: number;
  readonly options: HoldOptions | undefined;
  readonly bound: MaxHoldDeadline | undefined;
  /** Sets the deadline; at most once. */
  bind(bound: MaxHoldDeadline): void;
  markLost(ending: TerminationCause): void;
  /** Reports the loss, and releases the lock before the leader ends the hold. */
  giveBack(): void;
}

/**
 * How much earlier than `holdMsMax` the holder gives up, in milliseconds. It covers clocks that run at different rates,
 * and clock jumps that are too small to be noticed.
 */
export const maxHoldMargin = (holdMsMax: number, ttlMs: number): number =>
  Math.max(marginOf(holdMsMax), marginOf(ttlMs));

/**
 * The deadline of a hold with `maxHold`, by the monotonic clock of this process. It counts from when this process
 * learned of the grant. The leader starts to count later, so the holder gives up first. All entries of a reentrant lock
 * share one deadline, and so do all turns of a shared hold.
 */
export class MaxHoldDeadline {
  readonly #clock: Clock;
  #deadline: number;
  readonly #holds = new Set<BoundedHold>();
  /** Runs while there are holds. */
  #timer: Timer | undefined;

  constructor(clock: Clock, holdMs: number) {
    this.#clock = clock;
    this.#deadline = clock.now() + holdMs;
  }

  /** Milliseconds until the deadline; never negative. */
  get remainingMs(): number {
    return Math.max(0, this.#deadline - this.#clock.now());
  }

  get hasHolds(): boolean {
    return this.#holds.size > 0;
  }

  add(hold: BoundedHold): void {
    if (!this.hasHolds) this.#timer = this.#clock.after(this.remainingMs, () => this.check());
    this.#holds.add(hold);
  }

  /** The hold was released or lost in another way. */
  remove(hold: BoundedHold): void {
    this.#holds.delete(hold);
    if (this.#holds.size === 0) this.#timer?.cancel();
  }

  /** Ends the holds if the deadline has passed. */
  check(): void {
    if (this.remainingMs <= 0) this.end('its maximum hold has passed');
  }

  /** Ends the holds. For holds that are added later, the deadline has passed. */
  end(text: string): void {
    this.#deadline = Number.NEGATIVE_INFINITY;
    const holds = [...this.#holds];
    this.#holds.clear();
    this.#timer?.cancel();
    // All holds are marked before any listener is told, so that listeners see one state.
    for (const hold of holds) hold.markLost({ reason: 'overdue', text });
    for (const hold of holds) hold.giveBack();
  }
}
