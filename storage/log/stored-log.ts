import type { ChainOf, Entry, HardState, LogIndex, LogWrite, Position } from '../../raft/index.ts';
import { corrupt } from '../errors.ts';
import type { LogPlan } from '../format/log-plan.ts';
import type { StoredBounds } from '../format/record.ts';

/** What a log stores apart from its entries. */
export interface LogState {
  readonly bounds: StoredBounds;
  readonly hardState: HardState;
}

/** Additional input of a write. */
export interface WriteContext {
  readonly plan: LogPlan;
  /** The number of the table directory that is current after the write. */
  readonly table: number;
  /** Called and awaited before the write that deletes the entries from `from` on. */
  readonly beforeTruncation: (from: LogIndex) => Promise<void>;
}

/** An open Raft log, in LevelDB or in segments. */
export interface StoredLog extends LogState {
  /** The path of the file that gets the next write, if that is known. */
  readonly currentFile?: string;
  /** Executes `write` atomically, and syncs it. */
  write(write: LogWrite, context: WriteContext): Promise<void>;
  close(): Promise<void>;
}

/** A log that was read, while the rest of the directory is verified. */
export interface FoundLog extends LogState {
  /** All entries after the base. */
  readonly entries: readonly Entry[];
  /**
   * Call it when all checks have passed: it makes what was read durable, and removes the traces of a torn write. The
   * result takes over the open files.
   */
  accept(): Promise<StoredLog>;
  close(): Promise<void>;
}

/**
 * Throws `CORRUPT_STORAGE` unless the entries follow the base without a gap, form one chain, have terms that never fall,
 * and end at the bounds.
 */
export function verifyEntries({ bounds, hardState }: LogState, entries: readonly Entry[], chainOf: ChainOf): void {
  const { base, last } = bounds;
  let before: Position = base;
  for (const entry of entries) {
    const { index } = entry;
    if (index !== before.index + 1) throw corrupt(`the log has a hole after entry ${before.index}`);
    if (index > last.index) throw corrupt(`the log continues past its last entry ${last.index}`);
    if (entry.chain !== chainOf(before.chain, entry)) throw corrupt(`log entry ${index} does not continue its chain`);
    if (entry.term < before.term) throw corrupt(`log entry ${index} has a lower term than the one before`);
    before = entry;
  }
  if (before.index !== last.index) throw corrupt(`the log ends at ${before.index} instead of ${last.index}`);
  if (before.chain !== last.chain || before.term !== last.term) throw corrupt('the log ends with an unexpected entry');
  if (hardState.term < last.term) {
    throw corrupt(`the log holds entries of term ${last.term}, the hard state is of term ${hardState.term}`);
  }
}
