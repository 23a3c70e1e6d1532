import { ChurnMap } from '../commands/index.ts';
import { BoundedMap, type Logger, report } from '../platform/index.ts';

/** The key of a lock and its owner, which a take-over does not know. Names have no control characters. */
export const keyOf = (name: string, owner: string | undefined): string =>
  owner === undefined ? name : `${name}\n${owner}`;

/** A program need not release a lost handle, so only this many of the newest losses are remembered. */
const lossesMax = 10_000;

const staleReentry =
  'a reentrant acquire asks for a new hold, because its owner has lost the lock and has not released it yet. A stale ' +
  'write would pass a fence with the new token. Pass the outer handle as guard, or release it before you acquire again';

/**
 * What the owners of a process hold, in all its sessions. That includes holds which have no owner in the cluster, such as
 * that of a single flight: it serves several owners, so the cluster would find deadlocks that do not exist.
 */
export class OwnerHolds {
  readonly #logger: Logger | undefined;
  readonly #held = new ChurnMap<string, number>();
  /** Exclusive locks that their owners have lost, by `keyOf`. */
  readonly #lost = new BoundedMap<string, { unreleased: number }>(lossesMax);

  constructor(logger: Logger | undefined) {
    this.#logger = logger;
  }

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

  /** The owner has lost a handle of this lock. Call the returned function once, when that handle is released. */
  noteLoss(name: string, owner: string): () => void {
    const key = keyOf(name, owner);
    const loss = this.#lost.get(key) ?? { unreleased: 0 };
    loss.unreleased += 1;
    this.#lost.set(key, loss);
    return () => {
      loss.unreleased -= 1;
      if (loss.unreleased === 0 && this.#lost.get(key) === loss) this.#lost.delete(key);
    };
  }

  /** A reentrant acquire has no hold to enter. Warns once for each loss if the owner may believe that it has one. */
  warnIfLost(name: string, owner: string): void {
    const key = keyOf(name, owner);
    if (this.#logger === undefined || this.#lost.get(key) === undefined) return;
    this.#lost.delete(key);
    report(this.#logger, { logLevel: 'warn', text: staleReentry, about: { lock: name, owner } });
  }
}
