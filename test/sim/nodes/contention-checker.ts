import type { ModelClaim } from '../../table/model/model-claims.ts';
import type { InvariantChecker } from '../invariant-checker.ts';
import type { Claim } from './lock-checker.ts';

/**
 * O11: a holder is notified of a waiter only while it has the hold, and only if another request has waited for it. An
 * upgrade of the same hold does not count.
 */
export class ContentionChecker {
  readonly #checker: InvariantChecker;
  readonly #afterTurn: (check: () => void) => void;
  /** Tokens of holds for which a request has waited. */
  readonly #wanted = new Set<number>();

  constructor(checker: InvariantChecker, afterTurn: (check: () => void) => void) {
    this.#checker = checker;
    this.#afterTurn = afterTurn;
  }

  /** Called after each command with all holds and waiters. */
  claimsChanged(claims: readonly ModelClaim[]): void {
    for (const waiter of claims) {
      if (waiter.token !== undefined) continue;
      for (const { name, token } of claims) {
        if (name === waiter.name && token !== undefined && token !== waiter.upgrades) this.#wanted.add(token);
      }
    }
  }

  notified({ hold, by, isReleased, knowsLoss, isShared }: Claim): void {
    const { name, token } = hold;
    this.#checker.count('contentions');
    const isOver = isReleased || knowsLoss;
    this.#checker.assert(
      !isOver,
      'O11',
      () => `${by.name} is notified of contention for ${name} (${token}), which it does not hold`,
    );
    // Callers of the same process wait without a request to the cluster.
    if (isShared) return;
    // The notification can arrive before the rest of the log entry is processed here.
    this.#afterTurn(() =>
      this.#checker.assert(this.#wanted.has(token), 'O11', () => `nobody waited for ${name} while ${token} held it`),
    );
  }
}
