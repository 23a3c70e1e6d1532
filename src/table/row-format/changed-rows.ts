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

/**
 * Tracks the rows of one kind that changed since the last checkpoint. A record that is created and removed between two
 * checkpoints is never written, so short-lived locks cause no writes.
 */
export class ChangedRows<T extends Persisted> {
  readonly #form: RowForm<T>;
  readonly #changed = new ChurnSet<T>();
  #gone: string[] = [];

  constructor(form: RowForm<T>) {
    this.#form = form;
  }

  get length(): number {
    return this.#changed.size + this.#gone.length;
  }

  put(row: T): void {
    this.#changed.add(row);
  }

  /** Must be called while the record still has the key under which it was added. */
  remove(row: T): void {
    this.#changed.delete(row);
    if (!row.isPersisted) return;
    this.#gone.push(this.#form.key(row));
    row.isPersisted = false;
  }

  /**
   * Appends the changes to `rows` and clears them. The cost depends on the number of changes, not on the size of the
   * table.
   */
  takeInto(rows: RowTuple[]): void {
    for (const key of this.#gone) rows.push({ key, value: undefined });
    for (const row of this.#changed) {
      rows.push({ key: this.#form.key(row), value: this.#form.value(row) });
      row.isPersisted = true;
    }
    this.#gone = [];
    this.#changed.clear();
  }
}
