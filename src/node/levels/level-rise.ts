import { servedLevel } from '../../commands/index.ts';
import type { DutyDeps } from '../duty.ts';

type LevelRiseDeps = Pick<DutyDeps, 'options' | 'table' | 'propose' | 'wake'>;

/**
 * Brings a cluster to `servedLevel`, because every log begins at level 1, and old data can have any level. A leader raises the
 * level as soon as it has caught up, despite a freeze and absent members. All members that can connect know that level, so no
 * node loses its way back.
 */
export class LevelRise {
  readonly #deps: LevelRiseDeps;
  readonly #level: number;
  /** The term in which this node has proposed the raise. */
  #proposedIn: number | undefined;
  /** The raise is proposed again after the next sweep. */
  #isRefusedByCore = false;

  constructor(deps: LevelRiseDeps) {
    this.#deps = deps;
    this.#level = deps.options.servedLevel ?? servedLevel;
  }

  /** Whether the lock table of this node is below the level. */
  get isPending(): boolean {
    return this.#deps.table().level < this.#level;
  }

  /** Call it at the end of each turn in which this node leads and has caught up. */
  lead(term: number): void {
    if (this.#proposedIn === term || this.#isRefusedByCore || !this.isPending) return;
    this.#proposedIn = term;
    this.#deps.propose({ kind: 'raise-level', level: this.#level }, () => {
      this.#proposedIn = undefined;
      this.#isRefusedByCore = true;
    });
    this.#deps.wake();
  }

  /** Call it once per heartbeat interval. */
  sweep(): void {
    this.#isRefusedByCore = false;
  }
}
