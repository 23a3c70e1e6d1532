import type { RowCell } from '../../commands/index.ts';
import { ChurnSet } from '../../commands/index.ts';

/**
 * One stored row; a value of `undefined` deletes it. Keys are ASCII, so the order of code units is the order of bytes.
 */
export interface RowTuple {
  readonly key: string;
  readonly value: RowValue | undefined;
}

export type RowValue = readonly (RowCell | readonly RowCell[])[];

export interface Persisted {
  /** Whether the stored rows contain this record, after all changes taken so far. Only `ChangedRows` writes it. */
  isPersisted: boolean;
}

/** How records of one kind are stored. */
export interface RowForm<T> {
  readonly key: (row: T) => string;
  readonly value: (row: T) => RowValue;
}

/** The sum of the lengths of several `ChangedRows`, which alone write it. */
export interface RowTally {
  rows: number;
}

/** Called within a command, which can still change the record. */
type RowWatcher<T> = (row: T, exists: boolean) => void;

/**
 * Tracks the rows of one kind that changed since the last checkpoint. A record that is created and removed between two
 * checkpoints is never written, so short-lived locks cause no writes.
 */
export class ChangedRows<T extends Persisted> {
  readonly #form: RowForm<T>;
  readonly #tally: RowTally;
  readonly #changed = new ChurnSet<T>();
  readonly #gone: string[] = [];
  #watchers: readonly RowWatcher<T>[] = [];

  constructor(form: RowForm<T>, tally: RowTally) {
    this.#tally = tally;
    this.#form = form;
  }

  get length(): number {
    return this.#changed.size + this.#gone.length;
  }

  put(row: T): void {
    if (this.#changed.add(row)) this.#tally.rows += 1;
    for (const watcher of this.#watchers) watcher(row, true);
  }

  /** Must be called while the record still has the key under which it was added. */
  remove(row: T): void {
    if (this.#changed.delete(row)) this.#tally.rows -= 1;
    for (const watcher of this.#watchers) watcher(row, false);
    if (!row.isPersisted) return;
    this.#gone.push(this.#form.key(row));
    this.#tally.rows += 1;
    row.isPersisted = false;
  }

  /** Tells `watcher` of each change, until the returned function is called. */
  watch(watcher: RowWatcher<T>): () => void {
    this.#watchers = [...this.#watchers, watcher];
    return () => {
      this.#watchers = this.#watchers.filter((each) => each !== watcher);
    };
  }

  /** Moves changes to `rows`, until that has `lengthMax`. All deletions go first, because a new record can have the key of one. */
  takeInto(rows: RowTuple[], lengthMax: number): void {
    const before = rows.length;
    for (const key of this.#gone.splice(0, lengthMax - rows.length)) rows.push({ key, value: undefined });
    for (const row of this.#changed) {
      if (rows.length >= lengthMax) break;
      rows.push({ key: this.#form.key(row), value: this.#form.value(row) });
      row.isPersisted = true;
      this.#changed.delete(row);
    }
    this.#tally.rows -= rows.length - before;
  }
}
