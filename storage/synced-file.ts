import { constants, write } from 'node:fs';
import { type FileHandle, open } from 'node:fs/promises';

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

  /** `empty` creates the file, or discards its content. */
  static async open(path: string, mode: 'existing' | 'empty'): Promise<SyncedFile> {
    const { O_WRONLY, O_CREAT, O_TRUNC, O_DSYNC } = constants;
    const needsSync = process.platform !== 'linux';
    const flags = O_WRONLY | (mode === 'empty' ? O_CREAT | O_TRUNC : 0) | (needsSync ? 0 : O_DSYNC);
    return new SyncedFile(await open(path, flags, 0o600), needsSync);
  }

  /** Uses a callback, which takes less time on the main thread than the method of the handle. */
  write(bytes: Buffer, offset: number): Promise<void> {
    return new Promise((resolve, reject) => {
      write(this.#handle.fd, bytes, 0, bytes.length, offset, (error, count) => {
        if (error !== null || count === 0) reject(error ?? new Error('the file system accepts no more bytes'));
        else if (count < bytes.length) resolve(this.write(bytes.subarray(count), offset + count));
        else resolve(this.#needsSync ? this.#handle.datasync() : undefined);
      });
    });
  }

  /** Durably makes the file longer. The new part reads as zeros, but has no space on the disk yet. */
  async extend(size: number): Promise<void> {
    await this.#handle.truncate(size);
    await this.#handle.datasync();
  }

  /** No write may be in progress. */
  close(): Promise<void> {
    return this.#handle.close();
  }
}
