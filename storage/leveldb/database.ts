import { readdir, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { type ChainedBatch, type IteratorOptions, Level } from 'level';
import { syncDirectory } from '../descriptor-sync.ts';
import { corrupt, StorageError } from '../errors.ts';
import { unusedKey } from '../format/keys.ts';
import { toStorageError } from '../translate-error.ts';

export interface DatabaseOptions {
  /** If true, a missing database is created; otherwise that is an error. */
  readonly create: boolean;
  /** The amount of data that LevelDB collects in memory, and in one write-ahead log, before it writes a table file. */
  readonly writeBufferBytes: number;
  readonly tableFileBytes: number;
}

export const defaultDatabaseOptions: Omit<DatabaseOptions, 'create'> = {
  writeBufferBytes: 16 * 1024 * 1024,
  tableFileBytes: 4 * 1024 * 1024,
};

/** LevelDB with binary keys and values. */
export type Database = Level<Buffer, Buffer>;

/** The amount of data that one step of a scan reads. */
const scanBytes = 1024 * 1024;
const scanRows = 1_000;

export interface Range {
  readonly gte: Buffer;
  readonly lt: Buffer;
  readonly snapshot?: ReturnType<Database['snapshot']>;
}

/** Opens a database for exclusive use. If it is already open, in any process, the error is `DATA_DIR_IN_USE`. */
export async function openDatabase(path: string, options: DatabaseOptions): Promise<Database> {
  const database: Database = new Level(path, {
    keyEncoding: 'buffer',
    valueEncoding: 'buffer',
    createIfMissing: options.create,
    // LevelDB does not verify block checksums on reads. With compression, most damaged blocks at least fail to
    // decompress.
    compression: true,
    cacheSize: 2 * 1024 * 1024,
    writeBufferSize: options.writeBufferBytes,
    maxFileSize: options.tableFileBytes,
  });
  try {
    await database.open();
    // LevelDB has replaced CURRENT without a sync. If that were lost, it would read its former write-ahead log again,
    // whose end may be torn or unsynced, before the writes that follow now.
    await syncDirectory(path);
  } catch (error) {
    await database.close();
    const failure = toStorageError(error, path);
    const lost = await lostManifest(path, failure.message).catch(() => undefined);
    throw lost === undefined ? failure : corrupt(`${lost} is missing in ${path}`, error);
  }
  return database;
}

/** Only a job that runs without a pause removes so many new logs in a row. */
const opensMax = 20;

/**
 * Opens a database that holds data, or is about to.
 *
 * LevelDB begins a new write-ahead log at each open. A job that removes empty files would take it, and later writes would be lost
 * with it. So this writes a record without any effect. If the job was faster, nothing is lost yet, and another open makes a new log.
 */
export function openWithData(path: string, options: DatabaseOptions): Promise<Database> {
  return openWithBatch(path, options, (batch) => {
    batch.del(unusedKey);
  });
}

/**
 * Like `openWithData`, but `fill` makes the first batch, which is durable when the promise resolves. It is called for each open, and
 * only the last batch is stored.
 */
export async function openWithBatch(
  path: string,
  options: DatabaseOptions,
  fill: (batch: ChainedBatch<Database, Buffer, Buffer>) => void,
): Promise<Database> {
  for (let opens = 0; opens < opensMax; opens += 1) {
    const database = await openDatabase(path, options);
    try {
      const batch = database.batch();
      fill(batch);
      await batch.write({ sync: true });
      if ((await readdir(path)).some((name) => /^\d+\.log$/.test(name))) return database;
    } catch (error) {
      await database.close();
      throw toStorageError(error, path);
    }
    await database.close();
  }
  throw new StorageError(
    'BACKEND',
    `another program keeps removing new files in ${path}: exclude it from clean-up jobs`,
  );
}

/**
 * The name of the current MANIFEST, if `message` is about it and it does not exist. LevelDB reports that as an error of the
 * disk, in the words of the system, which Windows translates into the language of its user.
 */
async function lostManifest(path: string, message: string): Promise<string | undefined> {
  const [name] = /MANIFEST-\d+(?=: )/.exec(message) ?? [];
  if (name === undefined || (await readdir(path)).includes(name)) return undefined;
  return (await readFile(join(path, 'CURRENT'), 'latin1')).trim() === name ? name : undefined;
}

type Batches<Key> = AsyncGenerator<[Key, Buffer][], void, undefined>;

/** Entries of `range` in key order, in batches. They are consistent as of the first call. */
export const scan = (database: Database, range: Range): Batches<Buffer> => batchesOf(database, range, 'buffer');

/**
 * Like `scan`, and faster if the keys are text: the binding creates a string in a fraction of the time of a buffer. A key that
 * is not UTF-8 starts a second scan, so the range needs a snapshot if there can be writes.
 */
export async function* scanTextKeys(database: Database, range: Range): Batches<Buffer> {
  let { gte } = range;
  for await (const batch of batchesOf<string>(database, range, 'utf8')) {
    if (batch.some(([key]) => key.includes('\ufffd'))) return yield* scan(database, { ...range, gte });
    yield batch.map(([key, value]) => [Buffer.from(key), value]);
    gte = Buffer.from(`${batch.at(-1)?.[0]}\0`);
  }
}

async function* batchesOf<Key>(database: Database, range: Range, keyEncoding: 'buffer' | 'utf8'): Batches<Key> {
  const options = { ...range, keyEncoding, fillCache: false, highWaterMarkBytes: scanBytes };
  const iterator = database.iterator<Key, Buffer>(options as IteratorOptions<Key, Buffer>);
  try {
    let next = iterator.nextv(scanRows);
    for (let batch = await next; batch.length > 0; batch = await next) {
      // LevelDB reads in a thread of its own while the caller works. An error is thrown when the caller gets there.
      next = iterator.nextv(scanRows);
      next.catch(() => {});
      yield batch;
    }
  } catch (error) {
    throw toStorageError(error, database.location);
  } finally {
    await iterator.close();
  }
}
