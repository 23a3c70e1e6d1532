import type { Position, SnapshotHead } from '../../../raft/index.ts';
import type { RowChange, Store } from '../../../storage/index.ts';
import type { MemoCheck } from '../memo.ts';
import type { NodeLimits } from '../options.ts';
import type { Applier } from './applier.ts';

interface CheckpointHandlers {
  /** A checkpoint at this position is durable. */
  written(head: SnapshotHead): void;
  failed(error: Error): void;
  /** Requests a turn. */
  wake(): void;
  readonly checkMemo?: MemoCheck | undefined;
}

/** A checkpoint of up to this many rows costs little beside `checkpointCommands` commands: by default there are 64 for each row. */
const cheapRowsMax = 512;

/** The most times that `checkpointCommands` is multiplied, before the stagger. A larger value makes a start after a burst slower. */
const postponementMax = 8;

/** Over how many turns `checkpointRows` rows are encoded. More turns are shorter, but more rows change again meanwhile. */
const turnsPerCheckpoint = 20;

/**
 * Decides when changed rows of the table are written to disk. The rows show one applied index, and are written
 * only when this node's own log is durable up to that index: a checkpoint must never be ahead of the log on the same
 * disk.
 */
export class Checkpoints {
  readonly #store: Store;
  readonly #limits: NodeLimits;
  readonly #handlers: CheckpointHandlers;
  /** From 1 to 1.5. Busy nodes postpone by different amounts, so that a majority goes on while one writes. */
  readonly #stagger: number;
  /** The rows that are encoded so far, how many changed rows the last turn has left, and how many new ones the next makes up for. */
  #gathering: { readonly rows: RowChange[]; readonly left: number; readonly addedMax: number } | undefined;
  #frozen: { readonly head: SnapshotHead; readonly rows: readonly RowChange[] } | undefined;
  /** No checkpoint was due at this position, and only a further entry can change that. */
  #notDueAt: Position | undefined;
  #isWriting = false;
  #isClosed = false;

  /** `incarnation`: the random hex digits of this node. */
  constructor(store: Store, limits: NodeLimits, incarnation: string, handlers: CheckpointHandlers) {
    this.#stagger = 1 + Number.parseInt(incarnation.slice(-2), 16) / 512;
    this.#store = store;
    this.#limits = limits;
    this.#handlers = handlers;
  }

  /** Whether a checkpoint is due, or has begun and is not being written yet. */
  hasWork(applier: Applier): boolean {
    if (this.#gathering !== undefined || this.#frozen !== undefined) return true;
    const { position } = applier;
    if (position === this.#notDueAt) this.#handlers.checkMemo?.('checkpoint limits', false, this.#isDue(applier));
    else if (this.#isDue(applier)) return true;
    this.#notDueAt = position;
    return false;
  }

  /** Starts a checkpoint if one is due. Call it once in each turn in which `hasWork`. */
  consider(applier: Applier, durableIndex: number): void {
    if (this.#isWriting || this.#isClosed) return;
    if (this.#frozen === undefined && (this.#gathering !== undefined || this.#isDue(applier))) this.#gather(applier);
    if (this.#frozen !== undefined && durableIndex >= this.#frozen.head.position.index) this.#write(this.#frozen);
  }

  /** A snapshot was installed, so rows that wait to be written belong to the replaced table. */
  forget(): void {
    this.#gathering = undefined;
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

  /**
   * Encodes some of the changed rows. One that changes again is encoded again, and the store keeps the later version. Each turn
   * also makes up for the rows that were added, up to a cap, because one command can add very many. The cap doubles whenever it
   * was too low, so the turns overtake any lasting rate. The checkpoint has the position at which none is left.
   */
  #gather(applier: Applier): void {
    const { table } = applier;
    const step = Math.ceil(this.#limits.checkpointRows / turnsPerCheckpoint);
    const { rows, left, addedMax } = this.#gathering ?? { rows: [], left: table.changedRows, addedMax: step };
    const added = Math.max(0, table.changedRows - left);
    for (const row of applier.takeChanges(Math.min(added, addedMax) + step)) rows.push(row);
    const next = { rows, left: table.changedRows, addedMax: added > addedMax ? 2 * addedMax : addedMax };
    this.#gathering = table.changedRows > 0 ? next : undefined;
    if (this.#gathering === undefined) this.#frozen = { head: applier.head, rows };
    else this.#handlers.wake();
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
