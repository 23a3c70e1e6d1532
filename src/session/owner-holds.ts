import { ChurnMap } from '../commands/index.ts';
import type { LockLostError } from '../errors.ts';
import { BoundedMap } from '../platform/index.ts';

/** The key of a lock and its owner, which a take-over does not know. Names have no control characters. */
export const keyOf = (name: string, owner: string | undefined): string =>
  owner === undefined ? name : `${name}\n${owner}`;

/** A program need not release a lost handle, so losses are remembered only for this many pairs of lock and owner. */
const lossesMax = 10_000;

/** An exclusive hold that its owner has lost. */
interface Loss {
  readonly name: string;
  readonly owner: string;
  /** See `Hold.beginWork`. */
  readonly isWorking: boolean;
  /** Makes the error for a reentry. */
  readonly refusal: () => LockLostError;
}

/** The losses of one owner at one lock that still count, and the error of the newest. */
interface Losses {
  count: number;
  refusal: Loss['refusal'];
}

/**
 * What the owners of a process hold, in all its sessions. That includes holds which have no owner in the cluster, such as
 * that of a single flight: it serves several owners, so the cluster would find deadlocks that do not exist.
 */
export class OwnerHolds {
  readonly #held = new ChurnMap<string, number>();
  /** The lost exclusive holds whose work still runs, by `keyOf`. */
  readonly #lostUnderWork = new Map<string, Losses>();
  /** The lost handles of exclusive locks that their owners have not released, by `keyOf`. */
  readonly #lostHandles = new BoundedMap<string, Losses>(lossesMax);

  /** Whether the owner holds a lock, and so may take further ones during a grace period. */
  isHolder(owner: string | undefined): boolean {
    return owner !== undefined && this.#held.has(owner);
  }

  /** A hold of the owner begins (1) or ends (-1). */
  count(owner: string | undefined, change: 1 | -1): void {
    if (owner === undefined) return;
    const held = (this.#held.get(owner) ?? 0) + change;
    if (held === 0) this.#held.delete(owner);
    else this.#held.set(owner, held);
  }

  /** The owner has lost a hold. Call the returned function when its work has ended or, if it has none, when it is released. */
  noteLoss(loss: Loss): () => void {
    const key = keyOf(loss.name, loss.owner);
    const byKey = loss.isWorking ? this.#lostUnderWork : this.#lostHandles;
    const losses = byKey.get(key) ?? { count: 0, refusal: loss.refusal };
    losses.count += 1;
    losses.refusal = loss.refusal;
    byKey.set(key, losses);
    let isCounted = true;
    return () => {
      if (isCounted) losses.count -= 1;
      isCounted = false;
      if (losses.count === 0 && byKey.get(key) === losses) byKey.delete(key);
    };
  }

  /**
   * The error for a reentry of an owner that may still believe in a lost hold. Otherwise:
   *
   *   1. The holder reads a value, and loses the lock. Another process changes the value.
   *   2. The holder calls a function that enters the lock again to write.
   *   3. That is granted as a new hold. Its token is the highest, so the stale write passes every fence.
   */
  refusalOfReentry(name: string, owner: string): LockLostError | undefined {
    const key = keyOf(name, owner);
    return (this.#lostUnderWork.get(key) ?? this.#lostHandles.get(key))?.refusal();
  }

  /** A reentry has failed with the loss, so the owner knows of it, and may begin anew without releasing its handles. */
  noteRefusal(name: string, owner: string): void {
    this.#lostHandles.delete(keyOf(name, owner));
  }
}
