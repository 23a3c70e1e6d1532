import type { LogWrite, SnapshotHead } from '../../../raft/index.ts';
import type { Store } from '../../../storage/index.ts';
import type { TableLimits } from '../../commands/index.ts';
import type { Table } from '../../table/index.ts';
import { readTable } from '../state/table-loader.ts';

interface InstallationHandlers {
  /** The table of the snapshot is in memory. */
  loaded(head: SnapshotHead, table: Table): void;
  failed(error: Error): void;
}

/** Loads the table of a snapshot, after the core has decided to install it. */
export class SnapshotInstaller {
  readonly #store: Store;
  readonly #limits: TableLimits;
  readonly #handlers: InstallationHandlers;
  #index: number | undefined;

  constructor(store: Store, limits: TableLimits, handlers: InstallationHandlers) {
    this.#store = store;
    this.#limits = limits;
    this.#handlers = handlers;
  }

  /**
   * True from the request to write it until its table is loaded. The current table is outdated then, and must not be
   * checkpointed.
   */
  get isUnderWay(): boolean {
    return this.#index !== undefined;
  }

  begin(write: LogWrite): void {
    this.#index = write.install?.snapshot.position.index;
  }

  /** The write is durable: reads the new table from disk. */
  load(write: LogWrite): void {
    const head = write.install?.snapshot;
    if (head === undefined) return;
    readTable(this.#store.rows(), this.#limits, (outcome) => {
      if (!outcome.ok) return this.#handlers.failed(outcome.error);
      // A newer snapshot is being installed, and will be loaded instead.
      if (this.#index !== head.position.index) return;
      this.#index = undefined;
      this.#handlers.loaded(head, outcome.value);
    });
  }
}
