import type { SnapshotHead } from '../../../raft/index.ts';
import type { RowChange, Store } from '../../../storage/index.ts';
import type { NodeLimits } from '../options.ts';
import type { Applier } from './applier.ts';

interface CheckpointHandlers {
  /** A checkpoint at this position is durable. */
  written(head: SnapshotHead): void;
  failed(error: Error): void;
}

/** A checkpoint of up to this many rows costs little beside `checkpointCommands` commands: by default there are 64 for each row. */
const cheapRowsMax = 512;

/** The most times that `checkpointCommands` is multiplied, before the stagger. A larger value makes a start after a burst slower. */
const postponementMax = 8;

/**
 * Decides when changed rows of the table are written to disk. The rows are encoded at one applied index, and written
 * only when this node's own log is durable up to that index: a checkpoint must never be ahead of the log on the same
 * disk.
 */
export class Checkpoints {
  readonly #store: Store;
  readonly #limits: NodeLimits;
  readonly #handlers: CheckpointHandlers;
  /** From 1 to 1.5. Busy nodes postpone by different amounts, so that a majority goes on while one writes. */
  readonly #stagger: number;
  #frozen: { readonly head: SnapshotHead; readonly rows: readonly RowChange[] } | undefined;
  #isWriting = false;
  #isClosed = false;

  /** `incarnation`: the random hex digits of this node. */
  constructor(store: Store, limits: NodeLimits, incarnation: string, handlers: CheckpointHandlers) {
    this.#stagger = 1 + Number.parseInt(incarnation.slice(-2), 16) / 512;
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

  /**
   * In a burst, most changed rows are the holds and answers of calls in progress. Writing them takes the CPU when none is free, and
   * the next checkpoint only deletes them. So the limit of commands grows with the rows, and falls again when the calls are over.
   */
  #isDue(applier: Applier): boolean {
    const { changedRows } = applier.table;
    const postponement =
      changedRows <= cheapRowsMax ? 1 : Math.min(postponementMax, changedRows / cheapRowsMax) * this.#stagger;
    return (
      applier.entriesSinceCheckpoint >= this.#limits.checkpointEntries ||
      applier.commandsSinceCheckpoint >= postponement * this.#limits.checkpointCommands ||
      applier.bytesSinceCheckpoint >= this.#limits.checkpointBytes ||
      changedRows >= this.#limits.checkpointRows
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
