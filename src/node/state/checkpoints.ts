import type { SnapshotHead } from '../../../raft/index.ts';
import type { RowChange, Store } from '../../../storage/index.ts';
import type { NodeLimits } from '../options.ts';
import type { Applier } from './applier.ts';

interface CheckpointHandlers {
  /** A checkpoint at this position is durable. */
  written(head: SnapshotHead): void;
  failed(error: Error): void;
}

/**
 * Decides when changed rows of the table are written to disk. The rows are encoded at one applied index, and written
 * only when this node's own log is durable up to that index: a checkpoint must never be ahead of the log on the same
 * disk.
 */
export class Checkpoints {
  readonly #store: Store;
  readonly #limits: NodeLimits;
  readonly #handlers: CheckpointHandlers;
  #frozen: { readonly head: SnapshotHead; readonly rows: readonly RowChange[] } | undefined;
  #isWriting = false;
  #isClosed = false;

  constructor(store: Store, limits: NodeLimits, handlers: CheckpointHandlers) {
    this.#store = store;
    this.#limits = limits;
    this.#handlers = handlers;
  }

  /** Starts a checkpoint if one is due. Call it once per turn. */
  consider(applier: Applier, durableIndex: number): void {
    if (this.#isWriting || this.#isClosed) return;
    if (this.#frozen === undefined && this.#isDue(applier)) {
      this.#frozen = { head: applier.head, rows: applier.takeChanges() };
    }
    if (this.#frozen !== undefined && durableIndex >= this.#frozen.head.position.index) this.#write(this.#frozen);
  }

  /** A snapshot was installed, so rows that wait to be written belong to the replaced table. */
  forget(): void {
    this.#frozen = undefined;
  }

  close(): void {
    this.#isClosed = true;
  }

  #isDue(applier: Applier): boolean {
    return (
      applier.entriesSinceCheckpoint >= this.#limits.checkpointEntries ||
      applier.commandsSinceCheckpoint >= this.#limits.checkpointCommands ||
      applier.bytesSinceCheckpoint >= this.#limits.checkpointBytes ||
      applier.table.changedRows >= this.#limits.checkpointRows
    );
  }

  #write(checkpoint: { readonly head: SnapshotHead; readonly rows: readonly RowChange[] }): void {
    this.#frozen = undefined;
    this.#isWriting = true;
    this.#store.checkpoint(checkpoint, (outcome) => {
      this.#isWriting = false;
      if (this.#isClosed) return;
      if (outcome.ok) this.#handlers.written(checkpoint.head);
      else this.#handlers.failed(outcome.error);
    });
  }
}
