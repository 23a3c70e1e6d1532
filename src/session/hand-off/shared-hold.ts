import type { GrantWatcher } from '../holds/grant.ts';
import { type HoldSharing, HoldView } from '../holds/hold-view.ts';

/** While other sessions wait, a shared hold is passed on for at most this many turns, and no longer than `shareMsMax`. */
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
  passed(hold: HoldView): void;
  /** The hold was lost, or goes back to the cluster. */
  ended(): void;
}

/**
 * One grant that callers of this process have one after the other. Each of them has a view of its own with a higher
 * `turn`. The next turn begins before the former ends, so a loss always reaches a holder.
 */
export class SharedHold implements HoldSharing, GrantWatcher {
  readonly #queue: TurnQueue;
  readonly #startedAt: number;
  #current: HoldView;
  /** Whether another session waits, as far as this process knows. */
  #isContended: boolean;
  #isWatching = false;
  #isRevokeRequested = false;

  /** `wasQueued`: the lock was held when it was requested, so others use it. */
  constructor(hold: HoldView, queue: TurnQueue, wasQueued: boolean) {
    this.#queue = queue;
    this.#startedAt = hold.since;
    this.#current = hold;
    this.#isContended = wasQueued;
    hold.sharing = this;
  }

  passOn(): boolean {
    const former = this.#current;
    if (!this.#queue.isWaitedFor || this.#isDue(former)) return false;
    this.#watch();
    this.#current = new HoldView(former.grant, former, former.turn + 1);
    this.#current.sharing = this;
    this.#queue.passed(this.#current);
    return true;
  }

  ended(): void {
    this.#current.grant.unwatch(this);
    this.#queue.ended();
  }

  revokeRequested(): void {
    this.#isRevokeRequested = true;
  }

  listened(): void {
    const hold = this.#current;
    hold.grant.session.deps.clock.soon(() => {
      if (this.#queue.isWaitedFor) hold.contended();
    });
  }

  /** A caller of this process has come to wait, and was the first. */
  joined(): void {
    this.#current.contended();
  }

  /** A request of another session waits. The handle hears of it as a watcher of its own. */
  contended(): void {
    this.#isContended = true;
  }

  /** Whether the hold goes back to the cluster even though callers of this process wait. */
  #isDue({ turn, isBounded, grant }: HoldView): boolean {
    const ageMs = grant.session.checkedAt - this.#startedAt;
    if (this.#isRevokeRequested || ageMs >= unwatchedMsMax) return true;
    // All turns share the maximum hold time, so only the first part of it may pass before the last of them.
    if (isBounded && ageMs >= shareMsMax) return true;
    return this.#isContended && (turn >= turnsMax || ageMs >= shareMsMax);
  }

  /** A hold that is never passed on need not be watched, and neither need one that others are known to wait for. */
  #watch(): void {
    if (this.#isWatching || this.#isContended) return;
    this.#isWatching = true;
    this.#current.grant.watch(this);
  }
}
