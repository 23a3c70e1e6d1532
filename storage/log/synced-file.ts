import { constants, write } from 'node:fs';
import { type FileHandle, open } from 'node:fs/promises';
import { syncContent } from '../descriptor-sync.ts';

/**
 * A file in which every write is durable. On Linux that takes a single system call, by `O_DSYNC`. On macOS and Windows
 * such a flag can leave data in the cache of the drive, so a sync follows each write.
 */
export class SyncedFile {
  readonly #handle: FileHandle;
  readonly #needsSync: boolean;

  private constructor(handle: FileHandle, needsSync: boolean) {
    this.#handle = handle;
    this.#needsSync = needsSync;
  }

  static async open(path: string): Promise<SyncedFile> {
    const { O_WRONLY, O_DSYNC } = constants;
    const needsSync = process.platform !== 'linux';
    const flags = O_WRONLY | (needsSync ? 0 : O_DSYNC);
    return new SyncedFile(await open(path, flags), needsSync);
  }

  /** Uses a callback, which takes less time on the main thread than the method of the handle. */
  write(bytes: Buffer, offset: number): Promise<void> {
    return new Promise((resolve, reject) => {
      write(this.#handle.fd, bytes, 0, bytes.length, offset, (error, count) => {
        if (error !== null || count === 0) reject(error ?? new Error('the file system accepts no more bytes'));
        else if (count < bytes.length) resolve(this.write(bytes.subarray(count), offset + count));
        else resolve(this.#needsSync ? syncContent(this.#handle) : undefined);
      });
    });
  }

  /** Also makes durable what an earlier process has written to other parts of the file. */
  sync(): Promise<void> {
    return syncContent(this.#handle);
  }

  /** No write may be in progress. */
  close(): Promise<void> {
    return this.#handle.close();
  }
}
