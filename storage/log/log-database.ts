import type { ChainOf, Entry, HardState, LogIndex, LogWrite, Position } from '../../raft/index.ts';
import { corrupt } from '../errors.ts';
import { boundsKey, entriesEnd, entryIndexOf, entryKey, hardStateKey, nameOf } from '../format/keys.ts';
import { emptyLog } from '../format/log-plan.ts';
import {
  type DirectoryTag,
  decodeBounds,
  decodeEntry,
  decodeHardState,
  encodeBounds,
  encodeEntry,
  encodeHardState,
  type StoredBounds,
  unwrapRecord,
  wrapRecord,
} from '../format/record.ts';
import { type Database, type DatabaseOptions, openWithBatch, openWithData, scan } from '../leveldb/database.ts';
import { toStorageError } from '../translate-error.ts';
import { type StoredLog, verifyEntries, type WriteContext } from './stored-log.ts';

/**
 * Each write also deletes up to this many obsolete entries below the base, plus `sweepPerEntry` for each entry that it
 * adds.
 */
const sweepMin = 64;
const sweepPerEntry = 4;

/** The path and tag of a log. */
export interface LogPlace {
  readonly path: string;
  readonly tag: DirectoryTag;
  readonly options: DatabaseOptions;
}

/** The `log` database: hard state, entries and the bounds of the log. */
export class LogDatabase implements StoredLog {
  readonly #database: Database;
  readonly #tag: DirectoryTag;
  #bounds: StoredBounds;
  #hardState: HardState;
  /** Entries below this index are deleted. Entries between it and the base may still be stored and are ignored. */
  #sweptTo: LogIndex;

  private constructor(database: Database, tag: DirectoryTag, found: { bounds: StoredBounds; hardState: HardState }) {
    this.#database = database;
    this.#tag = tag;
    this.#bounds = found.bounds;
    this.#hardState = found.hardState;
    this.#sweptTo = found.bounds.base.index + 1;
  }

  /** Creates an empty log at term 0. It is durable when the promise resolves. */
  static async create(place: LogPlace, table: number): Promise<LogDatabase> {
    const { tag } = place;
    const found = { bounds: { ...emptyLog, table }, hardState: { term: 0, votedFor: undefined } };
    // Not `openWithData`: `wasUsed` takes a second batch for use, also in earlier releases.
    const database = await openWithBatch(place.path, place.options, (batch) => {
      batch.put(hardStateKey, wrapRecord(hardStateKey, tag, encodeHardState(found.hardState)));
      batch.put(boundsKey, wrapRecord(boundsKey, tag, encodeBounds(found.bounds)));
    });
    return new LogDatabase(database, tag, found);
  }

  /**
   * Opens a log whose files were verified by `preflight`. Throws `CORRUPT_STORAGE` if the hard state or the bounds are
   * damaged.
   */
  static async open(place: LogPlace): Promise<LogDatabase> {
    const { tag } = place;
    const database = await openWithData(place.path, { ...place.options, create: false });
    try {
      const hardState = decodeHardState(unwrapRecord(hardStateKey, tag, await must(database, hardStateKey)));
      const bounds = decodeBounds(unwrapRecord(boundsKey, tag, await must(database, boundsKey)));
      return new LogDatabase(database, tag, { bounds, hardState });
    } catch (error) {
      await database.close();
      throw toStorageError(error, place.path);
    }
  }

  get bounds(): StoredBounds {
    return this.#bounds;
  }

  get hardState(): HardState {
    return this.#hardState;
  }

  /** Reads and verifies all entries after the base. Throws `CORRUPT_STORAGE` if one is damaged or missing. */
  async readEntries(chainOf: ChainOf, progress: () => void): Promise<readonly Entry[]> {
    const { base } = this.#bounds;
    const entries: Entry[] = [];
    for await (const batch of scan(this.#database, { gte: entryKey(base.index + 1), lt: entriesEnd })) {
      progress();
      for (const [key, value] of batch) {
        const index = entryIndexOf(key);
        if (index === undefined) throw corrupt(`the log has the unknown record ${nameOf(key)}`);
        entries.push(decodeEntry(this.#tag, index, value));
      }
    }
    verifyEntries(this, entries, chainOf);
    await this.#findLeftovers();
    return entries;
  }

  /** Executes `write` as one synced batch. */
  async write(write: LogWrite, context: WriteContext): Promise<void> {
    const before = this.#bounds;
    const { plan } = context;
    const last = plan.last ?? (await this.#positionAt(plan.lastIndex));
    if (plan.staleFrom <= before.last.index) await context.beforeTruncation(plan.staleFrom);
    const batch = this.#database.batch();
    const swept = this.#sweep(batch, plan.base.index, write.entries.length);
    for (let index = Math.max(plan.staleFrom, plan.lastIndex + 1); index <= before.last.index; index += 1) {
      batch.del(entryKey(index));
    }
    for (const entry of write.entries) batch.put(entryKey(entry.index), encodeEntry(this.#tag, entry));
    const hardState = write.hardState ?? this.#hardState;
    if (write.hardState !== undefined) {
      batch.put(hardStateKey, wrapRecord(hardStateKey, this.#tag, encodeHardState(hardState)));
    }
    const bounds: StoredBounds = { base: plan.base, last, table: context.table };
    batch.put(boundsKey, wrapRecord(boundsKey, this.#tag, encodeBounds(bounds)));
    await batch.write({ sync: true });
    this.#bounds = bounds;
    this.#hardState = hardState;
    this.#sweptTo = swept;
  }

  close(): Promise<void> {
    return this.#database.close();
  }

  /**
   * Deletes some entries below the base, as part of a batch that is synced anyway. Deleting them all at once would
   * delay writes. A separate unsynced batch could be lost in a power failure although a later batch survives.
   */
  #sweep(batch: ReturnType<Database['batch']>, base: LogIndex, entries: number): LogIndex {
    const end = Math.min(base, this.#sweptTo + sweepMin + sweepPerEntry * entries - 1);
    for (let index = this.#sweptTo; index <= end; index += 1) batch.del(entryKey(index));
    return Math.max(this.#sweptTo, end + 1);
  }

  /** Finds the first obsolete entry, where deletion continues after a restart. */
  async #findLeftovers(): Promise<void> {
    const range = { gte: entryKey(0), lt: entryKey(this.#bounds.base.index + 1), limit: 1 };
    const [first] = await this.#database.keys(range).all();
    if (first !== undefined) this.#sweptTo = entryIndexOf(first) ?? this.#sweptTo;
  }

  async #positionAt(index: LogIndex): Promise<Position> {
    const { base, last } = this.#bounds;
    if (index === base.index) return base;
    if (index === last.index) return last;
    return decodeEntry(this.#tag, index, await must(this.#database, entryKey(index)));
  }
}

async function must(database: Database, key: Buffer): Promise<Buffer> {
  const value = await database.get(key);
  if (value === undefined) throw corrupt(`${database.location} lacks the record ${nameOf(key)}`);
  return value;
}
