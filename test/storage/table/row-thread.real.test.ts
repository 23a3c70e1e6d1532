import { once } from 'node:events';
import { statSync } from 'node:fs';
import { cp, readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { Worker } from 'node:worker_threads';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { rowKey } from '../../../storage/format/keys.ts';
import { type Database, defaultDatabaseOptions, openDatabase } from '../../../storage/leveldb/database.ts';
import { TableDatabase } from '../../../storage/table/table-database.ts';
import { temporaryDirectory } from '../../support/directory.ts';
import { headAt, start } from '../samples.ts';

const names = Array.from({ length: 2_500 }, (_, at) => `row-${10_000 + at}`);
const everyRow = names.map((name) => `${name}=${name.toUpperCase()}`);
const options = { ...defaultDatabaseOptions, create: true };
const someKey = rowKey(Buffer.from('row-11500'));
const root = temporaryDirectory({ removedBy: afterAll }).path;

beforeAll(async () => {
  const table = await TableDatabase.create({ path: join(root, 'original'), number: 1, tag: 7, options }, headAt(start));
  const rows = names.map((name) => ({ key: Buffer.from(name), value: Buffer.from(name.toUpperCase()) }));
  await table.checkpoint({ head: headAt(start), rows });
  await table.close();
});

interface Faults {
  readonly damage?: (database: Database) => Promise<void>;
  readonly started?: (worker: Worker) => void;
}

/** Opens a copy of the table as if it were large, writes to it, and returns the rows that were read. */
async function rowsAfter({ damage, started = () => undefined }: Faults): Promise<readonly string[]> {
  const { path } = temporaryDirectory({ parent: root });
  await cp(join(root, 'original'), path, { recursive: true });
  const database = await openDatabase(path, options);
  await damage?.(database);
  await database.close();
  process.on('worker', started);
  onTestFinished(() => void process.off('worker', started));
  const found: string[] = [];
  try {
    const table = await TableDatabase.open(
      { path, number: 1, tag: 7, options },
      (rows) => found.push(...rows.map(({ key, value }) => `${key}=${value}`)),
      names.length,
    );
    await table.checkpoint({ head: headAt(start), rows: [] });
    await table.close();
    return found;
  } finally {
    // No thread has it open any more.
    await (await openDatabase(path, options)).close();
  }
}

describe('a large table', () => {
  it('is read by a second thread', async () => {
    const kinds: string[] = [];

    const rows = await rowsAfter({ started: (worker) => worker.on('message', ({ kind }) => kinds.push(kind)) });

    expect(rows).toEqual(everyRow);
    expect(kinds).toEqual(['rows', 'rows', 'rows', 'done']);
  });

  it('is read without the thread if that does not start', async () => {
    expect(await rowsAfter({ started: (worker) => void worker.terminate() })).toEqual(everyRow);
  });

  it('does not open if the thread fails after its first rows', async () => {
    const started = (worker: Worker) => worker.once('message', () => worker.emit('error', new Error('out of memory')));

    await expect(rowsAfter({ started })).rejects.toMatchObject({ code: 'BACKEND' });
  });

  it.each([
    ['a damaged row', (database: Database) => database.put(someKey, Buffer.alloc(20, 1)), 'fails its checksum'],
    ['a missing row', (database: Database) => database.del(someKey), 'holds 2499 rows'],
  ])('does not open with %s', async (_name, damage, text) => {
    const error = { code: 'CORRUPT_STORAGE', message: expect.stringContaining(text) };
    await expect(rowsAfter({ damage })).rejects.toMatchObject(error);
  });
});

describe('the program of the thread, started by another version after an upgrade in place,', () => {
  function started(task: object): Worker {
    const worker = new Worker(new URL('../../../dist/storage/table/row-thread/main.js', import.meta.url), {
      workerData: { path: join(root, 'original'), options, ...task },
      execArgv: [],
    });
    onTestFinished(async () => void (await worker.terminate()));
    return worker;
  }

  it('reads the table for a task with the keys of earlier versions', async () => {
    const worker = started({ owner: 7 });
    const messages: unknown[] = [];
    worker.on('message', (message) => messages.push(message));

    await once(worker, 'exit');

    expect(messages.at(-1)).toMatchObject({ kind: 'done', tally: { rowCount: names.length } });
  });

  it('leaves no empty write-ahead log, which a clean-up job would remove', async () => {
    await once(started({ owner: 7 }), 'exit');

    const path = join(root, 'original');
    const logs = (await readdir(path)).filter((name) => name.endsWith('.log'));
    expect(logs.map((name) => statSync(join(path, name)).size > 0)).toEqual([true]);
  });

  it('does not start for a task that it cannot read, so that no damage is reported', async () => {
    await expect(once(started({ unknown: 7 }), 'message')).rejects.toThrow('no directory tag');
  });
});
