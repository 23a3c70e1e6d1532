import type { CoreStatus, Effects, Entry, Input, Restored, SnapshotHead } from '../../raft/index.ts';
import type { TableEvent } from '../commands/index.ts';
import type { LossesQuery, RecentLosses } from '../gateway/index.ts';
import type { Table } from '../table/index.ts';

/**
 * Follows what a node does, for the simulator and for traces. Its methods are called within the turns of the node, in
 * the order of events. They must not change anything. An exception stops the node, like a violated invariant.
 */
export interface Observer {
  /** A member starts with the state from its disk. `run`: how often its data directory has been started. */
  began(status: CoreStatus, restored: Restored, run: number): void;
  /** The core has processed an input. */
  stepped(input: Input, core: { readonly status: CoreStatus }): void;
  /** The core asks for `effects`. None of them has been carried out yet. */
  asked(effects: Effects, status: CoreStatus): void;
  /** An entry was executed and caused `events`. */
  applied(entry: Entry, events: readonly TableEvent[], table: Table, losses: LossReader): void;
  /** A snapshot has replaced the table. */
  installed(head: SnapshotHead, table: Table): void;
}

/** What the node remembers of losses. */
export interface LossReader {
  read(query: LossesQuery, present: number): RecentLosses;
}
