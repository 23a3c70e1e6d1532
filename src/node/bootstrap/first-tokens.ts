import { tokenFloor } from '../../commands/index.ts';
import type { AdminOutcome, Failure } from '../../gateway/index.ts';
import type { Table } from '../../table/index.ts';

interface FirstTokensDeps {
  readonly table: () => Table;
  readonly wall: () => number;
  readonly raise: (above: number, done: (outcome: AdminOutcome) => void) => void;
  readonly failed: (failure: Failure) => void;
}

/**
 * Lets a new cluster begin with a token that follows from the time. So it is above all tokens of a cluster whose disks were
 * lost, and resources that remember those accept the new holders. The clock decides nothing else: if it is behind, the
 * resources reject the new tokens. Clusters that have had sessions keep their small tokens.
 */
export class FirstTokens {
  readonly #deps: FirstTokensDeps;
  #state: 'idle' | 'asked' | 'refused' | 'given up' = 'idle';

  constructor(deps: FirstTokensDeps) {
    this.#deps = deps;
  }

  /** Whether sessions must wait, so that nothing is granted before. */
  get isPending(): boolean {
    return this.#state !== 'given up' && this.#isNewCluster;
  }

  /** Call it at the end of each turn in which this node leads. */
  lead(): void {
    if (this.#state !== 'idle' || !this.#isNewCluster) return;
    this.#state = 'asked';
    this.#deps.raise(tokenFloor(this.#deps.wall()), (outcome) => {
      const passes = !outcome.ok && outcome.failure.code === 'CONNECTION';
      this.#state = passes ? 'refused' : 'given up';
      if (!outcome.ok && !passes) this.#deps.failed(outcome.failure);
    });
  }

  /** Call it once per heartbeat interval: a leader that could not write tries again. */
  sweep(): void {
    if (this.#state === 'refused') this.#state = 'idle';
  }

  get #isNewCluster(): boolean {
    const table = this.#deps.table();
    return table.lastToken === 0 && !table.hasHadSessions;
  }
}
