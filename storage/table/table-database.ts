import type { SnapshotHead } from '../../raft/index.ts';
import { yieldToEventLoop } from '../callbacks.ts';
import { corrupt } from '../errors.ts';
import { headKey, rowKey, rowsBegin, rowsEnd } from '../format/keys.ts';
import { type DirectoryTag, envelopeCrc, unwrapRecord, wrapRecord } from '../format/record.ts';
import { type Database, type DatabaseOptions, openWithData, scanTextKeys } from '../leveldb/database.ts';
import type { Checkpoint, Row, RowChange, RowConsumer } from '../store.ts';
import { toStorageError } from '../translate-error.ts';
import { decodeTableHead, encodeTableHead, type TableHead } from './head-record.ts';
import { readRowsInThread } from './row-thread/read-rows.ts';
import { plus, type RowTally, readVerifiedRows } from './verified-rows.ts';

/** Number of rows that a checkpoint processes before it yields to the event loop, so that heartbeats are on time. */
const stepRows = 1_000;

/** From this number of rows on, a second thread saves more time than its start takes. */
const manyRows = 100_000;

/** The path, number and tag of a table. */
export interface TablePlace {
  readonly path: string;
  /** The number in the name of the directory. */
  readonly number: number;
  readonly tag: DirectoryTag;
  readonly options: DatabaseOptions;
}

type WrappedChange = readonly [key: Buffer, record: Buffer | undefined];

/** All rows as of one checkpoint, in batches. */
export interface TableSnapshot {
  readonly head: SnapshotHead;
  readonly rows: AsyncGenerator<readonly Row[], void, undefined>;
  /** Ends `rows` and releases the LevelDB snapshot. */
  close(): Promise<void>;
}

/**
 * A `table-N` database. It contains rows, each with a checksum, and a header that names the checkpoint they represent.
 */
export class TableDatabase {
  readonly place: TablePlace;
  readonly #database: Database;
  #head: TableHead;
  /** Snapshots and checkpoints in progress. A replaced table is closed after the last of them. */
  #users = 0;
  #retired: (() => void) | undefined;

  private constructor(place: TablePlace, database: Database, head: TableHead) {
    this.place = place;
    this.#database = database;
    this.#head = head;
  }

  /** Creates a table without rows. It is durable when the promise resolves. */
  static async create(place: TablePlace, head: SnapshotHead): Promise<TableDatabase> {
    const database = await openWithData(place.path, place.options);
    const table = new TableDatabase(place, database, { head, rowCount: 0, rowSum: 0 });
    try {
      await table.checkpoint({ head, rows: [] });
    } catch (error) {
      await database.close();
      throw toStorageError(error, place.path);
    }
    return table;
  }

  /**
   * Opens a table whose files were verified by `preflight`, and reads it completely. Every row must be valid, and the
   * number and checksum sum of all rows must match the header. This detects rows that are missing, reappeared or come
   * from elsewhere. `take` receives the rows meanwhile.
   */
  static async open(place: TablePlace, take: RowConsumer, threadRowsMin: number = manyRows): Promise<TableDatabase> {
    const options = { ...place.options, create: false };
    let database = await openWithData(place.path, options);
    try {
      const head = await readHead(database, place.tag);
      let tally: RowTally | undefined;
      if (head.rowCount >= threadRowsMin) {
        // Only one thread can have the database open. The lock of the data directory keeps others out meanwhile.
        await database.close();
        tally = await readRowsInThread({ path: place.path, owner: place.tag, options }, take);
        database = await openWithData(place.path, options);
      }
      const table = new TableDatabase(place, database, head);
      table.#verify(tally ?? (await readVerifiedRows(database, place.tag, take)));
      return table;
    } catch (error) {
      await database.close();
      throw toStorageError(error, place.path);
    }
  }

  get head(): SnapshotHead {
    return this.#head.head;
  }

  get rowCount(): number {
    return this.#head.rowCount;
  }

  /** Applies the changes and the new header atomically. They are durable when the promise resolves. */
  async checkpoint({ head, rows }: Checkpoint): Promise<void> {
    this.#users += 1;
    try {
      const changes = await this.#wrapped(rows);
      const next = { head, ...(await this.#tallyAfter(changes)) };
      const batch = this.#database.batch();
      for (const [place, [key, record]] of changes.entries()) {
        if (record === undefined) batch.del(key);
        else batch.put(key, record);
        if (place % stepRows === stepRows - 1) await yieldToEventLoop();
      }
      batch.put(headKey, wrapRecord(headKey, this.place.tag, encodeTableHead(next)));
      await batch.write({ sync: true });
      this.#head = next;
    } finally {
      this.#leave();
    }
  }

  /** The rows of the newest checkpoint. Later writes have no effect on them. */
  snapshot(): TableSnapshot {
    const snapshot = this.#database.snapshot();
    // The header is read through the same snapshot as the rows, so that both are from the same checkpoint even if
    // another one completes at this moment.
    const record = this.#database.getSync(headKey, { snapshot });
    if (record === undefined) throw corrupt(`${this.place.path} has no head`);
    const { head } = decodeTableHead(unwrapRecord(headKey, this.place.tag, record));
    this.#users += 1;
    const rows = this.#rows(snapshot);
    let isClosed = false;
    const close = async (): Promise<void> => {
      if (isClosed) return;
      isClosed = true;
      await rows.return();
      await snapshot.close();
      this.#leave();
    };
    return { head, rows, close };
  }

  /** Resolves when no snapshot or checkpoint uses the table. The caller then closes it. */
  async idle(): Promise<void> {
    if (this.#users === 0) return;
    await new Promise<void>((resolve) => {
      this.#retired = resolve;
    });
  }

  close(): Promise<void> {
    return this.#database.close();
  }

  async *#rows(snapshot: ReturnType<Database['snapshot']>): AsyncGenerator<readonly Row[], void, undefined> {
    for await (const batch of scanTextKeys(this.#database, { gte: rowsBegin, lt: rowsEnd, snapshot })) {
      yield batch.map(([key, record]) => ({
        key: key.subarray(1),
        value: unwrapRecord(key, this.place.tag, record),
      }));
    }
  }

  #verify({ rowCount, rowSum }: RowTally): void {
    if (rowCount !== this.#head.rowCount || rowSum !== this.#head.rowSum) {
      throw corrupt(
        `${this.place.path} holds ${rowCount} rows, which do not match the ${this.#head.rowCount} it should hold`,
      );
    }
  }

  /** The keys and wrapped records of the changes. If a row occurs twice, the later change counts. */
  async #wrapped(rows: readonly RowChange[]): Promise<readonly WrappedChange[]> {
    const changes = new Map<string, WrappedChange>();
    for (const [place, { key, value }] of rows.entries()) {
      const tagged = rowKey(key);
      changes.set(tagged.toString('latin1'), [tagged, value && wrapRecord(tagged, this.place.tag, value)]);
      if (place % stepRows === stepRows - 1) await yieldToEventLoop();
    }
    return [...changes.values()];
  }

  /** The number and checksum sum of the rows after `changes`, computed from the rows that they replace. */
  async #tallyAfter(changes: readonly WrappedChange[]): Promise<RowTally> {
    let { rowCount, rowSum } = this.#head;
    for (let at = 0; at < changes.length; at += stepRows) {
      const part = changes.slice(at, at + stepRows);
      const former = rowCount === 0 ? [] : await this.#database.getMany(part.map(([key]) => key));
      for (const [place, [, record]] of part.entries()) {
        const old = former[place];
        if (old !== undefined) rowSum = plus(rowSum, 2 ** 32 - envelopeCrc(old));
        if (record !== undefined) rowSum = plus(rowSum, envelopeCrc(record));
        rowCount += (record === undefined ? 0 : 1) - (old === undefined ? 0 : 1);
      }
    }
    return { rowCount, rowSum };
  }

  #leave(): void {
    this.#users -= 1;
    if (this.#users === 0) this.#retired?.();
  }
}

async function readHead(database: Database, tag: DirectoryTag): Promise<TableHead> {
  const record = await database.get(headKey);
  if (record === undefined) throw corrupt(`${database.location} has no head`);
  return decodeTableHead(unwrapRecord(headKey, tag, record));
}
