import { join } from 'node:path';
import { StorageError } from '../errors.ts';
import { codeOf } from '../translate-error.ts';
import type { FileId, FileIdReader } from './file-ids.ts';
import { type Layout, layoutOf } from './layout.ts';

/** See `Files`. */
interface FileIds {
  readonly fileIds: FileIdReader;
}

interface KnownFile {
  readonly path: string;
  /** Absent until the disk has told. */
  id?: string;
}

const whileRunning = 'while its node ran';
const ifOnlyLock = 'If only that file was touched, a restart is enough';

/** Whether this is the message of a loss that concerns the data, and not just the lock file. */
export const saysDataIsLost = (message: string): boolean =>
  message.includes(whileRunning) && !message.includes(ifOnlyLock);

/**
 * Tells whether a data directory is still the same, by files that no node ever replaces. The inode of the directory would
 * not do: it stays when the directory is emptied, or when `rsync` puts an earlier copy into it.
 *
 * No file is opened, because closing the lock file would release the lock.
 */
export class KnownFiles {
  readonly #layout: Layout;
  readonly #lockFile: string;
  readonly #files: FileIds;
  /** By path. */
  readonly #known = new Map<string, KnownFile>();
  readonly #currentSegment: () => string | undefined;
  #segment: KnownFile | undefined;

  constructor(dataDir: string, files: FileIds, currentSegment: () => string | undefined = () => undefined) {
    this.#currentSegment = currentSegment;
    this.#layout = layoutOf(dataDir);
    this.#lockFile = join(this.#layout.lock, 'LOCK');
    this.#files = files;
  }

  addLock(): void {
    this.#known.set(this.#lockFile, { path: this.#lockFile });
  }

  /** Only a member has these files. Unlike the lock file, they change, so a program that copies does not skip them. */
  addWatermarks(): void {
    for (const path of this.#layout.watermarks) this.#known.set(path, { path });
  }

  /** Records which files are at the added paths. If the disk does not tell, its next answer counts. Never rejects. */
  async identify(): Promise<void> {
    await this.findLoss();
  }

  /** Compares each file with the first answer for it, and names the last one that differs. Never rejects. */
  async findLoss(files: FileIds = this.#files): Promise<StorageError | undefined> {
    const segment = this.#followSegment();
    const known = [...this.#known.values(), ...(segment === undefined ? [] : [segment])];
    // A file thread that has ended reports that itself.
    const ids = await files.fileIds(known.map(({ path }) => path)).catch(() => []);
    // The node itself removes a segment that it has finished meanwhile.
    if (segment !== undefined && segment.path !== this.#currentSegment()) known.pop();
    return known.flatMap((file, at) => this.#lossOf(file, ids[at]) ?? []).at(-1);
  }

  /** The watermarks follow the log only after a while. Until then, the current segment is all that differs from a copy. */
  #followSegment(): KnownFile | undefined {
    const path = this.#currentSegment();
    if (path === undefined) return undefined;
    if (this.#segment?.path !== path) this.#segment = { path };
    return this.#segment;
  }

  #lossOf(file: KnownFile, id: FileId | undefined): StorageError | undefined {
    if (typeof id === 'string') {
      file.id ??= id;
      return id === file.id ? undefined : this.#loss('replaced', file.path, 'another file');
    }
    const isGone = codeOf(id) === 'ENOENT' || codeOf(id) === 'ENOTDIR';
    return isGone ? this.#loss('deleted or moved', file.path, 'gone', id) : undefined;
  }

  #loss(how: string, path: string, state: string, cause?: unknown): StorageError {
    const finding = `the data directory ${this.#layout.root} was ${how} ${whileRunning} (${path} is ${state})`;
    const advice = 'keep it where no deployment or clean-up touches it, and see "A disk is lost" in docs/backup.md';
    const relief = path === this.#lockFile ? `. ${ifOnlyLock}` : '';
    return new StorageError('BACKEND', `${finding}: ${advice}${relief}`, cause);
  }
}
