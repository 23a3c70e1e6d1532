// The program of the worker thread that `readRowsInThread` starts.
import { parentPort, workerData } from 'node:worker_threads';
import { encodeChunk } from '../../format/chunk.ts';
import { openWithData } from '../../leveldb/database.ts';
import { toStorageError } from '../../translate-error.ts';
import { type RowTally, readVerifiedRows } from '../verified-rows.ts';
import type { RowThreadMessage, RowThreadTask } from './read-rows.ts';

const { path, owner: tag, options }: RowThreadTask = workerData;
// Every row would look damaged. After a failure before the first message, the main thread reads the table itself.
if (typeof tag !== 'number') throw new Error('the task of the thread has no directory tag');

const post = (message: RowThreadMessage): void => parentPort?.postMessage(message);

async function read(): Promise<RowTally> {
  const database = await openWithData(path, options);
  try {
    return await readVerifiedRows(database, tag, (rows) => post({ kind: 'rows', chunk: encodeChunk(rows) }));
  } finally {
    await database.close();
  }
}

try {
  post({ kind: 'done', tally: await read() });
} catch (error) {
  const { code, message, cause } = toStorageError(error, path);
  post({ kind: 'failed', code, message, cause });
}
