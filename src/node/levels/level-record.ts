import type { Store } from '../../../storage/index.ts';
import { firstLevel } from '../../commands/index.ts';
import { NewerFormatError } from '../failure.ts';

interface LevelRecordDeps {
  readonly store: Pick<Store, 'raiseLevel'>;
  /** The level in the identity of the opened directory. */
  readonly recorded: number | undefined;
  /** The highest level that this node knows. */
  readonly levelMax: number;
  readonly failed: (error: Error) => void;
}

/**
 * Records the feature level of the cluster in the data directory, before anything of that level is written there. An
 * older version then refuses the directory by a clear name. Otherwise it would take the rows that it does not know for
 * damage, and ask to replace a healthy node.
 */
export class LevelRecord {
  readonly #store: Pick<Store, 'raiseLevel'>;
  readonly #levelMax: number;
  readonly #failed: (error: Error) => void;
  #recorded: number;
  #isWriting = false;
  #waiting: { readonly level: number; readonly done: () => void }[] = [];

  constructor({ store, recorded, levelMax, failed }: LevelRecordDeps) {
    this.#store = store;
    this.#recorded = recorded ?? firstLevel;
    this.#levelMax = levelMax;
    this.#failed = failed;
  }

  /** Whether data of this level can be written. */
  covers(level: number): boolean {
    return level <= this.#recorded;
  }

  /** Calls `done` when data of this level can be written: at once if the level is recorded already. */
  require(level: number, done: () => void): void {
    if (this.covers(level)) return done();
    if (level > this.#levelMax) return this.#failed(new NewerFormatError(`a table of feature level ${level}`));
    this.#waiting.push({ level, done });
    if (!this.#isWriting) this.#write(level);
  }

  #write(level: number): void {
    this.#isWriting = true;
    this.#store.raiseLevel(level, (outcome) => {
      this.#isWriting = false;
      if (!outcome.ok) return this.#failed(outcome.error);
      this.#recorded = level;
      const waiting = this.#waiting;
      this.#waiting = [];
      for (const each of waiting) this.require(each.level, each.done);
    });
  }
}
