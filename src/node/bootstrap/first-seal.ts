import type { AdminOutcome, Failure } from '../../gateway/index.ts';
import type { Table } from '../../table/index.ts';

interface FirstSealDeps {
  readonly table: () => Table;
  readonly seal: (done: (outcome: AdminOutcome) => void) => void;
  readonly failed: (failure: Failure) => void;
}

/**
 * Seals a new cluster before its first session, if its nodes were started with `sealed`. The leader tries until it
 * succeeds, and opens no session before. The seal is part of the lock table, so a new leader has it too.
 */
export class FirstSeal {
  readonly #deps: FirstSealDeps;
  #state: 'idle' | 'asked' | 'refused' = 'idle';
  #lastReported: string | undefined;

  constructor(deps: FirstSealDeps) {
    this.#deps = deps;
  }

  /** Whether the cluster must be sealed, and is not yet. */
  get isPending(): boolean {
    const { seal, hasHadSessions } = this.#deps.table();
    return seal.phase === 'none' && !hasHadSessions;
  }

  /** Call it at the end of each turn in which this node leads. */
  lead(): void {
    if (this.#state !== 'idle' || !this.isPending) return;
    this.#state = 'asked';
    this.#deps.seal((outcome) => {
      this.#state = 'refused';
      if (outcome.ok || outcome.failure.code === 'CONNECTION' || outcome.failure.text === this.#lastReported) return;
      this.#lastReported = outcome.failure.text;
      this.#deps.failed(outcome.failure);
    });
  }

  /** Call it once per heartbeat interval. */
  sweep(): void {
    if (this.#state === 'refused') this.#state = 'idle';
  }
}
