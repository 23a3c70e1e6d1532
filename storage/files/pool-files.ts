import { write } from 'node:fs';
import { type FileHandle, open, rename, rm, stat, statfs } from 'node:fs/promises';
import { syncContent, syncDirectory } from '../descriptor-sync.ts';
import { oneFileAtATime } from '../directory/file-ids.ts';
import { type Files, nothingWritten, type OpenFile } from './files.ts';

/** Uses the thread pool of libuv, where calls wait for all earlier tasks of the process. */
export const poolFiles: Files = {
  openSegment: async (path, flags) => new PoolFile(await open(path, flags)),
  open: async (path, flags) => new PoolFile(await open(path, flags, 0o600)),
  rename: (from, to) => rename(from, to),
  remove: (path) => rm(path, { force: true }),
  syncDirectory: (path) => syncDirectory(path),
  blocks: (path) => statfs(path),
  fileIds: oneFileAtATime((path) => stat(path, { bigint: true }).then(({ dev, ino }) => `${dev}:${ino}`)),
};

class PoolFile implements OpenFile {
  readonly #handle: FileHandle;

  constructor(handle: FileHandle) {
    this.#handle = handle;
  }

  /** Uses a callback, which takes less time on the main thread than the method of the handle. */
  write(bytes: Buffer, offset: number): Promise<void> {
    return new Promise((resolve, reject) => {
      write(this.#handle.fd, bytes, 0, bytes.length, offset, (error, count) => {
        if (error !== null || count === 0) reject(error ?? nothingWritten());
        else resolve(count < bytes.length ? this.write(bytes.subarray(count), offset + count) : undefined);
      });
    });
  }

  truncate(sizeBytes: number): Promise<void> {
    return this.#handle.truncate(sizeBytes);
  }

  sync(): Promise<void> {
    return syncContent(this.#handle);
  }

  close(): Promise<void> {
    return this.#handle.close();
  }
}
