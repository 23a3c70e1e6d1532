import type { Callback, Outcome, Row, RowReader } from '../../../storage/index.ts';
import type { TableLimits } from '../../commands/index.ts';
import { type Restoring, Table } from '../../table/index.ts';
import { asError } from '../failure.ts';
import { rowTupleOf } from './row-codec.ts';

/** Restores a table from stored rows in batches, so that a table with a million locks does not block the event loop. */
export class TableLoader {
  readonly #restoring: Restoring;
  #error: Error | undefined;

  constructor(limits: TableLimits) {
    this.#restoring = Table.restoring(limits);
  }

  /** Adds rows, in key order. An invalid row does not throw here; `finish` returns the error. */
  add(rows: readonly Row[]): void {
    if (this.#error !== undefined) return;
    try {
      for (const row of rows) this.#restoring.add(rowTupleOf(row));
    } catch (error) {
      this.#error = asError(error);
    }
  }

  /** Returns the table, after all rows were added. Call it once. */
  finish(): Outcome<Table> {
    if (this.#error !== undefined) return { ok: false, error: this.#error };
    try {
      return { ok: true, value: this.#restoring.finish() };
    } catch (error) {
      return { ok: false, error: asError(error) };
    }
  }
}

/** Restores the table from the rows of `reader`, and closes it. */
export function readTable(reader: RowReader, limits: TableLimits, done: Callback<Table>): void {
  const stored = new TableLoader(limits);
  const end = (outcome: Outcome<Table>): void => {
    reader.close();
    done(outcome);
  };
  const readNext = (): void => {
    reader.next((outcome) => {
      if (!outcome.ok) return end(outcome);
      if (outcome.value === undefined) return end(stored.finish());
      stored.add(outcome.value);
      readNext();
    });
  };
  readNext();
}
