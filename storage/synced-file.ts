import { constants } from 'node:fs';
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

  async write(bytes: Buffer, offset: number): Promise<void> {
    for (let done = 0; done < bytes.length; ) {
      const { bytesWritten } = await this.#handle.write(bytes, done, bytes.length - done, offset + done);
      if (bytesWritten === 0) throw new Error('the file system accepts no more bytes');
      done += bytesWritten;
    }
    if (this.#needsSync) await this.#handle.datasync();
  }

  /** Durably makes the file longer. The new part reads as zeros, but has no space on the disk yet. */
  async extend(size: number): Promise<void> {
    await this.#handle.truncate(size);
    await this.#handle.datasync();
  }

  close(): Promise<void> {
    return this.#handle.close();
  }
}
