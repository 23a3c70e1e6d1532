import { on } from 'node:events';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { Worker } from 'node:worker_threads';
import { yieldToEventLoop } from '../../callbacks.ts';
import { StorageError, type StorageErrorCode } from '../../errors.ts';
import { decodeChunk } from '../../format/chunk.ts';
import type { DirectoryTag } from '../../format/record.ts';
import type { DatabaseOptions } from '../../leveldb/database.ts';
import type { Chunk, RowConsumer } from '../../store.ts';
import type { RowTally } from '../verified-rows.ts';

/**
 * The table that the thread opens, reads and closes. After an upgrade in place, the program of the thread is of another
 * version than the running process. So the keys of tasks and messages must not change.
 */
export interface RowThreadTask {
  readonly path: string;
  readonly owner: DirectoryTag;
  readonly options: DatabaseOptions;
}

/** The last message is `done` or `failed`. The database is closed by then. */
export type RowThreadMessage =
  | { readonly kind: 'rows'; readonly chunk: Chunk }
  | { readonly kind: 'done'; readonly tally: RowTally }
  | { readonly kind: 'failed'; readonly code: StorageErrorCode; readonly message: string; readonly cause: unknown };

/**
 * Runs `readVerifiedRows` for a closed database in a worker thread, so that this thread has only the work of `take`. Resolves
 * to undefined, without a call of `take`, if the thread cannot start: a bundler may have left out its file.
 */
export async function readRowsInThread(task: RowThreadTask, take: RowConsumer): Promise<RowTally | undefined> {
  let worker: Worker | undefined;
  let hasStarted = false;
  try {
    // Without flags and variables, because modules that the application preloads must not run again. But the permission
    // model of Node.js binds only a thread that inherits them.
    const flags = process.permission === undefined ? { execArgv: [], env: {} } : {};
    worker = new Worker(programFile(), { workerData: task, ...flags });
    for await (const event of on(worker, 'message', { close: ['exit'] })) {
      const message: RowThreadMessage = event[0];
      hasStarted = true;
      if (message.kind === 'done') return message.tally;
      if (message.kind === 'failed') throw new StorageError(message.code, message.message, message.cause);
      take(decodeChunk(message.chunk));
      await yieldToEventLoop();
    }
    throw new Error('the thread that reads the table has ended too early');
  } catch (error) {
    if (hasStarted) throw error;
    return undefined;
  } finally {
    await worker?.terminate();
  }
}

const programFile = (): string =>
  join(createRequire(import.meta.url).resolve('holdfast/package.json'), '../dist/storage/table/row-thread/main.js');
