import type { Clock } from '../platform/index.ts';
import type { WatchedHold } from './contention-subscriptions.ts';
import type { Hold, HoldSharing } from './hold.ts';

/** While other sessions wait, a shared hold is passed on for at most so many turns, and no longer than `shareMsMax`. */
const turnsMax = 32;

const shareMsMax = 100;

/**
 * A shared hold ends after this time in any case. The notice that another session waits can be missed, for example while
 * the process changes nodes.
 */
const unwatchedMsMax = 1_000;

/** The callers of this process that wait for the hold. */
export interface TurnQueue {
  readonly isWaitedFor: boolean;
  /** A caller has released the hold, and this is the next turn. */
  passed(hold: Hold): void;
  /** The hold was lost, or goes back to the cluster. */
  ended(): void;
}

/**
 * One hold of the cluster that callers of this process have one after the other. Each of them has a `Hold` of its own
 * with the same token and a higher `turn`, so that a loss reaches the present holder. The next turn begins before the
 * former ends: the session always knows the hold.
 */
export class SharedHold implements HoldSharing, WatchedHold {
  readonly name: string;
  readonly token: number;
  readonly #queue: TurnQueue;
  readonly #clock: Clock;
  readonly #startedAt: number;
  #current: Hold;
  /** Whether another session waits, as far as this process knows. */
  #isContended: boolean;
  #isWatching = false;
  #isRevokeRequested = false;

  /** `wasQueued`: the lock was held when it was requested, so others use it. */
  constructor(hold: Hold, deps: { readonly queue: TurnQueue; readonly clock: Clock; readonly wasQueued: boolean }) {
    this.name = hold.name;
    this.token = hold.token;
    this.#queue = deps.queue;
    this.#clock = deps.clock;
    this.#startedAt = hold.since;
    this.#current = hold;
    this.#isContended = deps.wasQueued;
    hold.share(this);
  }

  passOn(hold: Hold): boolean {
    // `isHeld` compares clocks. If it is false, nobody else gets the hold, even if it may turn out not to be lost.
    if (!this.#queue.isWaitedFor || this.#isDue(hold) || !hold.isHeld) return false;
    this.#watch();
    this.#current = hold.nextTurn();
    this.#current.share(this);
    this.#queue.passed(this.#current);
    return true;
  }

  ended(): void {
    if (this.#isWatching) this.#current.subscriptions.remove(this);
    this.#isWatching = false;
    this.#queue.ended();
  }

  revokeRequested(): void {
    this.#isRevokeRequested = true;
  }

  listened(hold: Hold): void {
    this.#clock.soon(() => {
      if (this.#queue.isWaitedFor) hold.emitContended();
    });
  }

  /** A caller of this process has come to wait, and was the first. */
  joined(): void {
    this.#current.emitContended();
  }

  /** A request of another session waits. The handle hears of it by a subscription of its own. */
  emitContended(): void {
    this.#isContended = true;
  }

  /** Whether the hold goes back to the cluster even though callers of this process wait. */
  #isDue({ turn, bound }: Hold): boolean {
    const ageMs = this.#clock.now() - this.#startedAt;
    if (this.#isRevokeRequested || ageMs >= unwatchedMsMax) return true;
    // All turns share the maximum hold time, so only the first part of it may pass before the last of them.
    if (bound !== undefined && ageMs >= shareMsMax) return true;
    return this.#isContended && (turn >= turnsMax || ageMs >= shareMsMax);
  }

  /** A hold that is never passed on needs no subscription, and neither does one that others are known to wait for. */
  #watch(): void {
    if (this.#isWatching || this.#isContended) return;
    this.#isWatching = true;
    this.#current.subscriptions.add(this);
  }
}
