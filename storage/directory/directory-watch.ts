import { join } from 'node:path';
import type { After } from '../after.ts';
import { StorageError } from '../errors.ts';
import { codeOf } from '../translate-error.ts';
import type { Layout } from './layout.ts';

/** See `Files`. */
interface FileIds {
  fileId(path: string): Promise<string>;
}

/** Does not follow the heartbeats of the node, which may be a minute apart, and which a blank node lacks. */
const intervalMs = 1_000;

/**
 * Notices that a locked data directory was deleted, emptied, moved or replaced. Writes do not show that: they go on into
 * the open files, while another process can lock what is at the path now.
 *
 * The lock file stands for the directory. It is never replaced, and no other file can get its inode while it is open.
 * The watch must not open it, because closing it would release the lock.
 */
export class DirectoryWatch {
  readonly #layout: Layout;
  readonly #files: FileIds;
  readonly #after: After;
  #id: string | undefined;
  #timer: ReturnType<After> | undefined;
  #isStopped = false;

  constructor(layout: Layout, files: FileIds, after: After) {
    this.#layout = layout;
    this.#files = files;
    this.#after = after;
  }

  /** Records which directory is at the path. If the disk does not tell, its next answer counts. Never rejects. */
  async identify(): Promise<void> {
    await this.#findLoss();
  }

  /** Calls `lost` at most once. Checks never overlap, so that a hanging file system blocks only one thread. */
  start(lost: (error: StorageError) => void): void {
    void this.#findLoss().then((loss) => {
      if (this.#isStopped) return;
      if (loss === undefined) this.#timer = this.#after(intervalMs, () => this.start(lost));
      else lost(loss);
    });
  }

  stop(): void {
    this.#isStopped = true;
    this.#timer?.cancel();
  }

  async #findLoss(): Promise<StorageError | undefined> {
    const lockFile = join(this.#layout.lock, 'LOCK');
    try {
      const id = await this.#files.fileId(lockFile);
      this.#id ??= id;
      return id === this.#id ? undefined : this.#loss('replaced', `${lockFile} is another file`);
    } catch (error) {
      const isGone = codeOf(error) === 'ENOENT' || codeOf(error) === 'ENOTDIR';
      return isGone ? this.#loss('deleted or moved', `${lockFile} is gone`, error) : undefined;
    }
  }

  #loss(how: string, evidence: string, cause?: unknown): StorageError {
    const finding = `the data directory ${this.#layout.root} was ${how} while its node ran (${evidence})`;
    const advice = 'keep it where no deployment or clean-up touches it, and see "A disk is lost" in docs/backup.md';
    return new StorageError('BACKEND', `${finding}: ${advice}`, cause);
  }
}
