import { constants } from 'node:fs';
import { ifDisabled, syncDirectory, syncPath } from '../descriptor-sync.ts';
import type { FileSystemBlocks } from '../directory/disk-space.ts';
import type { FileId } from '../directory/file-ids.ts';
import { isMissing } from '../directory/layout.ts';
import { errorOf, FileThread } from './file-thread.ts';
import { type Files, nothingWritten, type OpenFile } from './files.ts';

type Thread = Pick<FileThread, 'call' | 'close'>;

/**
 * Uses two threads of its own instead of the pool of libuv. One has the segments, and the other all remaining work, so
 * that a commit does not queue behind the sync of another file.
 *
 * The permission model of Node.js can forbid every sync outside the pool. There, all files are opened with `O_DSYNC`, so
 * that at least their writes need none.
 */
export class ThreadFiles implements Files {
  readonly #forSegments: Thread;
  readonly #forOthers: Thread;

  constructor(startThread: () => Thread) {
    this.#forSegments = startThread();
    try {
      this.#forOthers = startThread();
    } catch (error) {
      void this.#forSegments.close();
      throw error;
    }
  }

  /**
   * `lost` is called if a thread ends before `close`. Returns undefined where threads would not help: under the
   * permission model outside Linux, where `O_DSYNC` cannot replace a sync.
   */
  static start(lost: (error: Error) => void = endThread): ThreadFiles | undefined {
    if (process.permission !== undefined && process.platform !== 'linux') return undefined;
    return new ThreadFiles(() => new FileThread(lost));
  }

  openSegment(path: string, flags: number): Promise<OpenFile> {
    return ThreadFile.open(this.#forSegments, path, flags);
  }

  open(path: string, flags: 'r+' | 'w+'): Promise<OpenFile> {
    const { O_RDWR, O_CREAT, O_TRUNC } = constants;
    return ThreadFile.open(this.#forOthers, path, flags === 'r+' ? O_RDWR : O_RDWR | O_CREAT | O_TRUNC);
  }

  rename(from: string, to: string): Promise<void> {
    return this.#forOthers.call('rename', from, to);
  }

  async remove(path: string): Promise<void> {
    try {
      await this.#forOthers.call('unlink', path);
    } catch (error) {
      if (!isMissing(error)) throw error;
    }
  }

  syncDirectory(path: string): Promise<void> {
    const thread = this.#forOthers;
    return syncDirectory(path, async () => {
      const descriptor = await thread.call('open', path, constants.O_RDONLY);
      try {
        await thread.call('fsync', descriptor).catch(ifDisabled(() => syncPath(path)));
      } finally {
        await thread.call('close', descriptor);
      }
    });
  }

  blocks(path: string): Promise<FileSystemBlocks> {
    return this.#forOthers.call('statfs', path);
  }

  /** One request for all, because waking the thread costs more than the system calls. */
  async fileIds(paths: readonly string[]): Promise<readonly FileId[]> {
    const ids = await this.#forOthers.call('stat', paths);
    return ids.map((id) => (typeof id === 'string' ? id : errorOf(id)));
  }

  /** Resolves when neither thread can write any more. */
  async close(): Promise<void> {
    await Promise.all([this.#forSegments.close(), this.#forOthers.close()]);
  }
}

/**
 * Nothing catches this, so the thread of the node ends with its file thread, and the application reports the failure. The
 * store would notice only at its next write, and an idle node would look healthy until then.
 */
function endThread(error: Error): never {
  throw error;
}

class ThreadFile implements OpenFile {
  readonly #thread: Thread;
  readonly #path: string;
  /** Invalid after `close`, because the system gives the number to the next file that the process opens. */
  #descriptor: number;
  /** The file may have changes that `O_DSYNC` does not cover: a new size, or the writes of an earlier process. */
  #hasOtherChanges = true;

  private constructor(thread: Thread, path: string, descriptor: number) {
    this.#thread = thread;
    this.#path = path;
    this.#descriptor = descriptor;
  }

  static async open(thread: Thread, path: string, flags: number): Promise<ThreadFile> {
    const syncFlag = process.permission === undefined ? 0 : constants.O_DSYNC;
    return new ThreadFile(thread, path, await thread.call('open', path, flags | syncFlag));
  }

  async write(bytes: Buffer, offset: number): Promise<void> {
    const count = await this.#thread.call('write', this.#descriptor, bytes, offset);
    if (count === 0) throw nothingWritten();
    if (count < bytes.length) await this.write(bytes.subarray(count), offset + count);
  }

  truncate(sizeBytes: number): Promise<void> {
    this.#hasOtherChanges = true;
    return this.#thread.call('ftruncate', this.#descriptor, sizeBytes);
  }

  sync(): Promise<void> {
    return this.#thread.call('fdatasync', this.#descriptor).catch(ifDisabled(() => this.#syncOtherChanges()));
  }

  async close(): Promise<void> {
    const descriptor = this.#descriptor;
    this.#descriptor = -1;
    if (descriptor !== -1) await this.#thread.call('close', descriptor);
  }

  async #syncOtherChanges(): Promise<void> {
    if (this.#hasOtherChanges) await syncPath(this.#path);
    this.#hasOtherChanges = false;
  }
}
